/*
 * `roll upgrade`: upgrades the members one at a time.
 *
 * 1. Every member reports its release. A roll cannot downgrade.
 * 2. Known problems between the two releases are reported, and those that would lose data block the upgrade. Each
 *    member must have the Java version that the release requires.
 * 3. Data directories on this machine are checked for whether the new release would start on them.
 * 4. Each member is restarted and must come back with the new release. The release is installed beforehand, or by the
 *    command (--exec, in which {to} is the release). For a sandbox, zkops installs it once the plan is confirmed.
 */

import { isNewerLine, NEWEST_RELEASE_LINE, nearestRelease, type Release, releaseOf } from '../../config/release.ts'
import type { MemberAction } from '../../ensemble/member-actions.ts'
import { nameList } from '../../ensemble/network/text.ts'
import { serverFiles } from '../../sandbox/files.ts'
import type { Installation } from '../../sandbox/locate.ts'
import { resolveRelease } from '../../sandbox/releases.ts'
import type { SandboxSpec } from '../../sandbox/state.ts'
import type { Check, Refusal } from '../../support/change.ts'
import { ZkopsError } from '../../support/errors.ts'
import type { Finding } from '../../support/finding.ts'
import { groupBy } from '../../support/group.ts'
import { noProgress, type Progress } from '../../support/progress.ts'
import { quoted } from '../../support/shell-words.ts'
import { compareVersions, type Version, versionOf } from '../../support/version.ts'
import { releaseFor } from '../config/lint.ts'
import { rollFinding } from './findings.ts'
import { checkRequirements, hasRequirements } from './requirements.ts'
import { runtimesOf } from './runtime.ts'
import { trapsBetween } from './traps.ts'
import { actionMember, type RollMember } from './view.ts'
import type { KindData, RollEnv, RollKindOf } from './work.ts'

/** `to` is a release or a release line. Throws `usage`. */
export function upgradeKind(to: string, progress: Progress): RollKindOf<'roll upgrade'> {
  const release = isNewerLine(to) ? nearestRelease(to)! : releaseFor(to)
  const version = versionOf(to)!
  return async (env) => {
    const { members, actions } = env
    // A sandbox can only install known releases.
    if (actions.sandbox !== null) releaseFor(to)
    const pending = members.filter((member) => !runs(member, version))
    const traps = trapsOf(pending, release)
    const unknown = unknownReleases(pending, version, env)
    const required = checkRequirements(hasRequirements(release) ? await runtimesOf(pending, env) : [], release, env)
    const data = await checkDirectories(pending, release, env, progress)
    const { sandbox } = actions
    let found: Promise<Installation> | undefined
    const install = async () => {
      found ??= installRelease(release, progress, env.signal)
      await found
    }
    return {
      kind: 'roll upgrade',
      base: { to },
      data: { to },
      release,
      refused:
        downgradeRefusal(members, version) ?? trapRefusal(traps) ?? unknown.refused ?? required.refused ?? data.refused,
      findings: [...required.findings, ...traps, ...unknown.findings, ...data.findings],
      undo: 'a downgrade is not supported: the older release may be unable to read the new files. If a member fails, stop the upgrade and restore that member',
      ...(sandbox === null ? {} : { begin: install }),
      phases: [
        {
          verb: 'upgrade',
          detail: ({ version }) => `${version ?? 'unknown release'} → ${to}`,
          isDone: (member) => runs(member, version),
          // A resumed roll skips `begin`, so each step also ensures the installation.
          ...(sandbox === null
            ? {}
            : { before: install, actions: (member) => sandboxActions(member, sandbox, release, () => found!, env) }),
          after: async (member) =>
            runs(member, version) ? undefined : `it runs ${member.version ?? 'an unknown release'}, not ${to}`,
        },
      ],
      checks: async (all) => [releaseCheck(all, version)],
    }
  }
}

/** `3.9` matches any release of that release line. */
function runs(member: RollMember, to: Version): boolean {
  const version = versionOf(member.version ?? '')
  // A pre-release has the number of the release that follows it.
  return (
    version !== undefined &&
    compareVersions(version, to) === 0 &&
    (to.patch === null || version.prerelease === to.prerelease)
  )
}

