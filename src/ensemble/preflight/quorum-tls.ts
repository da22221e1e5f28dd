/* Whether quorum TLS handshakes succeed in every state that a change passes through. Pure. */

import { type HandshakeFault, judgeHandshakes } from '../network/handshakes.ts'
import type { QuorumTls } from '../network/quorum-tls.ts'
import type { Remedy } from '../remedies.ts'
import { type Answer, no, type Outcome, passIfExamined } from './answer.ts'

export interface Restart {
  readonly id: number
  /** After the restart of the leader, all members need new connections. */
  readonly leads: boolean
  readonly serving: boolean
}

export interface TlsVerdict {
  readonly answers: readonly Answer[]
  /** The files on disk fix every fault, but members cannot rejoin until enough of them have been restarted. */
  readonly repairNeedsOutage: boolean
}

const answerFor = (server: number | null, outcome: Outcome): Answer => ({ ...outcome, question: 'quorum-tls', server })

/** Without `restarts`, the handshakes between the running members are judged. */
export function judgeQuorumTls(evidence: readonly QuorumTls[], restarts: readonly Restart[]): TlsVerdict {
  const ids = restarts.map(({ id }) => id)
  const steps = restarts.map((step, i) => ({ ...step, faults: faultsOfRestart(evidence, step, ids.slice(0, i)) }))
  const faults =
    steps.length === 0
      ? judgeHandshakes(evidence, []).faults
      : steps.flatMap((step) => (step.serving ? step.faults : []))
  if (faults.length > 0) return failedVerdict(evidence, faults)

  const answers = passingAnswers(evidence, ids)
  // Starting a member that is not serving cannot cause a loss of quorum.
  const [risk] = steps.flatMap((step) => step.faults)
  if (risk !== undefined) {
    answers.push(answerFor(risk.member, { ...no('quorum-tls', risk.message, ''), tolerated: true }))
  }
  return { answers, repairNeedsOutage: false }
}

/** The faults of the connections that a restart opens, after the members in `done` have been restarted. */
function faultsOfRestart(
  evidence: readonly QuorumTls[],
  { id, leads }: Restart,
  done: readonly number[],
): readonly HandshakeFault[] {
  const { faults } = judgeHandshakes(evidence, [...done, id])
  return faults.filter(({ member, peers }) => leads || member === id || peers.includes(id))
}

/** A member passes only if it could be checked after each of the restarts. */
function passingAnswers(evidence: readonly QuorumTls[], ids: readonly number[]): Answer[] {
  const states = ids.length === 0 ? [[]] : ids.map((_, i) => ids.slice(0, i + 1))
  const gaps = states.map((restarted) => judgeHandshakes(evidence, restarted).unchecked)
  const { warnings } = judgeHandshakes(evidence, ids)
  return evidence.map(({ id }) => {
    const items = gaps.map((unchecked) => ({ subject: `server ${id}`, gap: unchecked.get(id) }))
    return answerFor(id, passIfExamined(items, warnings.get(id)))
  })
}

function failedVerdict(evidence: readonly QuorumTls[], faults: readonly HandshakeFault[]): TlsVerdict {
  const persistent = faults.find(({ repairedByRestart }) => !repairedByRestart)
  const { member, message } = persistent ?? faults[0]!
  const answersWith = (remedy: Remedy): readonly Answer[] => [answerFor(member, no('quorum-tls', message, remedy))]
  if (persistent !== undefined) {
    const remedy = persistent.remedy ?? `Correct the stores or settings of server ${member}`
    return { answers: answersWith(remedy), repairNeedsOutage: false }
  }

  const isRepairedByOneRestart = faultsOfRestart(evidence, { id: member, leads: true, serving: true }, []).length === 0
  if (isRepairedByOneRestart) {
    const remedy: Remedy = ({ live }) =>
      `Its files on disk are valid, so restart server ${member} first with "${live('roll restart')} --member ${member}"`
    return { answers: answersWith(remedy), repairNeedsOutage: false }
  }

  const remedy =
    'The files on disk are valid, so restarting all members repairs this, but clients wait until a quorum has been restarted'
  return { answers: answersWith(remedy), repairNeedsOutage: true }
}
