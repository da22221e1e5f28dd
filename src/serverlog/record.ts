/* Rule-independent properties of a record: its level, its deepest cause, and the program that wrote it. */

import { CAPITAL_A, COMMA, LINE_FEED, NINE, ZERO } from './ascii.ts'
import { SEPARATOR_AT, STAMP_LENGTH } from './timestamps.ts'

export type Level = 'debug' | 'info' | 'warning' | 'error'

const LEVEL = /(?<![A-Za-z\d])(?:INFO|WARN(?:ING)?|ERROR|DEBUG|TRACE|FATAL|SEVERE)\b/
const LEVELS: Readonly<Record<string, Level>> = { I: 'info', W: 'warning', D: 'debug', T: 'debug' }
const FRAME = /^(?:\s|#011|\\t)*(?:at \S+\(|\.\.\. \d)/
const EXCEPTION = /\b(?:[a-z]\w*\.){2}(?:[\w$.]{0,120})(?:Exception|Error)(?![\w.$])|^\s*\w+(?:Exception|Error): /
const CAUSED_BY = /^\s*Caused by: /
const SERVER_CODE =
  /\[myid[:=]\d+\]|(?:zookeeper\.server|o\.a\.z\.s)\.|\b(?:QuorumPeer|QuorumCnxManager|LearnerHandler|ZooKeeperServer|(?:NIO|Netty)ServerCnxn|RequestProcessor)/
const CLIENT_CODE =
  /ClientCnxn|\b(?:Send|Event)Thread|Session 0x\w+ for ser?ver |ZooKeeperMain|StaticHostProvider|ZooKeeperSaslClient|RecoverableZooKeeper|ZooKeeperClient|[Cc]urator|[Zz]kClient|zkclient|kafka\.z(?:k|ookeeper)\.|KeeperException|KeeperErrorCode|Coordination::|kazoo\.|ZOO_(?:INFO|WARN|ERROR)@|Client environment:|(?:zookeeper|o\.a\.z)\.ZooKeeper\b/

/** Further into a line, the name of a level is part of the message. */
const MAX_LEVEL_POSITION = 300
const MAX_SIGNATURE_LENGTH = 300

/** Undefined for a line without a level, such as standard error. */
export function levelOf(text: string): Level | undefined {
  const at = text.search(LEVEL)
  return at === -1 || at > MAX_LEVEL_POSITION ? undefined : (LEVELS[text[at]!] ?? 'error')
}

export function isFrame(text: string): boolean {
  return FRAME.test(text)
}

/** The index of the line with the deepest cause, or -1 if the record has no exception. */
export function deepestCause(lines: readonly string[]): number {
  const last = lines.findLastIndex((text) => CAUSED_BY.test(text))
  if (last !== -1) return last
  const below = lines.findIndex((text, i) => i > 0 && !isFrame(text) && EXCEPTION.test(text))
  if (below !== -1) return below
  const firstFrame = lines.findIndex(isFrame)
  if (firstFrame > 0) return firstFrame - 1
  return firstFrame === -1 && EXCEPTION.test(lines[0]!) ? 0 : -1
}

/** Whether the text names a class, thread or id that only a server has. */
export function isServerText(text: string): boolean {
  return SERVER_CODE.test(text)
}

/** Whether the text names a class or thread of a ZooKeeper client library. Check `isServerText` first. */
export function isClientText(text: string): boolean {
  return CLIENT_CODE.test(text)
}

/** A message without the numbers, ids and paths that differ between its occurrences. */
export function signatureOf(message: string): string {
  return message.slice(0, MAX_SIGNATURE_LENGTH).replace(/\/[^\s,;)]*|[A-Za-z]*\d\w*/g, '#')
}

/** Reading bytes from a buffer is several times faster than reading characters from a sliced string. */
const scratch = Buffer.alloc(2048)
const FNV_PRIME = 0x01000193
/** V8 stores an integer of this size without allocating. */
const SMALL_INTEGER_MASK = 0x3fffffff
const MAX_SHORT_DIGITS = 2
const MAX_MEDIUM_DIGITS = 8

/**
 * A hash that is equal for records that differ only in their numbers and ids. Numbers are classified only as short,
 * medium or long, because the message tables make no finer distinction.
 */
export function shapeOf(lines: readonly string[], seed: number): number {
  let hash = seed
  for (const text of lines) {
    // The line lengths of the frames are enough to identify a stack trace.
    if (text.startsWith('\tat ')) {
      hash = mix(mix(hash, text.length), text.charCodeAt(text.length >> 1))
    } else {
      hash = mixWords(hash, text.charCodeAt(SEPARATOR_AT) === COMMA ? STAMP_LENGTH : 0, scratch.write(text, 'latin1'))
    }
  }
  return (hash ^ (hash >>> 15)) & SMALL_INTEGER_MASK
}

function mix(hash: number, value: number): number {
  return Math.imul(hash ^ value, FNV_PRIME)
}

function mixWords(seed: number, from: number, to: number): number {
  let hash = seed
  for (let i = from; i < to; i++) {
    let word = 0
    let digits = 0
    let code = scratch[i]!
    while (code >= CAPITAL_A || (code >= ZERO && code <= NINE)) {
      if (code < CAPITAL_A) digits++
      word = ((word << 5) - word + code) | 0
      i++
      code = i < to ? scratch[i]! : LINE_FEED
    }
    hash = mix(hash + code, digits === 0 ? word : lengthClass(digits))
  }
  return hash
}

function lengthClass(digits: number): number {
  if (digits <= MAX_SHORT_DIGITS) return 1
  return digits <= MAX_MEDIUM_DIGITS ? 2 : 3
}