function releaseCheck(members: readonly RollMember[], to: Version): Check {
  const reported = members.map(({ name, version }) => `${name} ${version ?? '?'}`).join(', ')
  return { check: 'the release', ok: members.every((member) => runs(member, to)), detail: reported }
}

function downgradeRefusal(members: readonly RollMember[], to: Version): Refusal | null {
  const newer = members.find(({ version }) => compareVersions(versionOf(version ?? '') ?? to, to) > 0)
  if (newer === undefined) return null
  const why = `${newer.name} runs ${newer.version}: ${to.name} is older, and may be unable to read its files`
  return { code: 'refused.downgrade', why, counterexample: { server: newer.id, runs: newer.version } }
}

/** A member that is not serving reports no release, so the releases of its peers are used instead. */
function unknownReleases(pending: readonly RollMember[], to: Version, { observer, accept }: RollEnv): DataChecks {
  const noNewerPeer = observer.first.members.every(
    (one) => !one.ready || compareVersions(versionOf(one.version ?? '') ?? to, to) <= 0,
  )
  const unknown = pending.filter(({ version }) => nearestRelease(version ?? '') === undefined)
  const describe = ({ name, version }: RollMember) =>
    `${name} runs an unknown release (${version ?? 'not reported'}), so the upgrade path was not checked`
  const messages = unknown.map(describe)
  if (pending.length > 0 && isNewerLine(to.name)) {
    messages.push(
      `${to.name} is newer than the releases that zkops knows: only the path to ${NEWEST_RELEASE_LINE} was checked`,
    )
  }
  const findings = messages.map((message) => rollFinding('roll.unknown-release', 'warning', message))
  const risky = unknown.find(({ ready }) => ready || !noNewerPeer)
  if (risky === undefined || accept.includes('unknown-release')) return { refused: null, findings }
  const why = `${describe(risky)}. If this is not a downgrade, pass --accept unknown-release`
  return { refused: { code: 'refused.unknown-release', why, counterexample: { server: risky.id } }, findings: [] }
}

/** Reports each trap once, however many members it affects. */
function trapsOf(members: readonly RollMember[], to: Release): readonly Finding[] {
  const releases = new Set(members.flatMap(({ version }) => version ?? []))
  const all = [...releases].flatMap((version) => {
    const from = releaseOf(version)
    return from === undefined ? [] : trapsBetween(from, to)
  })
  const unique = new Map(all.map((trap) => [trap.message, trap]))
  return [...unique.values()].map(({ code, severity, message }) => rollFinding(code, severity, message))
}

function trapRefusal(traps: readonly Finding[]): Refusal | null {
  const trap = traps.find(({ severity }) => severity === 'error')
  if (trap === undefined) return null
  return { code: trap.code.replace('roll.', 'refused.'), why: trap.message, counterexample: null }
}

interface DataChecks {
  readonly refused: Refusal | null
  readonly findings: readonly Finding[]
}

/** Uses the doctor to predict whether the new release starts on each local data directory. */
async function checkDirectories(
  members: readonly RollMember[],
  to: Release,
  env: RollEnv,
  progress: Progress,
): Promise<DataChecks> {
  const remote = members.filter((member) => localDataPaths(member, env) === undefined)
  const findings = remote.length === 0 ? [] : [remoteDataFinding(remote, to, env)]
  for (const member of members) {
    const dataPaths = localDataPaths(member, env)
    if (dataPaths === undefined) continue
    const { diagnose } = await import('../data/doctor/doctor.ts')
    const options = { ...dataPaths, server: to.name, role: 'quorum', jvmFlags: [], peers: [] } as const
    const { prediction, loss, alternatives, unknowns } = await diagnose({ ...options, signal: env.signal, progress })
    // The first alternative is for the newest patch release, which is the most likely to be installed.
    if (alternatives[0]?.outcome === 'serves') {
      const message = `the start of ${member.name} depends on the patch release: ${unknowns[0]!.why}`
      findings.push(rollFinding('roll.upgrade-patch', 'warning', message, { member: String(member.id) }))
    } else if (prediction.outcome === 'refuses') {
      const why = `${member.name} would not start with ${to.name}: ${prediction.message}. For details, run: ${doctorCommand(dataPaths, to)}`
      return {
        refused: { code: 'refused.data', why, counterexample: { server: member.id, reason: prediction.reason } },
        findings,
      }
    }
    for (const { file, why, records } of loss) {
      const message = `${member.name} would discard ${records} records of ${file} at startup: ${why}`
      findings.push(rollFinding('roll.data-loss', 'warning', message, { member: String(member.id) }))
    }
  }
  return { refused: null, findings }
}

