/* The preflight checks that need no probe, for each running member whose host was surveyed. */
import { isOn, settingOf } from '../../config/member.ts'
import { DEFAULT_RELEASE_LINE, nearestRelease } from '../../config/release.ts'
import { jaasPath } from '../../config/security/login.ts'
import type { Target } from '../../ensemble/inventory/target.ts'
import type { TlsMember } from '../../ensemble/network/quorum-tls.ts'
import { memberKey, type Overview, votingMembers } from '../../ensemble/overview.ts'
import { type Answer, no, unknown } from '../../ensemble/preflight/answer.ts'
import { judgeMember, nextStartFor } from '../../ensemble/preflight/judge.ts'
import { isAfterStart, predatesConfig, SLACK_MS } from '../../ensemble/preflight/next-start.ts'
import type { HostedMember } from '../../ensemble/security/next-start.ts'
import type { Survey } from '../../ensemble/survey/model.ts'
import { isKeeper } from '../../net/observe/keeper.ts'
import { idOf, type ObservedMember } from '../../net/observe/model.ts'

/** Both maps are keyed by `memberKey`. `target` selects the ensemble in a printed command. */
export async function nextStartsOf(
  { members, membership }: Overview,
  surveys: ReadonlyMap<string, Survey>,
  target: Target,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, readonly Answer[]>> {
  const voters = votingMembers(members, membership)
  const known = members.flatMap((member) => {
    const { answer } = member
    const isStandalone = answer?.state === 'standalone'
    // A standalone server has the id 0, which srvr does not report.
    const id = idOf(member) ?? (isStandalone || members.length === 1 ? 0 : null)
    const key = memberKey(member)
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
      observed: member,
      answer,
      release,
      survey,
      executor: target.servers.find((server) => server.id === id) ?? null,
      config: typeof next === 'string' ? null : next.config,
      election: null,
      hasRelease: reported !== undefined,
      votes: isStandalone || voters.includes(member),
      expected: answer?.membership ?? membership,
      storesMembership: enables('reconfigEnabled'),
      usesTls: enables('sslQuorum'),
    }
  })

  const security = await checkSecurity(known, target, signal)
  const judged = known.flatMap((member): (readonly [string, readonly Answer[]])[] => {
    if (member.survey === undefined) return []
    const answers = judgeMember(member, known, target)
    const own = security.filter(({ server }) => server === member.id)
    // A member that does not serve reports no release, but may still have the only copy.
    if (!member.hasRelease) {
      return [[member.key, [...answers.filter((outcome) => outcome.answer === 'no' && outcome.stop), ...own]]]
    }
    const tls: Answer = { ...unknown('a handshake is a probe'), question: 'quorum-tls', server: member.id }
    return [[member.key, [...answers, ...own, ...(member.usesTls ? [tls] : [])]]]
  })
  return new Map(judged)
}

type KnownMember = HostedMember & TlsMember & { readonly observed: ObservedMember; readonly hasRelease: boolean }

/** Opening a store can start keytool, so it is opened only if it, or zoo.cfg, has changed since the server started. */
function hasChangedStores({ survey, config, answer }: KnownMember, prefix: string): boolean {
  if (survey === undefined || config === null) return false
  const isRunning = answer !== null || survey.process !== undefined
  if (!isRunning) return false

  const { files, absent, paths } = survey
  // The server itself rewrites zoo.cfg with each new dynamic file.
  const isEdited = predatesConfig(survey) && files.config!.modifiedMs! > (files.dynamic?.modifiedMs ?? 0) + SLACK_MS
  return ['keyStore', 'trustStore']
    .flatMap((role) => settingOf(config, `${prefix}${role}.location`)?.value ?? [])
    .some((path) => isEdited || absent.includes(path) || isAfterStart(survey, paths.get(path)?.changedMs))
}

/** Judges the stores and JAAS files on disk: a server may keep using those that it loaded at its start. */
async function checkSecurity(
  members: readonly KnownMember[],
  { flags, tls }: Target,
  signal: AbortSignal,
): Promise<readonly Answer[]> {
  const serving = members.filter(({ hasRelease }) => hasRelease)
  const clients = members.filter((member) => hasChangedStores(member, 'ssl.'))
  const peers = serving.some((member) => hasChangedStores(member, 'ssl.quorum.')) ? serving : []
  const logins = serving.filter(({ config }) => config && jaasPath(config)).map(({ id }) => id)
  if (clients.length + peers.length + logins.length === 0) return []

  const { checkClientStores, checkLogins, forEnsemble } = await import('../../ensemble/security/next-start.ts')
  const { judgeStoresOnDisk } = await import('../../ensemble/network/quorum-tls.ts')
  const [{ faults }, ...answers] = await Promise.all([
    judgeStoresOnDisk(peers, signal),
    checkLogins(serving, logins, signal),
    ...clients.map((member) => checkClientStores(member, { tls }, signal)),
  ])
  const quorum = faults.map(({ member: server, message, remedy = 'Correct the stores' }): Answer => {
    return { ...no('quorum-tls', message, remedy), question: 'quorum-tls', server }
  })
  return [...answers.flat(), ...quorum].map((outcome) => forEnsemble(outcome, flags))
}
