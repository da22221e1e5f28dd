/* Checks the stores and logins that the members would start with. */

import { settingOf } from '../../config/member.ts'
import { jaasPath } from '../../config/security/login-section.ts'
import type { Target } from '../../ensemble/inventory/target.ts'
import { type Answer, no, type Question } from '../../ensemble/preflight/answer.ts'
import { isAfterStart, isEditedSinceStart } from '../../hosts/survey/next-start.ts'
import { contained } from '../../support/errors.ts'
import type { KnownMember } from './preflight-members.ts'

export function failedCheck(question: Question, server: number, error: unknown, signal: AbortSignal): Answer {
  return { answer: 'unknown', why: contained(error, signal).message, hasFailed: true, question, server }
}

/** Opening a store can start keytool, so a routine check opens it only if it, or zoo.cfg, has changed since the start. */
function hasChangedStores({ survey, config, answer }: KnownMember, prefix: string): boolean {
  if (survey === undefined || config === null) return false
  const isRunning = answer !== null || survey.process !== undefined
  if (!isRunning) return false

  const { absent, paths } = survey
  const isEdited = isEditedSinceStart(survey)
  return ['keyStore', 'trustStore']
    .flatMap((role) => settingOf(config, `${prefix}${role}.location`)?.value ?? [])
    .some((path) => isEdited || absent.includes(path) || isAfterStart(survey, paths.get(path)?.changedMs))
}

/** Judges the stores and JAAS files on disk: a server may keep using those that it loaded at its start. */
export async function checkSecurity(
  members: readonly KnownMember[],
  examinedMembers: readonly KnownMember[],
  { tls }: Target,
  signal: AbortSignal,
): Promise<readonly Answer[]> {
  const servingMembers = members.filter(({ hasRelease }) => hasRelease)
  const isDue = (member: KnownMember, prefix: string): boolean =>
    hasChangedStores(member, prefix) ||
    (examinedMembers.includes(member) &&
      member.config !== null &&
      !!settingOf(member.config, `${prefix}keyStore.location`))
  const withNewClientStores = members.filter((member) => isDue(member, 'ssl.'))
  // Members verify each other, so one changed quorum store is checked against the stores of all.
  const areHandshakesDue = examinedMembers.some(({ usesTls }) => usesTls)
  const peers = areHandshakesDue || servingMembers.some((member) => isDue(member, 'ssl.quorum.')) ? servingMembers : []
  const idsWithLogin = servingMembers.filter(({ config }) => config && jaasPath(config)).map(({ id }) => id)
  if (withNewClientStores.length + peers.length + idsWithLogin.length === 0) return []

  const { checkClientStores } = await import('../../ensemble/security/client-stores.ts')
  const { checkLogins } = await import('../../ensemble/security/logins.ts')
  const { judgeStoresOnDisk } = await import('../../ensemble/network/quorum-tls.ts')
  const failedFor = (question: Question, ids: readonly number[]) => (error: unknown) =>
    ids.map((id) => failedCheck(question, id, error, signal))
  const quorumAnswers = judgeStoresOnDisk(peers, signal).then(({ faults }) =>
    faults.map(({ member: server, peers: lost, message, remedy = 'Correct the stores' }): Answer => {
      // Both ends of a failed handshake have a fault, but a member rejoins if it still reaches a majority.
      const starts = 2 * (peers.length - lost.length) > peers.length
      return { ...no('quorum-tls', message, remedy), starts, question: 'quorum-tls', server }
    }),
  )
  const peerIds = peers.map(({ id }) => id)
  const answers = await Promise.all([
    checkLogins(servingMembers, idsWithLogin, signal).catch(failedFor('logins', idsWithLogin)),
    ...withNewClientStores.map((member) =>
      checkClientStores(member, { tls }, signal).catch(failedFor('client-tls', [member.id])),
    ),
    quorumAnswers.catch(failedFor('quorum-tls', peerIds)),
  ])
  return answers.flat()
}
