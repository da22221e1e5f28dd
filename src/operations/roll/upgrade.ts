/*
 * `roll upgrade`: upgrades or downgrades the members one at a time.
 *
 * 1. Every member reports its release. A downgrade must be one that `downgradeRefusal` allows.
 * 2. Known problems between the two releases are reported, and those that would lose data block the upgrade. Each
 *    member must have the Java version that the release requires.
 * 3. Data directories on this machine are checked for whether the new release would start on them.
 * 4. Each member is restarted and must come back with the new release. The release is installed beforehand, or by the
 *    command (--exec, in which {to} is the release). For a sandbox, zkops installs it once the plan is confirmed.
 */

import { inventoryFile, inventoryPhases } from '../../change/install/inventory.ts'
import { actionMember, type RollMember, votersIn } from '../../change/restart/view.ts'
import { isNewerLine, NEWEST_RELEASE_LINE, nearestRelease, type Release, releaseOf } from '../../config/release.ts'
import { changesBetween } from '../../config/upgrade/changes.ts'
import { DOWNGRADE, downgradeRefusal } from '../../config/upgrade/downgrade.ts'
import { type MemberAction, memberActions } from '../../ensemble/member-actions.ts'
import type { Judgement } from '../../ensemble/verify-executors.ts'
import type { Installation } from '../../sandbox/locate.ts'
import { resolveRelease } from '../../sandbox/releases.ts'
import type { SandboxSpec } from '../../sandbox/state.ts'
import type { Check, Refusal } from '../../support/change.ts'
import { attemptUnless, ZkopsError } from '../../support/errors.ts'
import type { Finding } from '../../support/finding.ts'
import { noProgress, type Progress } from '../../support/progress.ts'
import { compareVersions, type Version, versionOf } from '../../support/version.ts'
import { releaseFor } from '../config/lint.ts'
import { rollFinding } from './findings.ts'
import { releaseFor as assumedRelease } from './preflight.ts'
import { type MemberRuntime, runtimesOf } from './runtime.ts'
import { checkJava, upgradeChanges } from './upgrade-changes.ts'
import { checkDirectories } from './upgrade-data.ts'
import type { KindData, Reversal, RollEnv, RollKind, RollKindOf, RollWork } from './work.ts'

/** `to` is a release or a release line. A resumed roll passes the `from` of its journal. Throws `usage`. */
export function upgradeKind(to: string, progress: Progress, recorded?: string): RollKindOf<'roll upgrade'> {
  const release = isNewerLine(to) ? nearestRelease(to)! : releaseFor(to)
  const version = versionOf(to)!
  return async (env) => {
    const { members, actions } = env
    // A sandbox can only install known releases.
    if (actions.sandbox !== null) releaseFor(to)

    const pending = members.filter((member) => !runs(member, version))
    const { refused, findings } = await judgeUpgrade(pending, { to, version, release }, env, progress)
    const { undo, isCommand } = undoOf(pending, to, env)
    // An ensemble keeps serving after a failed step, but an only server has to go back at once.
    const canRevert = votersIn(env.observer.first).length === 1 && isCommand
    const from = recorded ?? (canRevert ? releaseOf(pending[0]!.version ?? '')?.name : undefined)
    const inventory = recordRelease(release, version, env)
    const sandboxHooks = actions.sandbox && sandboxPhase(actions.sandbox, release, progress, env)

    return {
      kind: 'roll upgrade',
      base: { to },
      data: { to, from },
      release,
      refused,
      findings,
      undo,
      isUndoManual: !isCommand,
      ...(sandboxHooks && { begin: sandboxHooks.before }),
      phases: [
        {
          verb: 'upgrade',
          detail: ({ version }) => `${version ?? 'unknown release'} → ${to}`,
          revert: (member, work) => (from === undefined ? undefined : reversalOf(member, from, work)),
          isDone: (member) => runs(member, version),
          ...sandboxHooks,
          after: async (member) =>
            runs(member, version) ? undefined : `it runs ${member.version ?? 'an unknown release'}, not ${to}`,
        },
      ],
      closing: inventory?.closing(),
      checks: async (all) => [releaseCheck(all, version), ...(inventory ? [inventory.check()] : [])],
    }
  }
}

