/* Reads the voters and their hosts, and whether the member logs its transactions, from its configuration. */

import { readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { backupFinding } from '../../../backup/findings.ts'
import { type Ensemble, readEnsemble, votersOf } from '../../../config/ensemble.ts'
import { parseProperties } from '../../../config/java/properties.ts'
import { type Setting, settingsOf } from '../../../config/member.ts'
import { loadPassedConfig } from '../../../datadir/installation/passed-config.ts'
import { attempt } from '../../../support/errors.ts'
import type { Listing } from './source.ts'

/** Reads the settings of a member that affect its backups. `root` is set for the image of another host. */
export function memberSettings(
  config: string | null,
  id: number | undefined,
  { root, dataDir }: { readonly root?: string | undefined; readonly dataDir?: string | undefined } = {},
): Pick<Listing, 'voters' | 'memberHosts' | 'findings'> {
  const settings = readSettings(config)
  const dynamicConfigFile = lastValue(settings, 'dynamicConfigFile')
  const locate = (path: string): string | undefined =>
    root ? root + resolve('/', path) : loadPassedConfig(config!, { dataDir }).member.dynamic?.file
  const dynamicPath = dynamicConfigFile === undefined ? undefined : locate(dynamicConfigFile)
  const ensemble = readEnsemble([...settings, ...readSettings(dynamicPath)])
  const isStandalone = settings.length > 0 && ensemble.servers.size <= 1 && dynamicConfigFile === undefined
  return {
    voters: isStandalone ? 1 : effectiveVoters(ensemble),
    memberHosts: [...ensemble.servers.values()].flatMap(({ addresses }) => addresses.map(({ host }) => host)),
    findings: isObserver(id, ensemble, settings) ? observerFindings(settings, config) : [],
  }
}

/** Empty if there is no file, or if it cannot be read. */
function readSettings(file: string | null | undefined): readonly Setting[] {
  if (!file) return []
  const bytes = attempt(() => readFileSync(file))
  return bytes === undefined ? [] : settingsOf(file, parseProperties(bytes))
}

function lastValue(settings: readonly Setting[], name: string): string | undefined {
  return settings.findLast(({ key }) => key === name)?.value
}

function isObserver(id: number | undefined, { servers }: Ensemble, settings: readonly Setting[]): boolean {
  const serverLine = id === undefined ? undefined : servers.get(BigInt(id))
  const role = serverLine?.role ?? lastValue(settings, 'peerType')?.toLowerCase()
  return role === 'observer'
}

function observerFindings(settings: readonly Setting[], config: string | null): Listing['findings'] {
  const syncEnabled = lastValue(settings, 'observer.syncEnabled') ?? lastValue(settings, 'syncEnabled') ?? 'true'
  if (syncEnabled.toLowerCase() === 'true') return []
  const message = `the member is an observer with syncEnabled=${syncEnabled} in ${config}, so it does not log its transactions`
  return [backupFinding('backup.not-logging', 'error', message)]
}

function effectiveVoters(ensemble: Ensemble): number | undefined {
  // A single voter with observers counts as two, because its members do not have the same logs.
  const count = ensemble.servers.size > 1 ? Math.max(2, votersOf(ensemble).length) : 0
  // With hierarchical groups, a majority need not be a quorum. A majority of 2N - 1 requires all N voters.
  if (ensemble.groups.size > 0) return 2 * count - 1
  return count === 0 ? undefined : count
}
