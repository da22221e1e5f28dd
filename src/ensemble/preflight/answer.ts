/*
 * The results of the preflight checks. A `no` refuses the change, and an `unknown` lets it proceed.
 *
 * This directory is the pure part of the preflight. A `yes` comes from proof.ts or from `passIfExamined`, which takes all
 * that the question needs, and returns `unknown` if one of these was not examined. operations/preflight/preflight.ts
 * adds the probes and the data comparison. In operations/, roll/checks/preflight.ts and reconfig/checks/host-checks.ts
 * say which members a change depends on. Add a new check there, not to a command.
 */

import type { Problem } from '../../config/security/verdict.ts'
import { type Refusal, refusal } from '../../support/change.ts'
import type { CodeName } from '../../support/errors.ts'
import { reasonText } from '../../support/plan-phrases.ts'
import { nameList } from '../network/model.ts'
import { type Remedy, remedyText } from '../remedies.ts'
import type { UnsafeStop } from '../stop/verdict.ts'

/** The preflight checks, each worded as the statement that holds if the check passes. */
export const QUESTIONS = {
  config: 'the release accepts zoo.cfg',
  membership: 'zoo.cfg has the expected membership',
  access: 'the server can read its configuration',
  launcher: 'the next start has the same JVM flags',
  start: 'the server starts again',
  pod: 'the pod has its ConfigMaps, Secrets and claims',
  'data-directory': 'the data directory has its data',
  'data-files': 'the release accepts the data directory',
  replay: 'a start replays the whole transaction log',
  disk: 'the data disks are writable and have space',
  boot: 'the server starts at boot',
  memory: 'the heap fits into the memory',
  volume: 'the data is on no emptyDir or anonymous volume',
  'config-directory': 'the server can write a new dynamic file',
  'quorum-tls': 'quorum TLS handshakes succeed',
  'client-tls': 'the client TLS stores can be opened',
  logins: 'SASL logins can succeed',
  paths: 'the members reach each other',
  data: 'the members have the same data',
} as const

export type Question = keyof typeof QUESTIONS

/** Maps each fault to its refusal code. Passing the fault's name to --accept overrides it, except for `empty-data`. */
export const REFUSALS = {
  'config.rejected': 'config',
  'config.jvm-flag-invalid': 'config',
  'jvm-flags': 'jvm-flags',
  'untested-start': 'config',
  membership: 'membership',
  'empty-data': 'forgetful',
  'moved-data': 'forgetful',
  'data-rejected': 'data',
  disk: 'disk',
  'config-read-only': 'config-read-only',
  'quorum-tls': 'quorum-tls',
  'client-port': 'stores',
  login: 'config',
  'blocked-path': 'blocked-path',
  'data-differs': 'data-differs',
} as const satisfies Record<string, CodeName<'refused'>>

export type Fault = keyof typeof REFUSALS

export interface FaultOutcome {
  readonly answer: 'no'
  readonly fault: Fault
  readonly problem: string
  readonly remedy: string
  /** The same remedy, for a caller that completes its command with a target. */
  readonly liveRemedy?: Exclude<Remedy, string>
  /** The member would still start as a member of an ensemble. */
  readonly starts?: boolean
  /** The fault is that the running server must not be stopped. The remedy then ends with a command. */
  readonly stop?: UnsafeStop
  /** This change does not depend on the fault, or repairs it. */
  readonly tolerated?: boolean
  /** The inputs of its start that have changed. */
  readonly inputs?: readonly string[]
}

/** Why a member will start again: see proof.ts. */
export type Proof = 'unchanged' | 'tried' | 'modelled'

export type Outcome =
  | {
      readonly answer: 'yes'
      readonly examined: readonly string[]
      readonly warning?: string | undefined
      readonly proof?: Proof
    }
  /** `hasFailed` means that the check itself ended with an error. */
  | {
      readonly answer: 'unknown'
      readonly why: string
      readonly warning?: string | undefined
      readonly hasFailed?: true
      /** The changed inputs of its start for which nothing vouches. */
      readonly inputs?: readonly string[]
    }
  | FaultOutcome

/** `server` is null for an answer about the whole ensemble. */
export type Answer = Outcome & Pick<Problem, 'cause'> & { readonly question: Question; readonly server: number | null }