interface Destination {
  /** As the user has written it. */
  readonly to: string
  readonly version: Version
  readonly release: Release
}

/** Checks the path from each member's release, its settings, its Java version and its data. */
async function judgeUpgrade(
  pending: readonly RollMember[],
  { to, version, release }: Destination,
  env: RollEnv,
  progress: Progress,
): Promise<Judgement> {
  const unknown = unknownReleases(pending, version, env)
  const runtimes = await runtimesOf(pending, env)
  const sources = runtimes.map((runtime) => ({ ...runtime, from: assumedRelease(runtime.member, env) }))
  // The --exec of an upgrade installs the release, so the remedies must not repeat it.
  const traps = upgradeChanges(sources, release, env.found.target.flags)
  const java = checkJava(runtimes, release, env.accept)
  const running = runtimes.map(({ member, compresses }) => ({ ...member, compresses }))
  const data = await checkDirectories(pending, release, env, progress)

  return {
    refused:
      downgradeRefusal(running, to, env.accept) ??
      trapRefusal(traps) ??
      unknown.refused ??
      java.refused ??
      data.refused,
    findings: [...java.findings, ...traps, ...unknown.findings, ...data.findings, ...oldFiles(runtimes)],
  }
}

/** Installs the release for a sandbox once. A resumed roll skips `begin`, so each step also ensures the installation. */
function sandboxPhase(sandbox: SandboxSpec, release: Release, progress: Progress, env: RollEnv) {
  let installation: Promise<Installation> | undefined
  const install = async () => {
    installation ??= installRelease(release, progress, env.signal)
    await installation
  }

  return {
    before: install,
    actions: (member: RollMember) => sandboxActions(member, sandbox, release, () => installation!, env),
  }
}

/** A member that serves may have logged transactions of the new release, so the rules of a downgrade apply to it. */
function reversalOf(member: RollMember, from: string, work: RollWork): Reversal | undefined {
  const { found, actions, exec, waitMs: timeoutMs, progress, signal } = work
  if (member.ready && downgradeRefusal([member], from, work.accept) !== null) return undefined
  const release = releaseOf(from)!
  return {
    subject: `release ${from}`,
    manual: `To return to ${from}, run "${work.plan.undo}".`,
    async restore() {
      if (actions.sandbox !== null) {
        return sandboxActions(member, actions.sandbox, release, () => installRelease(release, progress, signal), work)
      }
      const members = work.members.map(actionMember)
      const previous = await memberActions({ target: found.target, members, exec, to: from, timeoutMs })
      const target = members.find(({ id }) => id === member.id)!
      await previous.observe([target], signal)
      return previous.restart(target)
    },
  }
}

/** `3.9` matches any release of that release line. */
function runs(member: RollMember, to: Version): boolean {
  const version = versionOf(member.version ?? '')
  if (version === undefined || compareVersions(version, to) !== 0) return false
  // A pre-release has the number of the release that follows it.
  return to.patch === null || version.prerelease === to.prerelease
}

function releaseCheck(members: readonly RollMember[], to: Version): Check {
  const reported = members.map(({ name, version }) => `${name} ${version ?? '?'}`).join(', ')
  return { check: 'the release', ok: members.every((member) => runs(member, to)), detail: reported }
}

/** Updates an inventory that names another release, if all members will run this one. */
function recordRelease({ line }: Release, to: Version, { found: { target }, observer, members }: RollEnv) {
  const file = inventoryFile(target)
  const listed = versionOf(target.zookeeper ?? '')
  const isComplete = observer.first.members.every(
    (member) => runs(member, to) || members.some(({ id }) => id === member.id),
  )
  if (file === undefined || listed === undefined) return undefined
  if (compareVersions(listed, to) === 0 || !isComplete) return undefined

  const zookeeper = listed.patch === null || isNewerLine(to.name) ? line : to.name
  const closing = (): RollKind['closing'] =>
    attemptUnless(ZkopsError, () => inventoryPhases(target, { fields: { zookeeper } }, `record release ${zookeeper}`))
  const check = (): Check => {
    const ok = closing()?.length === 0 || null
    return { check: 'the inventory', ok, detail: `${file} ${ok ? 'has' : 'needs'} zookeeper: "${zookeeper}"` }
  }
  return { closing, check }
}

