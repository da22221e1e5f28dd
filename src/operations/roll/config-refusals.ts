/* The changes of zoo.cfg that one rolling restart cannot apply safely. */

import { resolve } from 'node:path'
import { enables, isMembershipKey, keysOf, membershipText } from '../../config/file-membership.ts'
import { loadMember } from '../../config/files/load.ts'
import { closingRefusal, type PortChange } from '../../ensemble/client-ports/closing.ts'
import { whileStopped } from '../../support/advice.ts'
import type { Refusal } from '../../support/change.ts'
import { changedKeys, type MemberDraft, memberOf, refusal } from './draft.ts'
import { saslSwitchRefusal } from './quorum-sasl.ts'
import type { RollEnv } from './work.ts'

export const enablesReconfig = (bytes: Uint8Array): boolean => enables(bytes, 'reconfigEnabled')

export function unsafeChangeRefusal(drafts: readonly MemberDraft[], env: RollEnv): Refusal | null {
  return (
    wildcardRefusal(drafts) ??
    tlsSwitchRefusal(drafts, env) ??
    saslSwitchRefusal(drafts, env) ??
    closingRefusal(portChanges(drafts, env), env.members.length) ??
    dataDirChangeRefusal(drafts, env)
  )
}

export function membershipChangeRefusal(drafts: readonly MemberDraft[]): Refusal | null {
  const draft = drafts.find((candidate) => changedKeys(candidate).some(isMembershipKey))
  if (draft === undefined) return null
  const why = `${changedKeys(draft).filter(isMembershipKey).join(', ')} of server ${draft.id} would change, and a rolling restart cannot safely change the membership. See: zkops help reconfig`
  return refusal('membership', why, draft)
}

const WILDCARD = /=(0\.0\.0\.0|\[[0:]+\]):/

/** With reconfig enabled, all members adopt the leader's entries, including the wildcard that it uses for itself. */
function wildcardRefusal(drafts: readonly MemberDraft[]): Refusal | null {
  const draft = drafts.find(
    ({ before, after }) =>
      !enablesReconfig(before) && enablesReconfig(after) && WILDCARD.test(membershipText(after) ?? ''),
  )
  if (draft === undefined) return null
  const why = `server ${draft.id} has a wildcard address in a server.N entry, which reconfigEnabled would copy to the other members. To replace it in the same rolling restart, see: zkops reconfig enable --help`
  return refusal('wildcard-host', why, draft)
}

/** A TLS-only member and a plaintext-only member cannot connect to each other. */
function tlsSwitchRefusal(drafts: readonly MemberDraft[], { flags }: RollEnv): Refusal | null {
  const draft = drafts.find(
    (candidate) =>
      changedKeys(candidate).includes('sslQuorum') &&
      ![candidate.before, candidate.after].every((file) => enables(file, 'portUnification')),
  )
  if (draft === undefined) return null
  const off = !enables(draft.after, 'sslQuorum')
  const advice = off
    ? `Disable it in three phases: zkops roll tls --off${flags}`
    : 'To enable it in three phases with portUnification, see: zkops roll tls --help'
  const why = `sslQuorum would change in one step, so restarted members could not connect to the others. ${advice}`
  return refusal('tls', why, draft)
}

/** The drafts show a moved port even if the hosts cannot be surveyed. */
function portChanges(drafts: readonly MemberDraft[], env: RollEnv): readonly PortChange[] {
  return drafts.map((draft) => {
    const files = (bytes: Uint8Array) => ({ config: loadMember(draft.file, bytes).member, list: undefined })
    return { ...memberOf(draft, env), current: files(draft.before), next: files(draft.after) }
  })
}

/** Refuses to change a voter's data directories: the new ones would lack transactions that it has acknowledged. */
function dataDirChangeRefusal(drafts: readonly MemberDraft[], { members }: RollEnv): Refusal | null {
  const directories = (bytes: Uint8Array) => {
    const keys = keysOf(bytes)
    const data = keys.get('dataDir') ?? ''
    return [data, keys.get('dataLogDir') ?? data].map((path) => resolve(path)).join(' and ')
  }
  const voters = new Set(members.flatMap(({ id, role }) => (role === 'participant' ? [id] : [])))
  const draft = drafts.find(
    (candidate) => voters.has(candidate.id) && directories(candidate.before) !== directories(candidate.after),
  )
  if (draft === undefined) return null
  // A refusal has no final period.
  const advice = whileStopped('move its directories (only log.* for a new dataLogDir), edit its zoo.cfg').slice(0, -1)
  const why = `server ${draft.id} would switch from ${directories(draft.before)} to ${directories(draft.after)}, and lose the transactions it acknowledged. Change one member at a time. ${advice}`
  return refusal('forgetful', why, draft)
}
