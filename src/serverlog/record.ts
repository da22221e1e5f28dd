/* Rule-independent properties of a record: its level, its deepest cause, and the program that wrote it. */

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

/** Undefined for a line without a level, such as standard error. */
export function levelOf(text: string): Level | undefined {
  const at = text.search(LEVEL)
  return at === -1 || at > 300 ? undefined : (LEVELS[text[at]!] ?? 'error')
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
  return firstFrame > 0 ? firstFrame - 1 : firstFrame === -1 && EXCEPTION.test(lines[0]!) ? 0 : -1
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
  return message.slice(0, 300).replace(/\/[^\s,;)]*|[A-Za-z]*\d\w*/g, '#')
}

/** Reading bytes from a buffer is several times faster than reading characters from a sliced string. */
const scratch = Buffer.alloc(2048)
/** The length of the timestamp at the start of most records. */
const STAMP_LENGTH = 23

/**
 * A hash that is equal for records that differ only in their numbers and ids. Numbers are classified only as short,
 * medium or long, because the message tables make no finer distinction.
 */
export function shapeOf(lines: readonly string[], seed: number): number {
  let hash = seed
  for (const text of lines) {
    // The line lengths of the frames are enough to identify a stack trace.
    if (text.startsWith('\tat ')) hash = mix(mix(hash, text.length), text.charCodeAt(text.length >> 1))
    else hash = mixWords(hash, text.charCodeAt(19) === 0x2c ? STAMP_LENGTH : 0, scratch.write(text, 'latin1'))
  }
  return (hash ^ (hash >>> 15)) & 0x3fffffff
}

function mix(hash: number, value: number): number {
  return Math.imul(hash ^ value, 0x01000193)
}

function mixWords(seed: number, from: number, to: number): number {
  let hash = seed
  for (let i = from; i < to; i++) {
    let word = 0
    let digits = 0
    let code = scratch[i]!
    while (code >= 0x41 || (code >= 0x30 && code <= 0x39)) {
      if (code < 0x41) digits++
      word = ((word << 5) - word + code) | 0
      code = ++i < to ? scratch[i]! : 10
    }
    hash = mix(hash + code, digits === 0 ? word : digits <= 2 ? 1 : digits < 9 ? 2 : 3)
  }
  return hash
}
