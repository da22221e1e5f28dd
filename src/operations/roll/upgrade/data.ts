/* Checks whether the target release of `roll upgrade` would start on the members' data directories. */

import { actionMember, type RollMember } from '../../../change/restart/view.ts'
import { hasInventory } from '../../../config/inventory/target.ts'
import type { Release } from '../../../config/release.ts'
import type { Judgement } from '../../../ensemble/judge-route.ts'
import { nameList } from '../../../ensemble/network/model.ts'
import { serverFiles } from '../../../sandbox/files.ts'
import { onMemberHost } from '../../../support/advice.ts'
import { refusal } from '../../../support/change.ts'
import type { Finding } from '../../../support/finding.ts'
import { groupDefinedBy } from '../../../support/group.ts'
import type { Progress } from '../../../support/progress.ts'
import { quoted } from '../../../support/shell-words.ts'
import { rollFinding } from '../findings.ts'
import type { RollEnv } from '../work.ts'

/** Uses the doctor to predict whether the new release starts on each local data directory. */
export async function checkDirectories(
  members: readonly RollMember[],
  to: Release,
  env: RollEnv,
  progress: Progress,
): Promise<Judgement> {
  const remoteMembers = members.filter((member) => localDataPaths(member, env) === undefined)
  const findings = remoteMembers.length === 0 ? [] : [remoteDataFinding(remoteMembers, to, env)]
  for (const member of members) {
    const dataPaths = localDataPaths(member, env)
    if (dataPaths === undefined) continue
    const { diagnose } = await import('../../data/doctor/doctor.ts')
    const role = env.observer.first.overview.isEnsemble ? 'quorum' : 'standalone'
    const options = { ...dataPaths, server: to.name, role, jvmFlags: [], peers: [] } as const
    const { prediction, loss, alternatives, unknowns } = await diagnose({ ...options, signal: env.signal, progress })
    // The doctor lists alternatives if the outcome depends on the patch release. The first is for the newest patch,
    // which is the most likely to be installed, so a warning is enough if that one serves.
    if (alternatives[0]?.outcome === 'serves') {
      const message = `the start of ${member.name} depends on the patch release: ${unknowns[0]!.why}`
      findings.push(rollFinding('roll.upgrade-patch', 'warning', message, { member: String(member.id) }))
    } else if (prediction.outcome === 'refuses') {
      const why = `${member.name} would not start with ${to.name}: ${prediction.message}. For details, run: ${doctorCommand(dataPaths, to)}`
      return { refused: refusal('data', why, { server: member.id, reason: prediction.reason }), findings }
    }
    for (const { file, why, records } of loss) {
      const message = `${member.name} would discard ${records} records of ${file} at startup: ${why}`
      findings.push(rollFinding('roll.data-loss', 'warning', message, { member: String(member.id) }))
    }
  }
  return { refused: null, findings }
}

/** Reports that the content of remote members' data files was not checked, with the commands that check it. */
function remoteDataFinding(
  members: readonly RollMember[],
  to: Release,
  { actions, found: { target } }: RollEnv,
): Finding {
  const namesOf = (subset: readonly RollMember[]): string => nameList(subset.map(({ id }) => String(id)))
  const membersByCommand = groupDefinedBy(members, (member) => {
    const { dataDir, dataLogDir, config } = actions.executor(actionMember(member), 'restart').values
    return doctorCommand({ dir: dataDir, logDir: dataLogDir, config }, to)
  })
  const message = `not checked whether ${to.name} can load the content of the data files of ${namesOf(members)}: they are not on this machine`
  const soleMemberId = members.length > 1 ? undefined : String(members[0]!.id)
  const finding = (remedy?: string): Finding =>
    rollFinding('roll.data-not-seen', 'info', message, { member: soleMemberId, remedy })
  // If every server has an exec, the doctor can run from this machine. That is preferred: a container has no zkops.
  if (hasInventory(target) && target.servers.every(({ exec }) => exec !== null)) {
    const flags = `--zookeeper ${to.name}`
    return finding(`Run ${members.map(({ id }) => `zkops data doctor --member ${id} ${flags}`).join('; ')}`)
  }
  const instructions = [...membersByCommand].map(([command, group]) => onMemberHost(command, namesOf(group)))
  return finding(instructions.length === 0 ? undefined : `Run ${instructions.join(', and ')}.`)
}

/** A path that is null or undefined is unknown. Returns undefined if both `config` and `dir` are unknown. */
function doctorCommand(
  { dir, logDir, config }: Readonly<Record<'dir' | 'logDir' | 'config', string | null | undefined>>,
  to: Release,
): string | undefined {
  if (config != null) return `zkops data doctor --config ${quoted(config)} --zookeeper ${to.name}`
  const logDirFlag = logDir == null || logDir === dir ? '' : ` --log-dir ${quoted(logDir)}`
  return dir == null ? undefined : `zkops data doctor ${quoted(dir)}${logDirFlag} --zookeeper ${to.name}`
}

/** The paths for the doctor, or undefined if they are not on this machine. */
function localDataPaths(member: RollMember, { found, actions }: RollEnv) {
  const { sandbox } = actions
  const sandboxServer = sandbox?.servers.find(({ id }) => id === member.id)
  if (sandboxServer !== undefined) {
    const { dataDir, logDir, config } = serverFiles(sandbox!, sandboxServer)
    return { dir: dataDir, logDir, config }
  }
  const server = found.target.servers.find(({ id }) => id === member.id)
  if (server?.exec != null || !actions.isLocal(actionMember(member))) return undefined
  const reported = actionMember(member)
  const dir = server?.dataDir ?? reported.dataDir
  const logDir = server?.dataLogDir ?? reported.dataLogDir ?? undefined
  return dir === null ? undefined : { dir, logDir, config: server?.config ?? undefined }
}
