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

/** Without `restarts`, the handshakes between the running members are judged. */
export function judgeQuorumTls(evidence: readonly QuorumTls[], restarts: readonly Restart[]): TlsVerdict {
  const answerFor = (server: number | null, outcome: Outcome): Answer => ({
    ...outcome,
    question: 'quorum-tls',
    server,
  })
  const faultsOfStep = ({ id, leads }: Restart, done: readonly number[]): readonly HandshakeFault[] =>
    judgeHandshakes(evidence, [...done, id]).faults.filter(
      ({ member, peers }) => leads || member === id || peers.includes(id),
    )
  const ids = restarts.map(({ id }) => id)
  const steps = restarts.map((step, i) => ({ ...step, faults: faultsOfStep(step, ids.slice(0, i)) }))
  const faults =
    steps.length === 0
      ? judgeHandshakes(evidence, []).faults
      : steps.flatMap((step) => (step.serving ? step.faults : []))
  if (faults.length === 0) {
    const states = ids.length === 0 ? [[]] : ids.map((_, i) => ids.slice(0, i + 1))
    const gaps = states.map((restarted) => judgeHandshakes(evidence, restarted).unchecked)
    const { warnings } = judgeHandshakes(evidence, ids)
    const answers = evidence.map(({ id }) =>
      answerFor(
        id,
        passIfExamined(
          gaps.map((unchecked) => ({ subject: `server ${id}`, gap: unchecked.get(id) })),
          warnings.get(id),
        ),
      ),
    )
    // Starting a member that is not serving cannot cause a loss of quorum.
    const [risk] = steps.flatMap((step) => step.faults)
    if (risk !== undefined) {
      answers.push(answerFor(risk.member, { ...no('quorum-tls', risk.message, ''), tolerated: true }))
    }
    return { answers, repairNeedsOutage: false }
  }
  const persistent = faults.find(({ repairedByRestart }) => !repairedByRestart)
  const { member, message } = persistent ?? faults[0]!
  const isRepairedByOneRestart = faultsOfStep({ id: member, leads: true, serving: true }, []).length === 0
  const remedy: Remedy =
    persistent !== undefined
      ? (persistent.remedy ?? `Correct the stores or settings of server ${member}`)
      : isRepairedByOneRestart
        ? ({ live }) =>
            `Its files on disk are valid, so restart server ${member} first with "${live('roll restart')} --member ${member}"`
        : 'The files on disk are valid, so restarting all members repairs this, but clients wait until a quorum has been restarted'
  const answers = [answerFor(member, no('quorum-tls', message, remedy))]
  return { answers, repairNeedsOutage: persistent === undefined && !isRepairedByOneRestart }
}
