import { hex64 } from '../../../support/hex.ts'
import { memberRule } from '../rule.ts'

export const zxidBack = memberRule(
  {
    code: 'health.zxid-back',
    summary: "A member's zxid went backwards.",
    cause: 'The data directory was emptied or restored from a copy, or a different disk is mounted there.',
    evidence: 'The highest zxid that the member has reported, and its current zxid.',
    remedy:
      'A voter without its history can lose acknowledged writes. If it was restored on purpose, delete the state file. To compare the members, run: zkops ensemble divergence',
    source: 'the highest zxid of each member, kept in the state file',
    expectedInMaintenance: false,
    event: true,
  },
  function* (member, view) {
    const highest = view.lastSample(member)?.highestZxid
    const now = member.answer?.zxid ?? null
    // A member without any transaction reports 0, or the first zxid of the leader's epoch.
    if (highest == null || now === null || now >= BigInt(highest)) return
    const message = `the zxid went backwards from ${highest} to ${hex64(now)}`
    yield { severity: 'error', message, evidence: { zxid: now, highest } }
  },
)
