/* Loads the configurations of an ensemble's members through their `exec`. Paths are shown as HOST:PATH. */

import { posix } from 'node:path'
import { buildMember, type LoadedMember, readMyId } from '../../config/files/load.ts'
import type { InventoryServer } from '../../config/inventory/inventory.ts'
import type { Member } from '../../config/member.ts'
import { lintFinding } from '../../config/rules/rule.ts'
import { factsScript, regenerationOf } from '../../ensemble/config-source.ts'
import type { Target } from '../../ensemble/inventory/target.ts'
import { viewOf } from '../../ensemble/preflight/config-parser.ts'
import { startsAtBoot, volumesLast } from '../../ensemble/preflight/host-risks.ts'
import { composeRemedy } from '../../hosts/compose-remedy.ts'
import { memberHost } from '../../hosts/member-host.ts'
import { locateMember, whyUnknown } from '../../hosts/survey/locate.ts'
import type { Survey } from '../../hosts/survey/model.ts'
import { isUnknownStart, nextStartOf } from '../../hosts/survey/next-start.ts'
import { surveyedJvm } from '../../input/member/jvm.ts'
import { asUnreachable } from '../../input/member/remote-files.ts'
import { selectMembers } from '../../input/member/select.ts'
import type { MemberSelection } from '../../input/open.ts'
import { containerOf } from '../../net/platform/container.ts'
import { contained, ZkopsError } from '../../support/errors.ts'
import type { Finding } from '../../support/finding.ts'
import { checkClassPath } from './check-class-path.ts'
import { readableFileFindings } from './readable-files.ts'

export interface MemberConfigs extends Pick<Target, 'servers' | 'zookeeper'> {
  readonly read: readonly LoadedMember[]
  readonly findings: readonly Finding[]
}

/** A member that cannot be read is a warning, unless none can. Throws `usage`, `input.*` and `server.*`. */
export async function memberConfigs(selection: MemberSelection, signal: AbortSignal): Promise<MemberConfigs> {
  const { servers, zookeeper } = await selectMembers(selection)
  const asFailure = (error: unknown) => asUnreachable(contained(error, signal))
  const results = await Promise.all(servers.map((server) => memberConfig(server, signal).catch(asFailure)))
  const configs = results.filter((result) => !(result instanceof Error)) as LoadedMember[]
  // Without any configuration, every result is an error.
  if (configs.length === 0) throw results[0]

  const findings = results.flatMap((error, i): Finding[] => {
    if (!(error instanceof ZkopsError)) return []
    const { id, host } = servers[i]!
    const message = `server ${id} was not checked: ${error.message}`
    const remedy = error.hint ?? 'Check that the host of the member is up.'
    return [lintFinding('config.not-checked', 'MEDIUM', message, { file: host, member: String(id), remedy })]
  })
  return { read: configs, findings, servers, zookeeper }
}

/** Null if the file is missing, and undefined if it could not be read. */
function myidLine({ files: { myid } }: Survey): string | null | undefined {
  if (myid?.status === 'missing') return null
  return myid?.status === 'read' ? myid.content.split(/[\r\n]/)[0]! : undefined
}

async function memberConfig(server: InventoryServer, signal: AbortSignal): Promise<LoadedMember> {
  const { config, survey } = await locateMember(server, { signal })
  if (config === null || survey.files.config?.status !== 'read') {
    throw new ZkopsError('input.unreadable', `cannot read the zoo.cfg of server ${server.id}: ${whyUnknown(survey)}`, {
      hint: 'Set config for the server in zkops.yaml, and check its permissions.',
    })
  }
  const surveyed = loadSurveyed(server, survey, config)
  const host = memberHost(server.exec, server, signal)
  const isContainer = containerOf(server) !== undefined
  const place = { host, prefix: `${server.host}:`, dataDir: survey.dataDir?.path, dataLogDir: survey.dataLogDir?.path }
  // A container has no other users.
  const readableFiles = isContainer ? [] : await readableFileFindings(surveyed.member, place)
  const loaded = { ...surveyed, findings: [...surveyed.findings, ...readableFiles] }
  const { stdout } = await host.run(factsScript(config))
  const source = regenerationOf(stdout.toString(), isContainer)
  if (source === undefined) return loaded
  const message = `the file ${source.reason}`
  const remedy = `${(await composeRemedy(server, survey, signal)) ?? source.remedy}.`
  const { file } = loaded.member
  const note: Finding = lintFinding('config.generated', 'INFO', message, { file, remedy })
  return { ...loaded, member: { ...loaded.member, isGenerated: true }, findings: [...loaded.findings, note] }
}

/** No path or host name of the member is looked up on this machine. Throws `input.unreadable`. */
function loadSurveyed({ id, host }: InventoryServer, survey: Survey, path: string): LoadedMember {
  const file = `${host}:${posix.normalize(path)}`
  const nextStart = nextStartOf(id, {
    ...survey,
    files: { ...survey.files, config: { ...survey.files.config!, path: file } },
  })
  if (isUnknownStart(nextStart) || nextStart.dynamic === undefined) {
    throw new ZkopsError('input.unreadable', `cannot read the dynamic file that ${file} names`)
  }

  const view = {
    ...viewOf(nextStart, id, myidLine(survey)),
    writable: () => nextStart.config.writable,
    unresolved: new Set<string>(),
    addResolved() {},
  }
  const jvm = surveyedJvm(survey, path, `${host}:`)
  const dynamic = withHostPrefix(nextStart.config.dynamic, host)
  const { properties, writable, hasNextDynamicFile } = nextStart.config
  const myId = readMyId('', view)
  const member = { ...buildMember(file, properties, jvm, dynamic), writable, hasNextDynamicFile, myid: myId }
  const jars = [...(survey.openJars ?? []), ...(survey.installedJars ?? [])]
  const findings = [...hostFindings(survey, { file, member: String(id) }), ...checkClassPath(member, () => jars)]
  return { member: { ...member, memoryBytes: survey.memoryBytes }, view, problem: null, findings }
}

function hostFindings(survey: Survey, place: Pick<Finding, 'file' | 'member'>): readonly Finding[] {
  const verdicts = [
    ['config.not-enabled', 'MEDIUM', startsAtBoot(survey)],
    ['config.ephemeral-volume', 'HIGH', volumesLast(survey)],
  ] as const
  return verdicts.flatMap(([code, level, verdict]) => {
    if (verdict.answer !== 'no') return []
    const { problem, remedy, evidence } = verdict
    return [lintFinding(code, level, problem, { ...place, remedy, evidence })]
  })
}

function withHostPrefix(dynamic: Member['dynamic'], host: string): Member['dynamic'] {
  if (dynamic === null) return null
  const settings = dynamic.settings.map((setting) => ({ ...setting, file: `${host}:${setting.file}` }))
  return { file: `${host}:${dynamic.file}`, settings }
}