export type FailedAnswer = Extract<Answer, { answer: 'no' }>

/** A member, file or link that a check must examine. `gap` is the reason why it was not examined. */
export interface CheckItem {
  readonly subject: string
  readonly gap?: string | undefined
}

/** Creates an item for `subject`. `gap` is the reason to report if it was not examined, and is otherwise dropped. */
export const checkItem = (subject: string, isExamined: boolean, gap: string): CheckItem =>
  isExamined ? { subject } : { subject, gap }

/**
 * The outcome of a check that found no fault: `yes` if there are items and all were examined, and otherwise `unknown`.
 */
export function passIfExamined(items: readonly CheckItem[], warning?: string): Outcome {
  const why = items.length === 0 ? 'nothing was examined' : items.find(({ gap }) => gap !== undefined)?.gap
  if (why !== undefined) return { answer: 'unknown', why, warning }
  return { answer: 'yes', examined: items.map(({ subject }) => subject), warning }
}

export const unknown = (why: string): Outcome => ({ answer: 'unknown', why })

/** The outcome of a check that found a fault. */
export function no(fault: Fault, problem: string, remedy: Remedy): FaultOutcome {
  const outcome: FaultOutcome = { answer: 'no', fault, problem, remedy: remedyText(remedy) }
  return typeof remedy === 'string' ? outcome : { ...outcome, liveRemedy: remedy }
}

/** The refusal for the first fault that is neither tolerated nor accepted. A server that must not stop comes first. */
export function firstRefusal(answers: readonly Answer[], accept: readonly string[]): Refusal | null {
  const isAccepted = (fault: Fault): boolean => fault !== 'empty-data' && accept.includes(fault)
  const blockingFaults = answers
    .filter((outcome): outcome is FailedAnswer => outcome.answer === 'no')
    .filter(({ fault, tolerated }) => !tolerated && !isAccepted(fault))
  const firstFault = blockingFaults.find(({ stop }) => stop !== undefined) ?? blockingFaults[0]
  if (firstFault === undefined) return null

  const { fault, problem, remedy, server, stop } = firstFault
  // --accept is not suggested for `empty-data`, which it cannot override, or for a server that must not stop.
  const overrideHint = fault === 'empty-data' || stop ? '' : `. To proceed anyway, pass --accept ${fault}`
  return refusal(REFUSALS[fault], `${problem}. ${remedy}${overrideHint}`, server === null ? null : { server })
}

/** The faults and the warnings, each as a sentence about one server or the ensemble. */
export function warningsOf(answers: readonly Answer[]): readonly Warning[] {
  return answers.flatMap((answer) => {
    const message = warningText(answer)
    return message === undefined ? [] : [{ server: answer.server, cause: answer.cause, message }]
  })
}

type Warning = Pick<Answer, 'server' | 'cause'> & { readonly message: string }

function warningText(outcome: Outcome): string | undefined {
  if (outcome.answer !== 'no') return outcome.warning
  return outcome.fault === 'login' ? `${outcome.problem}. ${outcome.remedy}` : outcome.problem
}

const distinctServerIds = (answers: readonly Answer[]): readonly string[] => [
  ...new Set(answers.flatMap(({ server }) => (server === null ? [] : [String(server)]))),
]

/** Names what was examined if all answers pass, or returns undefined. All preflight success messages use this. */
export function examinedIfPassed(answers: readonly Answer[]): string | undefined {
  const passed = answers.filter((outcome) => outcome.answer === 'yes').filter(({ warning }) => warning === undefined)
  if (passed.length === 0 || passed.length < answers.length) return undefined
  const ids = distinctServerIds(passed)
  return ids.length > 0 ? nameList(ids) : passed.flatMap(({ examined }) => examined).join(', ')
}

/** The servers whose answer is unknown, with the reasons: `servers 1, 2 (reason); server 3 (reason)`. */
export function unknownText(answers: readonly Answer[]): string {
  const unknowns = answers.filter((outcome) => outcome.answer === 'unknown')
  return [...Map.groupBy(unknowns, ({ why }) => why)]
    .map(([why, group]) =>
      distinctServerIds(group).length === 0 ? why : `${nameList(distinctServerIds(group))} ${reasonText(why)}`,
    )
    .join('; ')
}
