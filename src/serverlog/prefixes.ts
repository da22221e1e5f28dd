/*
 * Finds the record in a line whose prefix matches no known wrapper.
 *
 * The first line of a record and the frames of a stack trace are recognizable anywhere in a line, so what precedes them
 * is a prefix. Its pattern is stored, and used to strip the prefix from lines that are not recognizable on their own.
 */

export interface PrefixedLine {
  readonly prefix: string
  /** The pod, host or file named in the prefix. Empty if there is none. */
  readonly tag: string
  readonly text: string
}

/** The pattern of a prefix that an earlier line had. */
interface Shape {
  readonly pattern: RegExp
  /** Whether the prefix names a pod, host or file. In an unknown layout, it may instead be a thread name. */
  readonly namesOrigin: boolean
}

const MAX_SHAPES = 64
const MAX_PREFIX_LENGTH = 400
const TIME = String.raw`\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(?:[.,]\d+)?`
const LEVEL = String.raw`(?:TRACE|DEBUG|INFO|WARN|ERROR|FATAL)\b`
const KNOWN_LAYOUT_RECORD = new RegExp(String.raw`${TIME} (?:\[myid:[^\]]*\] )?- ${LEVEL}|\[${TIME}\] ${LEVEL}`)
const OTHER_RECORD = new RegExp(
  String.raw`\[?${TIME}(?:(?!${TIME}).){0,80}?\b${LEVEL}|\d\d:\d\d:\d\d[.,]\d{3} \[.{1,120}?\] ${LEVEL}`,
)
const FRAME = /(?:\s|#011|\\t)at [\w$.<>/@]+\([\w$]+\.(?:java|scala):\d+\)|(?:ZooKeeper )?JMX enabled by default/
const NOT_A_PREFIX = /Exception|Error|\bat |#011|\\t/
const GREP_LINE_NUMBER = /([:-])\d+\1$/
const WORD_OR_IP_ADDRESS = /\b[A-Za-z][\w.-]*\w|\b(?:\d{1,3}\.){3}\d{1,3}\b|\w[\w.-]*/g
const NAME_OR_IP_ADDRESS = /^(?:[A-Za-z]|[\d.]{7,15}$)/
const ID_OR_NUMBER = /^(?:[\da-f-]{8,}|\d+\.?\d*)$/
/** Words that vary from line to line and do not identify an origin. */
const VARIABLE_WORD =
  /^(?:Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec|Mon|Tue|Wed|Thu|Fri|Sat|Sun|[ap]m|std(?:out|err)|out|err|[FP]|info|warn(?:ing)?|error)$/i

export class Prefixes {
  /** While this is set, every line is examined, and prefixes are also detected from stack frames. */
  isSampling = false
  /** Whether a prefix starts like a record's timestamp, so that a leading timestamp is ambiguous. */
  startsWithTime = false
  private readonly shapes: Shape[] = []

  /**
   * Splits a line such as "zk-1.log:42:RECORD", and remembers a new prefix for later lines. Returns undefined if there
   * is no prefix. A record in a known layout decides where the prefix ends. Without one, a remembered prefix is tried,
   * then a record in another layout, and last a stack frame.
   */
  split(line: string): PrefixedLine | undefined {
    const recordStart = line.search(KNOWN_LAYOUT_RECORD)
    if (recordStart === 0) return undefined
    const knownPrefix = this.splitAtLongestShape(line)
    if (recordStart > 0) {
      if (knownPrefix?.prefix.length === recordStart) return knownPrefix
      return this.registerPrefix(line, recordStart, { namesOrigin: true })
    }
    if (knownPrefix !== undefined) return knownPrefix

    const otherRecordStart = line.search(OTHER_RECORD)
    if (otherRecordStart === 0) return undefined
    if (otherRecordStart > 0) {
      // Only the prefix of a server's record is trusted, and not if it starts like a thread name such as "[main]".
      const namesOrigin = line.includes('org.apache.zookeeper.server') && !line.startsWith('[')
      return this.registerPrefix(line, otherRecordStart, { namesOrigin })
    }
    return this.isSampling ? this.splitBeforeFrame(line) : undefined
  }

  private splitBeforeFrame(line: string): PrefixedLine | undefined {
    const frameStart = line.search(FRAME)
    if (frameStart === -1) return undefined
    const prefix = line.slice(0, frameStart).trimEnd()
    if (prefix === '' || NOT_A_PREFIX.test(prefix)) return undefined

    const separatorLength = /\s/.test(line[prefix.length]!) ? 1 : 0
    return this.registerPrefix(line, prefix.length + separatorLength, { namesOrigin: true })
  }

  private splitAtLongestShape(line: string): PrefixedLine | undefined {
    let prefix = ''
    let namesOrigin = false
    for (const shape of this.shapes) {
      const candidate = shape.pattern.exec(line)?.[0]
      if (candidate !== undefined && candidate.length > prefix.length) {
        prefix = candidate
        namesOrigin = shape.namesOrigin
      }
    }
    return prefix === '' ? undefined : splitPrefix(line, prefix.length, namesOrigin)
  }

  private registerPrefix(
    line: string,
    length: number,
    { namesOrigin }: Pick<Shape, 'namesOrigin'>,
  ): PrefixedLine | undefined {
    if (length > MAX_PREFIX_LENGTH) return undefined
    const prefix = line.slice(0, length)
    const pattern = patternOf(prefix)
    if (this.shapes.length < MAX_SHAPES && !this.shapes.some((shape) => shape.pattern.source === pattern.source)) {
      this.shapes.push({ pattern, namesOrigin })
    }
    this.startsWithTime ||= /^\[?\d{4}-/.test(prefix)
    return splitPrefix(line, length, namesOrigin)
  }
}

function splitPrefix(line: string, length: number, namesOrigin: boolean): PrefixedLine {
  const prefix = line.slice(0, length)
  return { prefix, tag: namesOrigin ? tagOf(prefix) : '', text: line.slice(length) }
}

/**
 * Generalizes a prefix to a pattern that also matches it with other numbers, dates and spacing. For example, the
 * pattern of "Jan 2 zk1: " also matches "Feb 13 zk2: ".
 */
function patternOf(prefix: string): RegExp {
  if (prefix.trim() === '') return /^\s+/
  const body = prefix.trim().replace(/[A-Za-z\d]+|\s+|\S/g, (token) => {
    if (/\d/.test(token)) return String.raw`[A-Za-z]*\d[A-Za-z\d]*`
    if (VARIABLE_WORD.test(token)) return '[A-Za-z]+'
    if (/^\s/.test(token)) return String.raw`\s+`
    // Grep marks context lines with "-" instead of ":".
    if (token === ':' || token === '-') return '[:-]'
    // A word stands for itself, and punctuation is escaped.
    return token.replace(/[^A-Za-z]/, (sign) => `\\${sign}`)
  })
  const separator = /\s$/.test(prefix) ? String.raw`(?:\s+|$)` : ''
  return new RegExp(String.raw`^\s*${body}${separator}`)
}

/** The words of a prefix without its times, line numbers and record ids. */
function tagOf(prefix: string): string {
  const words = prefix.replace(GREP_LINE_NUMBER, '').match(WORD_OR_IP_ADDRESS)
  const isName = (word: string): boolean =>
    NAME_OR_IP_ADDRESS.test(word) && !ID_OR_NUMBER.test(word) && !VARIABLE_WORD.test(word)
  return (words ?? []).filter(isName).join(' ')
}
