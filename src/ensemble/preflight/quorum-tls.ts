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
  return restarts.length === 0 ? judgeRunningMembers(evidence) : judgeRestarts(evidence, restarts)
}

/** A state during a change, given by the ids of the members that have been restarted. */
type Stage = readonly number[]

const BEFORE_RESTARTS: Stage = []

function judgeRunningMembers(evidence: readonly QuorumTls[]): TlsVerdict {
  const { faults } = judgeHandshakes(evidence, BEFORE_RESTARTS)
  if (faults.length > 0) return failedVerdict(evidence, faults)
  return { answers: passingAnswers(evidence, [BEFORE_RESTARTS]), repairNeedsOutage: false }
}

function judgeRestarts(evidence: readonly QuorumTls[], restarts: readonly Restart[]): TlsVerdict {
  const stages: Stage[] = []
  const blockingFaults: HandshakeFault[] = []
  const toleratedFaults: HandshakeFault[] = []
  for (const restart of restarts) {
    const done = stages.at(-1) ?? BEFORE_RESTARTS
    const faults = faultsOfRestart(evidence, restart, done)
    // Starting a member that is not serving cannot cause a loss of quorum.
    if (restart.serving) blockingFaults.push(...faults)
    else toleratedFaults.push(...faults)
    stages.push([...done, restart.id])
  }
  if (blockingFaults.length > 0) return failedVerdict(evidence, blockingFaults)

  const answers = passingAnswers(evidence, stages)
  const [fault] = toleratedFaults
  if (fault !== undefined) {
    answers.push(answerFor(fault.member, { ...no('quorum-tls', fault.message, ''), tolerated: true }))
  }
  return { answers, repairNeedsOutage: false }
}

/** The faults of the connections that a restart opens, after the members in `done` have been restarted. */
function faultsOfRestart(
  evidence: readonly QuorumTls[],
  { id, leads }: Restart,
  done: Stage,
): readonly HandshakeFault[] {
  const { faults } = judgeHandshakes(evidence, [...done, id])
  return faults.filter(({ member, peers }) => leads || member === id || peers.includes(id))
}

/** A member passes only if it could be checked at every stage. The warnings are those of the last stage. */
function passingAnswers(evidence: readonly QuorumTls[], stages: readonly Stage[]): Answer[] {
  const gaps = stages.map((restarted) => judgeHandshakes(evidence, restarted).unchecked)
  const { warnings } = judgeHandshakes(evidence, stages.at(-1)!)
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
    const remedy: Remedy = `Its files on disk are valid, so restart server ${member} first with "zkops roll restart --member ${member}"`
    return { answers: answersWith(remedy), repairNeedsOutage: false }
  }

  const remedy =
    'The files on disk are valid, so restarting all members repairs this, but clients wait until a quorum has been restarted'
  return { answers: answersWith(remedy), repairNeedsOutage: true }
}
