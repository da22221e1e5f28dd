/* The preflight checks that need no probe, for each running member whose host was surveyed. */
import { isOn, settingOf } from '../../config/member.ts'
import { DEFAULT_RELEASE_LINE, nearestRelease } from '../../config/release.ts'
import type { Target } from '../../ensemble/inventory/target.ts'
import type { CommandTarget } from '../../ensemble/member-command.ts'
import { memberKey, type Overview, votingMembers } from '../../ensemble/overview.ts'
import { type Answer, unknown } from '../../ensemble/preflight/answer.ts'
import { judgeMember, nextStartFor } from '../../ensemble/preflight/judge.ts'
import { isAfterStart, nextStartOf, predatesConfig, SLACK_MS } from '../../ensemble/preflight/next-start.ts'
import type { Survey } from '../../ensemble/survey/model.ts'
import { isKeeper } from '../../net/observe/keeper.ts'
import { idOf, type ObservedMember } from '../../net/observe/model.ts'

/** Both maps are keyed by `memberKey`. `target` selects the ensemble in a printed command. */
function judgeNextStarts(
  { members, membership }: Overview,
  surveys: ReadonlyMap<string, Survey>,
  target: CommandTarget,
): ReadonlyMap<string, readonly Answer[]> {
  const voters = votingMembers(members, membership)
  const known = members.flatMap((member) => {
    const { answer } = member
    const isStandalone = answer?.state === 'standalone'
    // A standalone server has the id 0, which srvr does not report.
    const [id, key] = [idOf(member) ?? (isStandalone ? 0 : null), memberKey(member)]
    if (id === null || isKeeper(member)) return []
    const survey = surveys.get(key)
    const reported = nearestRelease(answer?.version ?? '')
    const release = reported ?? nearestRelease(DEFAULT_RELEASE_LINE)!
    const next = nextStartFor({ id, survey })
    const enables = (setting: string): boolean =>
      typeof next !== 'string' && release.minor > 4 && !isStandalone && isOn(next.config, setting, release)
    return {
      id,
      key,
      answer,
      release,
      survey,
      hasRelease: reported !== undefined,
      votes: isStandalone || voters.includes(member),
      expected: answer?.membership ?? membership,
      storesMembership: enables('reconfigEnabled'),
      usesTls: enables('sslQuorum'),
    }
  })
  const judged = known.flatMap((member): (readonly [string, readonly Answer[]])[] => {
    if (member.survey === undefined) return []
    const answers = judgeMember(member, known, target)
    // A member that does not serve reports no release, but may still have the only copy.
    if (!member.hasRelease) return [[member.key, answers.filter((one) => one.answer === 'no' && one.stop)]]
    const tls: Answer = { ...unknown('a handshake is a probe'), question: 'quorum-tls', server: member.id }
    return [[member.key, member.usesTls ? [...answers, tls] : answers]]
  })
  return new Map(judged)
}

/** Adds the TLS stores on disk, which no handshake tests: a server may keep using those that it loaded at its start. */
export async function nextStartsOf(
  overview: Overview,
  surveys: ReadonlyMap<string, Survey>,
  target: Target,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, readonly Answer[]>> {
  const judged = judgeNextStarts(overview, surveys, target)
  const entries = overview.members.map(async (member) => {
    const key = memberKey(member)
    const stores = await changedClientStores(member, surveys.get(key), target, signal)
    return [key, [...(judged.get(key) ?? []), ...stores]] as const
  })
  return new Map(await Promise.all(entries))
}

const LOCATIONS = ['ssl.keyStore.location', 'ssl.trustStore.location']

/** Opens the client stores only if they, or zoo.cfg, have changed since the server started. */
async function changedClientStores(
  member: ObservedMember,
  survey: Survey | undefined,
  { servers }: Target,
  signal: AbortSignal,
): Promise<readonly Answer[]> {
  const { answer } = member
  const id = idOf(member) ?? 0
  // A server whose only port fails its handshakes reports no release.
  const [next, release] = [nextStartOf(id, survey), nearestRelease(answer?.version ?? DEFAULT_RELEASE_LINE)]
  if (typeof next === 'string' || release === undefined || (answer === null && next.survey.process === undefined))
    return []
  const { config, dynamic } = next.survey.files
  // The server itself rewrites zoo.cfg with each new dynamic file.
  const isEdited = predatesConfig(survey) && config!.modifiedMs! > (dynamic?.modifiedMs ?? 0) + SLACK_MS
  const hasChanged = (path: string): boolean =>
    isEdited || next.survey.absent.includes(path) || isAfterStart(survey, next.survey.paths.get(path)?.changedMs)
  if (!LOCATIONS.flatMap((key) => settingOf(next.config, key)?.value ?? []).some(hasChanged)) return []
  const { checkClientStores } = await import('../../ensemble/network/client-stores.ts')
  const executor = servers.find((server) => server.id === id) ?? null
  return checkClientStores(
    { id, answer, release, survey, executor, votes: false, expected: null, storesMembership: false },
    signal,
  )
}
