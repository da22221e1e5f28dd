/* Adapts a configuration for lint on a machine that is not its server: absent files are unknown, not missing. */
import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { type LoadedMember, loadMember } from '../../config/files/load.ts'
import { parseProperties } from '../../config/java/properties.ts'
import type { Member } from '../../config/member.ts'
import { lintFinding } from '../../config/rules/rule.ts'
import { isEnsembleMember } from '../../config/topology.ts'
import type { Finding } from '../../support/finding.ts'
import { groupDefinedBy } from '../../support/group.ts'

/** Lets the parser check the static settings when the dynamic file is not available. */
const PLACEHOLDER_MEMBERSHIP = parseProperties(Buffer.from('server.1=127.0.0.1:2888:3888\n'))

/** Whether the user of zkops lacks the permission to read a file. */
export const isDenied = (state: unknown): boolean => state === 'hidden' || state === 'denied'

/** Applies `offHost` to each configuration whose dataDir is absent, unreadable, or evidently on another machine. */
export function withUnknownFiles(configs: readonly LoadedMember[]): readonly LoadedMember[] {
  const byDataDir = groupDefinedBy(configs, ({ member }) => member.settings.get('dataDir')?.value)
  return configs.map((config) => {
    const dataDir = config.member.settings.get('dataDir')?.value
    if (dataDir === undefined) return config
    const isForeign = (config.foreignDataDir ?? config.foreignDynamicFile) !== undefined
    if (isForeign || !existsSync(dataDir) || isDenied(config.view.myid(dataDir))) return offHost(config, dataDir)
    // Members with the same dataDir and a myid beside each zoo.cfg run on different machines, so that myid is used.
    const adjacentMyidFile = join(dirname(config.member.file), 'myid')
    const sharesDataDir = byDataDir.get(dataDir)!.length > 1
    const isStdin = config.member.file === '-'
    if (!sharesDataDir || isStdin || !existsSync(adjacentMyidFile)) return config
    const pathOverrides = new Map([[`${dataDir}/myid`, adjacentMyidFile]])
    return offHost(loadMember(config.member.file, undefined, pathOverrides), dataDir)
  })
}

/**
 * Substitutes placeholders for an unavailable myid or dynamic file, and reports each as not checked. All paths are
 * assumed to be writable.
 */
export function offHost(config: LoadedMember, dataDir: string): LoadedMember {
  const { member, view } = config
  const dynamicFile = member.settings.get('dynamicConfigFile')?.value ?? ''
  const dynamicState = view.properties(dynamicFile)
  const isElsewhere =
    config.foreignDataDir !== undefined || config.foreignDynamicFile !== undefined || !existsSync(dirname(dynamicFile))
  const lacksDynamicFile = isDenied(dynamicState) || (dynamicFile !== '' && dynamicState === 'missing' && isElsewhere)
  const lacksMyid = member.myid.state === 'missing' || isDenied(view.myid(dataDir))

  const findings = [...config.findings]
  if (lacksMyid && (lacksDynamicFile || isEnsembleMember(member))) {
    findings.push(notCheckedFinding(member, 'myid', dataDir, view.myid(dataDir), config.foreignDataDir))
  }
  if (lacksDynamicFile)
    findings.push(notCheckedFinding(member, 'dynamicConfigFile', dynamicFile, dynamicState, config.foreignDynamicFile))

  return {
    ...config,
    member: { ...member, writable: true, myid: lacksMyid ? { state: 'missing', unchecked: true } : member.myid },
    view: {
      ...view,
      writable: () => true,
      myid: lacksMyid ? () => ({ line: String(assumedId(member)) }) : view.myid,
      properties: (path) => (lacksDynamicFile && path === dynamicFile ? PLACEHOLDER_MEMBERSHIP : view.properties(path)),
    },
    findings,
  }
}

function notCheckedFinding(
  { file }: Member,
  key: string,
  path: string,
  state: unknown,
  whyForeign: string | undefined,
): Finding {
  const cause = isDenied(state) ? 'cannot be opened: permission denied' : 'is not available on this machine'
  return lintFinding('config.not-checked', 'INFO', `${key} not checked: ${whyForeign ?? `${path} ${cause}`}`, {
    file,
    key,
    evidence: { path },
  })
}

/**
 * The id that stands in for an unknown myid. It is normally outside the membership, so that no entry is compared with
 * clientPort. If clientPort contradicts every entry, the server fails with any of their ids, so the first is used.
 */
function assumedId({ ensemble, settings }: Member): bigint {
  const servers = [...ensemble.servers.values()]
  const clientPort = Number(settings.get('clientPort')?.value)
  if (servers.every(({ client }) => client !== null && client.port !== clientPort)) return servers[0]?.id ?? 1n
  let id = 1n
  while (ensemble.servers.has(id)) id++
  return id
}
