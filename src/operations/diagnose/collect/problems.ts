/* What could not be collected from a member. A bundle stores the cause of each problem beside its message. */
import type { CollectedMember } from './result.ts'

export type ProblemKind =
  | 'other-host'
  | 'no-exec'
  | 'no-answer'
  | 'forbidden'
  | 'quoting'
  | 'wrong-config'
  | 'denied'
  | 'no-log'
  | 'no-record'
  | 'log-disk-full'
  | 'log-owner'
  | 'log-shared'
  | 'log-limit'
  | 'log-cut-off'
  | 'other'

interface ProblemCause {
  readonly kind: ProblemKind
  /** The member's `exec` did not lead to its server. */
  readonly execFailed?: boolean | undefined
}

export interface CollectionProblem extends ProblemCause {
  readonly message: string
}

export interface StoredMember extends CollectedMember {
  /** One entry for each of `problems`. Absent in bundles of earlier releases. */
  readonly problemCauses?: readonly ProblemCause[]
  /** How to correct the settings of a container of Compose that is down. */
  readonly composeRemedy?: string | undefined
}

export function storedProblems(
  problems: readonly CollectionProblem[],
): Pick<StoredMember, 'problems' | 'problemCauses'> {
  return {
    problems: problems.map(({ message }) => message),
    problemCauses: problems.map(({ kind, execFailed }) => ({ kind, execFailed })),
  }
}

export function problemsOf({ problems, problemCauses }: StoredMember): readonly CollectionProblem[] {
  return problems.map((message, i) => ({ ...(problemCauses?.[i] ?? releasedCause(message)), message }))
}

/** The messages in bundles that store no causes. These patterns must not follow later changes of the wording. */
const RELEASED_WORDING: readonly (readonly [RegExp, ProblemKind])[] = [
  [/^it is on another host$/, 'other-host'],
  [/^no log was found/, 'no-log'],
  [/^no configuration|does not exist$|^exec and config/, 'wrong-config'],
  [/^cannot read .*denied$/, 'denied'],
  [/cannot write its log$/, 'log-disk-full'],
  [/cannot write to it$/, 'log-owner'],
  [/^the inventory has no exec/, 'no-exec'],
  [/Forbidden/, 'forbidden'],
  [/quoting/, 'quoting'],
  [/^the logs were not.*(did not finish|output exceeds)|40 files/, 'log-limit'],
  [/^the logs were not/, 'log-cut-off'],
  [/timed out|did not (?:finish|answer|respond)|No route to host|unreachable|Host is down/i, 'no-answer'],
]

function releasedCause(message: string): ProblemCause {
  const kind = RELEASED_WORDING.find(([pattern]) => pattern.test(message))?.[1] ?? 'other'
  return { kind, execFailed: message.startsWith('exec') }
}
