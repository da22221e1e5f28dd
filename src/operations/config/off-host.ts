/* Adapts a configuration for lint on a machine that is not its server: absent files are unknown, not missing. */
import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { type LoadedMember, loadMember } from '../../config/files/load.ts'
import { parseProperties } from '../../config/java/properties.ts'
import type { Member } from '../../config/member.ts'
import { lintFinding } from '../../config/rules/rule.ts'
import { isEnsembleMember } from '../../config/topology.ts'
import type { Finding } from '../../support/finding.ts'
import { groupBy } from '../../support/group.ts'

/** Lets the parser check the static settings when the dynamic file is not available. */
const PLACEHOLDER_MEMBERSHIP = parseProperties(Buffer.from('server.1=127.0.0.1:2888:3888\n'))

/** Whether the user of zkops lacks the permission to read a file. */
export const isDenied = (state: unknown): boolean => state === 'hidden' || state === 'denied'

export function withUnknownFiles(all: readonly LoadedMember[]): readonly LoadedMember[] {
  const byDataDir = groupBy(all, ({ member }) => member.settings.get('dataDir')?.value)
  return all.map((loaded) => {
    const dataDir = loaded.member.settings.get('dataDir')?.value
    if (dataDir === undefined) return loaded
    if (!existsSync(dataDir) || isDenied(loaded.view.myid(dataDir))) return offHost(loaded, dataDir)
    // Members with the same dataDir and their own myid files run on different machines.
    const myid = join(dirname(loaded.member.file), 'myid')
    if (byDataDir.get(dataDir)!.length === 1 || loaded.member.file === '-' || !existsSync(myid)) return loaded
    return offHost(loadMember(loaded.member.file, undefined, new Map([[`${dataDir}/myid`, myid]])), dataDir)
  })
}

export function offHost(loaded: LoadedMember, dataDir: string): LoadedMember {
  const { member, view } = loaded
  const dynamicFile = member.settings.get('dynamicConfigFile')?.value ?? ''
  const dynamicState = view.properties(dynamicFile)
  const noDynamic = isDenied(dynamicState) || (dynamicState === 'missing' && !existsSync(dirname(dynamicFile)))
  const noMyid = member.myid.state === 'missing' || isDenied(view.myid(dataDir))

  const findings = [...loaded.findings]
  if (noMyid && (noDynamic || isEnsembleMember(member))) {
    findings.push(notChecked(member, 'myid', dataDir, view.myid(dataDir)))
  }
  if (noDynamic) findings.push(notChecked(member, 'dynamicConfigFile', dynamicFile, dynamicState))

  return {
    ...loaded,
    member: { ...member, writable: true, myid: noMyid ? { state: 'missing', unchecked: true } : member.myid },
    view: {
      ...view,
      writable: () => true,
      myid: noMyid ? () => ({ line: String(assumedId(member)) }) : view.myid,
      properties: (path) => (noDynamic && path === dynamicFile ? PLACEHOLDER_MEMBERSHIP : view.properties(path)),
    },
    findings,
  }
}

function notChecked({ file }: Member, key: string, path: string, state: unknown): Finding {
  const cause = isDenied(state) ? 'cannot be opened: permission denied' : 'is not available on this machine'
  return lintFinding('config.not-checked', 'INFO', `${key} not checked: ${path} ${cause}`, {
    file,
    key,
    evidence: { path },
  })
}

/** Returns an id outside the membership, unless clientPort contradicts every entry and so fails for any id. */
function assumedId({ ensemble, settings }: Member): bigint {
  const servers = [...ensemble.servers.values()]
  const port = Number(settings.get('clientPort')?.value)
  if (servers.every(({ client }) => client !== null && client.port !== port)) return servers[0]?.id ?? 1n
  let id = 1n
  while (ensemble.servers.has(id)) id++
  return id
}