/** For remote members, the preflight checks only the directory listings, not the file contents. */
function remoteDataFinding(members: readonly RollMember[], to: Release, { actions }: RollEnv): Finding {
  const namesOf = (subset: readonly RollMember[]): string => nameList(subset.map(({ id }) => String(id)))
  const commands = groupBy(members, (member) => {
    const { dataDir, dataLogDir, config } = actions.executor(actionMember(member), 'restart').values
    return doctorCommand({ dir: dataDir, logDir: dataLogDir, config }, to)
  })
  const message = `not checked whether ${to.name} can load the content of the data files of ${namesOf(members)}: they are not on this machine`
  const finding = rollFinding(
    'roll.data-not-seen',
    'info',
    message,
    members[1] ? {} : { member: String(members[0]!.id) },
  )
  const runs = [...commands].map(([command, same]) => `on ${namesOf(same)}: ${command}`)
  return runs.length === 0 ? finding : { ...finding, remedy: `Run ${runs.join(' ; ')}` }
}

function doctorCommand(
  { dir, logDir, config }: Readonly<Record<'dir' | 'logDir' | 'config', string | null | undefined>>,
  to: Release,
): string | undefined {
  if (config != null) return `zkops data doctor --config ${quoted(config)} --server ${to.name}`
  const logs = logDir == null || logDir === dir ? '' : ` --log-dir ${quoted(logDir)}`
  return dir == null ? undefined : `zkops data doctor ${quoted(dir)}${logs} --server ${to.name}`
}

/** The paths for the doctor, or undefined if they are not on this machine. */
function localDataPaths(member: RollMember, { found, actions }: RollEnv) {
  const { sandbox } = actions
  const spec = sandbox?.servers.find(({ id }) => id === member.id)
  if (spec !== undefined) {
    const { dataDir, logDir, config } = serverFiles(sandbox!, spec)
    return { dir: dataDir, logDir, config }
  }
  const server = found.target.servers.find(({ id }) => id === member.id)
  if (server?.exec != null || !actions.isLocal(actionMember(member))) return undefined
  const reported = actionMember(member)
  const dir = server?.dataDir ?? reported.dataDir
  const logDir = server?.dataLogDir ?? reported.dataLogDir ?? undefined
  return dir === null ? undefined : { dir, logDir, config: server?.config ?? undefined }
}

async function installRelease(to: Release, progress: Progress, signal: AbortSignal): Promise<Installation> {
  const { locate } = await import('../../sandbox/locate.ts')
  return locate({ version: to.name, progress, signal })
}

function sandboxActions(
  member: RollMember,
  { name }: SandboxSpec,
  to: Release,
  installation: () => Promise<Installation>,
  { actions }: RollEnv,
): readonly MemberAction[] {
  const { id } = member
  const version = resolveRelease(to.name)
  const start = async () => {
    const [{ upgradeServer }, { startInBackground: begin }] = await Promise.all([
      import('../../sandbox/state.ts'),
      import('../../sandbox/ensemble.ts'),
    ])
    const { location, classPath } = await installation()
    begin(await upgradeServer(name, id, { zookeeper: version, location, classPath }), id)
  }
  const text = `zkops sandbox start ${name} ${id} --zookeeper ${version}`
  return [actions.stop(actionMember(member)), { verb: 'start', text, run: start }]
}

/** Rebuilds the roll from its journal. Throws `usage` for an unknown release. */
export function resumedUpgrade({ to }: KindData['roll upgrade']): RollKindOf {
  if (typeof to !== 'string') throw new ZkopsError('input.journal', 'the journal has no target release')
  return upgradeKind(to, noProgress)
}
