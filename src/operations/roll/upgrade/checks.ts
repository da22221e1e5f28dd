/* Decides whether the members can change to another release. */

import type { RollMember } from '../../../change/restart/view.ts'
import { isNewerLine, NEWEST_RELEASE_LINE, nearestRelease, type Release, releaseOf } from '../../../config/release.ts'
import { downgradeRefusal } from '../../../config/upgrade/downgrade.ts'
import type { Judgement } from '../../../ensemble/judge-route.ts'
import { type Refusal, refusal } from '../../../support/change.ts'
import type { Finding } from '../../../support/finding.ts'
import type { Progress } from '../../../support/progress.ts'
import type { Version } from '../../../support/version.ts'
import { rollFinding } from '../findings.ts'
import { releaseFor as assumedRelease } from '../members/member-facts.ts'
import { type MemberRuntime, runtimesOf } from '../members/runtime.ts'
import type { RollEnv } from '../work.ts'
import { upgradeChanges } from './changes.ts'
import { checkDirectories } from './data.ts'
import { checkJava } from './java.ts'

interface Destination {
  /** As the user has written it. */
  readonly to: string
  readonly version: Version
  readonly release: Release
}

/** Checks the path from each member's release, its settings, its Java version and its data. */
export async function judgeUpgrade(
  pendingMembers: readonly RollMember[],
  { to, version, release }: Destination,
  env: RollEnv,
  progress: Progress,
): Promise<Judgement> {
  const releaseJudgement = judgeUnknownReleases(pendingMembers, version, env)
  const runtimes = await runtimesOf(pendingMembers, env)
  const runtimesWithRelease = runtimes.map((runtime) => ({ ...runtime, from: assumedRelease(runtime.member, env) }))
  // The remedies get only the target's flags, because the --exec of an upgrade would install the release again.
  const changeFindings = upgradeChanges(runtimesWithRelease, release)
  const javaJudgement = checkJava(runtimes, release, env.accept)
  const runningMembers = runtimes.map(({ member, compresses }) => ({ ...member, compresses }))
  const dataJudgement = await checkDirectories(pendingMembers, release, env, progress)

  return {
    refused:
      downgradeRefusal(runningMembers, to, env.accept) ??
      trapRefusal(changeFindings) ??
      purgeRefusal(changeFindings) ??
      releaseJudgement.refused ??
      javaJudgement.refused ??
      dataJudgement.refused,
    findings: [
      ...javaJudgement.findings,
      ...changeFindings,
      ...releaseJudgement.findings,
      ...dataJudgement.findings,
      ...oldReleaseFileWarnings(runtimes),
    ],
  }
}

/**
 * Warns if a member's dynamic file is in the directory of its current release. The server records the file's real path,
 * so it keeps using that directory after a symbolic link is switched to the new release.
 */
function oldReleaseFileWarnings(runtimes: readonly MemberRuntime[]): readonly Finding[] {
  return runtimes.flatMap(({ member: { name, version }, properties }) => {
    const file = properties.get('zookeeper.dynamicConfigFile')
    const release = releaseOf(version ?? '')
    const message = `${name} keeps its membership in ${file}, inside its present release`
    return release && file?.includes(`-${release.name}`) ? rollFinding('roll.old-release-file', 'warning', message) : []
  })
}

/**
 * Refuses a member of an unknown release, because the change might be a downgrade. A member that is not serving reports
 * no release, so it only causes a warning if the change is allowed for its serving peers.
 */
function judgeUnknownReleases(
  pendingMembers: readonly RollMember[],
  to: Version,
  { observer, accept }: RollEnv,
): Judgement {
  const peers = observer.first.members.filter(({ ready }) => ready)
  const isSafeForPeers = peers.length > 0 && downgradeRefusal(peers, to.name, accept) === null
  const unknownMembers = pendingMembers.filter(({ version }) => nearestRelease(version ?? '') === undefined)
  const describe = ({ name, version }: RollMember) =>
    `${name} runs an unknown release (${version ?? 'not reported'}), so the upgrade path was not checked`
  const messages = unknownMembers.map(describe)
  if (pendingMembers.length > 0 && isNewerLine(to.name)) {
    messages.push(
      `${to.name} is newer than the releases that zkops knows: only the path to ${NEWEST_RELEASE_LINE} was checked`,
    )
  }
  const findings = messages.map((message) => rollFinding('roll.unknown-release', 'warning', message))
  const riskyMember = unknownMembers.find(({ ready }) => ready || !isSafeForPeers)
  if (riskyMember === undefined || accept.includes('unknown-release')) return { refused: null, findings }
  const why = `${describe(riskyMember)}. If this is not a downgrade, pass --accept unknown-release`
  return { refused: { code: 'refused.unknown-release', why, counterexample: { server: riskyMember.id } }, findings: [] }
}

/** Turns the first error among the findings about a change of release into a refusal. */
export function trapRefusal(changeFindings: readonly Finding[]): Refusal | null {
  const firstError = changeFindings.find(({ severity }) => severity === 'error')
  if (firstError === undefined) return null
  return { code: firstError.code.replace('roll.', 'refused.'), why: firstError.message, counterexample: null }
}

/** Nothing else would show that a member has stopped purging, until its disk is full. */
export function purgeRefusal(changeFindings: readonly Finding[]): Refusal | null {
  const overflow = changeFindings.find(({ code }) => code === 'roll.upgrade-purge')
  if (overflow === undefined) return null
  return refusal('config', `${overflow.message}. First run: zkops roll config --set autopurge.purgeInterval=596`)
}
