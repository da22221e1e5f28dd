/*
 * `recover verify` after the start: checks that the membership has only the new members, that their epoch is above that
 * of any lost member, that a quorum accepts writes, and that all members have the same data.
 */

import { OWN_ROOT } from '../../change/ensemble/own-znodes.ts'
import type { FoundTarget } from '../../ensemble/inventory/target.ts'
import { listChange } from '../../ensemble/preflight/server-lists.ts'
import type { LiveContext } from '../../ensemble/session.ts'
import { epochOf } from '../../formats/zxid.ts'
import { membershipOf } from '../../net/observe/membership.ts'
import { parseMembership } from '../../quorum/membership.ts'
import { hex64, maxOf } from '../../support/bigint.ts'
import type { Check } from '../../support/change.ts'
import { ZkopsError } from '../../support/errors.ts'
import { SETUP_GAPS } from '../../support/setup-gaps.ts'
import { type Divergence, findDivergence } from '../ensemble/divergence.ts'
import { canaryParent, removeParent } from '../health/canary/parent.ts'
import { type CommittedConfig, observeReconfig } from '../reconfig/observe/observe.ts'
import { sessionsFor } from '../reconfig/sessions.ts'
import { verifyReconfig } from '../reconfig/verify/verify.ts'
import type { VerifyRecovery } from './check-files.ts'
import { type MemberDirectory, readMemberDirectories } from './member-directories.ts'

/**
 * `directory` is the output of `recover apply`. Throws `usage`, `input.*`, and `server.*` if no session can be opened.
 */
export async function checkEnsemble(
  directory: string | undefined,
  found: FoundTarget,
  { prompt, signal }: LiveContext,
): Promise<VerifyRecovery> {
  const generated = directory === undefined ? [] : await readMemberDirectories(directory)
  const seen = await observeReconfig(found, await sessionsFor(found.target, prompt, signal), signal)
  const committed = seen.access.committed ?? generatedMembership(generated)
  const { target, sessions, overview } = seen
  const memberAddresses = overview.members.map(({ address }) => address)
  const context = { target, sessions, addresses: memberAddresses, removed: [], down: new Set<number>(), signal }
  const verified = await verifyReconfig(committed, context)
  await sessions.with((session) => removeParent(session, canaryParent(overview.members, OWN_ROOT)))
  const divergence = await findDivergence(found, signal)
  return {
    verified: [
      checkOnlyNewMembers(seen.access.committed, generated),
      checkEpochRaised(divergence, generated),
      ...verified,
      checkNoDivergence(divergence),
    ],
    findings: [...seen.findings, ...divergence.findings],
  }
}

/** 3.4 servers store no configuration, so the membership is taken from the generated files. */
function generatedMembership(generated: readonly MemberDirectory[]): CommittedConfig {
  const membership = generated[0]?.membership ?? null
  if (membership !== null) {
    return { version: 0n, membership: parseMembership(membership.text.split('\n')), text: membership.text }
  }
  throw new ZkopsError('usage', 'the servers do not report their membership', {
    hint: 'Also pass the output directory of zkops recover apply.',
  })
}

function checkOnlyNewMembers(committed: CommittedConfig | null, generated: readonly MemberDirectory[]): Check {
  const check = 'new members only'
  const running = committed === null ? null : membershipOf(committed.text.split('\n'), 'config-znode')
  if (running === null) return { check, ok: null, detail: 'the servers do not report their membership' }
  const detail = `servers ${[...running.servers.keys()].join(', ')}`
  const planned = generated[0]?.membership
  if (planned == null) return { check, ok: null, detail: `${detail}; ${SETUP_GAPS.noRecovery}`, gap: 'noRecovery' }
  const change = listChange(planned, running, 'certain')
  return { check, ok: change === undefined, detail: change === undefined ? detail : `the plan has ${change}` }
}

/** After the test write, every member's last zxid is in the current epoch. */
function checkEpochRaised({ members }: Divergence, generated: readonly MemberDirectory[]): Check {
  const check = 'raised epoch'
  const zxid = members.map((member) => member.zxid ?? 0n).reduce(maxOf, 0n)
  const accepted = generated[0]?.acceptedEpoch ?? null
  const detail = `the last zxid is ${hex64(zxid)}`
  if (accepted === null) return { check, ok: null, detail: `${detail}; ${SETUP_GAPS.noRecovery}`, gap: 'noRecovery' }
  return { check, ok: epochOf(zxid) > accepted, detail: `${detail}, the epoch was raised to ${accepted}` }
}

function checkNoDivergence({ verdict, zxid, aclsCompared }: Divergence): Check {
  const check = 'no divergence'
  const caveat = aclsCompared ? '' : '; ACLs were not compared'
  if (verdict === 'same')
    return { check, ok: true, detail: `the same data up to ${hex64(zxid!)}${caveat}`, isNotable: !aclsCompared }
  if (verdict === 'unknown') {
    return { check, ok: null, detail: 'to compare the znodes, run zkops ensemble divergence --trees' }
  }
  return { check, ok: false, detail: `the data of the members differs at ${hex64(zxid!)}` }
}
