import { memberKey, memberName } from '../../../ensemble/overview.ts'
import { counterOf, epochOf } from '../../../formats/zxid.ts'
import { stateOf } from '../../../net/observe/model.ts'
import { ASK_DIAGNOSE } from '../../../support/advice.ts'
import { memberRule } from '../rule.ts'

const ERROR_AFTER_MS = 60_000
/** Until the first transactions of an epoch have propagated, members may still report a zxid of the previous one. */
const PROPAGATION_TXNS = 100n

export const epochDiffers = memberRule(
  {
    code: 'health.epoch-differs',
    summary: 'A member is in a different epoch than the leader.',
    cause: 'The member follows another leader, or has not noticed the leader change.',
    evidence: 'Both epochs.',
    remedy: `This is normal for up to a minute after an election. ${ASK_DIAGNOSE}`,
    source: 'the upper 32 bits of the zxid',
  },
  function* (member, view) {
    const ahead = view.leader?.answer?.zxid
    const own = member.answer?.zxid
    if (ahead == null || own == null || member === view.leader || epochOf(own) === epochOf(ahead)) return
    if (!['following', 'observing', 'leading'].includes(stateOf(member))) return
    if (epochOf(own) < epochOf(ahead) && counterOf(ahead) < PROPAGATION_TXNS) return
    const { forMs } = view.breach('health.epoch-differs', memberKey(member))
    const message = `the server is in epoch ${epochOf(own)}, but the leader, ${memberName(view.leader!)}, is in epoch ${epochOf(ahead)}`
    yield {
      severity: forMs > ERROR_AFTER_MS ? 'error' : 'warning',
      message,
      evidence: { zxid: own, leaderZxid: ahead },
    }
  },
)
