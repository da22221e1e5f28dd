/* Rule-independent properties of a record: its level, its deepest cause, and the program that wrote it. */

export type Level = 'debug' | 'info' | 'warning' | 'error'

const LEVEL = /(?<![A-Za-z\d])(?:INFO|WARN(?:ING)?|ERROR|DEBUG|TRACE|FATAL|SEVERE)\b/
/** ERROR, FATAL and SEVERE are all errors, which is the default. */
const LEVEL_BY_INITIAL: Readonly<Record<string, Level>> = { I: 'info', W: 'warning', D: 'debug', T: 'debug' }
const FRAME = /^(?:\s|#011|\\t)*(?:at \S+\(|\.\.\. \d)/
const EXCEPTION = /\b(?:[a-z]\w*\.){2}(?:[\w$.]{0,120})(?:Exception|Error)(?![\w.$])|^\s*\w+(?:Exception|Error): /
const CAUSED_BY = /^\s*Caused by: /
const SERVER_CODE =
  /\[myid[:=]\d+\]|(?:zookeeper\.server|o\.a\.z\.s)\.|\b(?:QuorumPeer|QuorumCnxManager|LearnerHandler|ZooKeeperServer|(?:NIO|Netty)ServerCnxn|RequestProcessor)/
const CLIENT_CODE =
  /ClientCnxn|\b(?:Send|Event)Thread|Session 0x\w+ for ser?ver |ZooKeeperMain|StaticHostProvider|ZooKeeperSaslClient|RecoverableZooKeeper|ZooKeeperClient|[Cc]urator|[Zz]kClient|zkclient|kafka\.z(?:k|ookeeper)\.|KeeperException|KeeperErrorCode|Coordination::|kazoo\.|ZOO_(?:INFO|WARN|ERROR)@|Client environment:|(?:zookeeper|o\.a\.z)\.ZooKeeper\b/

/** Further into a line, the name of a level is part of the message. */
const MAX_LEVEL_POSITION = 300
const CAUSE_EXCERPT_LINES = 3
const MAX_SIGNATURE_LENGTH = 300

/** Undefined for a line without a level, such as standard error. */
export function levelOf(text: string): Level | undefined {
  const at = text.search(LEVEL)
  if (at === -1 || at > MAX_LEVEL_POSITION) return undefined
  return LEVEL_BY_INITIAL[text[at]!] ?? 'error'
}

export function isFrame(text: string): boolean {
  return FRAME.test(text)
}

/** The index of the line with the deepest cause, or -1 if the record has no exception. */
export function deepestCause(lines: readonly string[]): number {
  const lastCause = lines.findLastIndex((text) => CAUSED_BY.test(text))
  if (lastCause !== -1) return lastCause
  const exceptionBelowHeader = lines.findIndex((text, i) => i > 0 && !isFrame(text) && EXCEPTION.test(text))
  if (exceptionBelowHeader !== -1) return exceptionBelowHeader
  const firstFrame = lines.findIndex(isFrame)
  if (firstFrame > 0) return firstFrame - 1
  return firstFrame === -1 && EXCEPTION.test(lines[0]!) ? 0 : -1
}

/** The line at an index from `deepestCause`, with its first frames. Undefined if the record has no exception. */
export function causeExcerpt(lines: readonly string[], causeIndex: number): string | undefined {
  return causeIndex === -1 ? undefined : lines.slice(causeIndex, causeIndex + CAUSE_EXCERPT_LINES).join('\n')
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