/** A server records the real path of its dynamic file, so a switched link to the release does not change it. */
function oldFiles(runtimes: readonly MemberRuntime[]): readonly Finding[] {
  return runtimes.flatMap(({ member: { name, version }, properties }) => {
    const file = properties.get('zookeeper.dynamicConfigFile')
    const release = releaseOf(version ?? '')
    const message = `${name} keeps its membership in ${file}, inside its present release`
    return release && file?.includes(`-${release.name}`) ? rollFinding('roll.old-release-file', 'warning', message) : []
  })
}

/** The roll back to the members' present release, if they have one in common and may return to it. */
function undoOf(pending: readonly RollMember[], to: string, env: RollEnv): { undo: string; isCommand: boolean } {
  const [from, ...others] = new Set(pending.flatMap(({ version }) => releaseOf(version ?? '')?.name ?? []))
  if (from === undefined || others.length > 0) {
    return { undo: 'roll each member back to its previous release with --member', isCommand: false }
  }
  const refusalWith = (accept: readonly string[]): Refusal | null =>
    downgradeRefusal([{ id: 0, version: to }], from, accept)
  if (
    refusalWith([DOWNGRADE]) !== null ||
    trapRefusal(changesBetween(nearestRelease(to)!, releaseOf(from)!)) !== null
  ) {
    return { undo: `not possible: a return to ${from} is refused. Take a backup first`, isCommand: false }
  }
  const servers =
    pending.length === env.observer.first.members.length ? '' : ` --member ${pending.map(({ id }) => id).join(',')}`
  const risk = refusalWith(env.accept) === null ? '' : ` --accept ${DOWNGRADE}`
  // If an only server is down, no member reports a release.
  const ifDown = votersIn(env.observer.first).length === 1 ? ' --accept unknown-release' : ''
  const command = `zkops roll upgrade --to ${from}${servers}${env.flags}${risk}${ifDown}`
  const { commands } = env.actions.executor(actionMember(pending[0]!), 'restart')
  const installs = env.actions.sandbox !== null || commands.some((template) => template.command.includes('{to}'))
  return { undo: installs ? command : `install ${from} again, then run: ${command}`, isCommand: installs }
}

/** A member that is not serving reports no release, so the releases of its peers are used instead. */
function unknownReleases(pending: readonly RollMember[], to: Version, { observer, accept }: RollEnv): Judgement {
  const peers = observer.first.members.filter(({ ready }) => ready)
  const isAllowed = peers.length > 0 && downgradeRefusal(peers, to.name, accept) === null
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
  const risky = unknown.find(({ ready }) => ready || !isAllowed)
  if (risky === undefined || accept.includes('unknown-release')) return { refused: null, findings }
  const why = `${describe(risky)}. If this is not a downgrade, pass --accept unknown-release`
  return { refused: { code: 'refused.unknown-release', why, counterexample: { server: risky.id } }, findings: [] }
}

function trapRefusal(traps: readonly Finding[]): Refusal | null {
  const trap = traps.find(({ severity }) => severity === 'error')
  if (trap === undefined) return null
  return { code: trap.code.replace('roll.', 'refused.'), why: trap.message, counterexample: null }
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
  return [actions.supervisor(actionMember(member)).stop!, { verb: 'start', text, run: start }]
}

/** Rebuilds the roll from its journal. Throws `usage` for an unknown release. */
export function resumedUpgrade({ to, from }: KindData['roll upgrade']): RollKindOf {
  if (typeof to !== 'string') throw new ZkopsError('input.journal', 'the journal has no target release')
  return upgradeKind(to, noProgress, from)
}
