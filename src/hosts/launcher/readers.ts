/*
 * Finds out who else reads the files of a server's launcher, under whichever path. templates/exec/readers.sh prints:
 *
 *   host reader NAME     a process (/proc/PID), a service, or a configuration with data (file.N)
 *   NAME reads PATH      one of the requested files
 *   NAME config PATH     the real path of its configuration, if it is a server. NAME is `self` for this server
 *   NAME entry LINE      a server.N entry of that configuration
 */

import { readEnsemble } from '../../config/ensemble.ts'
import { parseProperties } from '../../config/java/properties.ts'
import { settingsOf } from '../../config/member.ts'
import { HOST, InstallationRecord } from '../../datadir/installation/record.ts'
import { installationLibrary } from '../../datadir/installation/script.ts'
import { packagedScript } from '../../net/remote/script.ts'
import { call } from '../../support/shell-words.ts'
import { askHost } from '../supervisor/host.ts'
import type { SurveyedHost } from './service-facts.ts'

const SELF = 'self'

/** Names a reader outside the server's ensemble for each path that has one. Throws the failures of `exec`. */
export async function otherReaders(paths: readonly string[], host: SurveyedHost): Promise<ReadonlyMap<string, string>> {
  const { files, process, installation } = host.survey
  // These functions need the file name patterns that service.sh turns off.
  const library = ['set +f', installationLibrary(), packagedScript('readers')]
  const query = `section readers; ${call('list_readers', files.config!.path, ...paths)}`
  const output = await askHost(host.route, [...library, query], { signal: host.signal })
  const { units, initScript } = installation!
  const ownNames = [`/proc/${process?.pid}`, initScript ?? SELF, ...units.map(({ name }) => name)]
  return foreignReaders(output.text('readers') ?? '', ownNames)
}

/** Evaluates the output of readers.sh. `ownNames` are the process and the services of the server itself. Pure. */
export function foreignReaders(output: string, ownNames: readonly string[]): ReadonlyMap<string, string> {
  const record = new InstallationRecord(output)
  const ownEntries = entriesOf(record, SELF)
  // A reader whose configuration cannot be read has no entries, and so counts as foreign.
  const isOfEnsemble = (name: string): boolean =>
    record.get(name, 'config') === record.get(SELF, 'config') ||
    entriesOf(record, name).some((entry) => ownEntries.includes(entry))
  const foreignNames = record.all(HOST, 'reader').filter((name) => !ownNames.includes(name) && !isOfEnsemble(name))
  return new Map(
    foreignNames.flatMap((name) => {
      const config = record.get(name, 'config')
      return record.all(name, 'reads').map((path) => [path, config === undefined ? name : `the server of ${config}`])
    }),
  )
}

/** No two ensembles have a member with the same id at the same quorum address. */
function entriesOf(record: InstallationRecord, name: string): readonly string[] {
  const properties = parseProperties(Buffer.from(record.all(name, 'entry').join('\n')))
  const { servers } = readEnsemble(settingsOf(name, properties))
  return [...servers].flatMap(([id, { addresses }]) =>
    addresses.map(({ host, quorumPort }) => `${id} ${host} ${quorumPort}`),
  )
}
