import { memberKey } from '../../../ensemble/overview.ts'
import { whileStopped } from '../../../support/advice.ts'
import { memberRule } from '../rule.ts'

const ERROR_AFTER_MS = 5 * 60_000

export const reconfigPending = memberRule(
  {
    code: 'health.reconfig-pending',
    summary: 'A membership change was proposed but not committed.',
    cause: 'The change is in progress, or it missed a quorum and the next leader that has it will apply it.',
    evidence: 'The file and its modification time.',
    remedy: `To discard the change: ${whileStopped('remove the file')} Compare it with the current membership: zkops reconfig show`,
    source: '<zoo.cfg>.dynamic.next, with exec or --local; QuorumPeer.setLastSeenQuorumVerifier',
  },
  function* (member, { at, local }) {
    const { file, proposedAtMs = null } = local.get(memberKey(member))?.config ?? {}
    if (proposedAtMs === null) return
    const since = new Date(proposedAtMs).toISOString()
    const message = `a membership change was proposed at ${since} but is not committed`
    const severity = at.getTime() - proposedAtMs > ERROR_AFTER_MS ? 'error' : 'warning'
    yield { severity, message, evidence: { file: `${file}.dynamic.next`, since } }
  },
)
