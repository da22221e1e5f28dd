/* Classifies a record using the tables of routine messages, client faults and advice, once per record shape. */

import type { Advice } from './advice/advice.ts'
import { adviceFor } from './advice/index.ts'
import { detachedCopy, type Match, recordLines } from './evidence.ts'
import { messageOf } from './message.ts'
import { causeExcerpt, deepestCause, isClientText, isServerText, type Level, levelOf, signatureOf } from './record.ts'
import { shapeOf } from './record-shape.ts'
import { type ClientFault, clientFaultOf } from './rules/client.ts'
import { type Routine, routineOf } from './rules/routine.ts'

export interface Verdict {
  readonly writer: 'server' | 'client' | undefined
  /** A record with an exception is an error at any level. */
  readonly level: Level | undefined
  /** An INFO record counts only if it has a stack trace. Records below INFO never count. */
  readonly isNotable: boolean
  readonly routine: Routine | undefined
  readonly clientFault: ClientFault | undefined
  readonly advice: Advice | undefined
  /** Equal for records with the same deepest cause or, if they have none, the same message. */
  readonly signature: string
}

const MAX_SHAPES = 4096
const UNLEVELLED_ERROR = /^\s*Error\b/
const verdicts = new Map<number, Verdict>()

export function verdictOf(match: Match): Verdict {
  const lines = recordLines(match)
  const shape = shapeOf(lines, match.precedence)
  let verdict = verdicts.get(shape)
  if (verdict === undefined) {
    if (verdicts.size === MAX_SHAPES) verdicts.clear()
    verdict = classify(lines, match)
    verdicts.set(shape, verdict)
  }
  return verdict
}

function classify(lines: readonly string[], { rule }: Match): Verdict {
  const header = lines[0]!
  const text = lines.join('\n')
  const causeIndex = deepestCause(lines)
  const routine = routineOf(header, causeExcerpt(lines, causeIndex))
  const isServer = isServerText(text)
  const mayBeClient = !isServer && routine?.writer !== 'server'
  const isClient = mayBeClient && (rule.kind === 'client' || isClientText(text))
  let writer = routine?.writer
  if (isServer) writer = 'server'
  else if (isClient) writer = 'client'

  const level = levelOf(header)
  const isError = causeIndex !== -1 || (level === undefined && UNLEVELLED_ERROR.test(header))
  const isCauseBelowHeader = causeIndex > 0
  const message = isCauseBelowHeader ? lines[causeIndex]!.replace(/^\s*(?:Caused by: )?/, '') : messageOf(header)
  return {
    writer,
    level: isError ? 'error' : level,
    isNotable: level !== 'debug' && (level !== 'info' || lines.length > 1),
    routine,
    clientFault: isClient ? clientFaultOf(text) : undefined,
    advice: adviceFor(rule.code, text),
    signature: detachedCopy(signatureOf(message)),
  }
}
