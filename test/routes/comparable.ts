/* Reduces the output of a command to what must not depend on its route. */
import type { CliResult } from '../helpers/cli/run.ts'
import { PARTIAL_EXCEPTIONS } from './commands.ts'

const TARGET_FLAGS = / --(sudo|(connect|ensemble|inventory) [^\s"]+)/g
/** The id of a plan covers local paths and zxids. */
const PLAN_ID = /sha256:[\da-f]+/g
/** The cause is in the words of the relay or of the local socket. */
const CONNECT_FAILURE = /(cannot connect to [\w.]+:\d+)[^;]*/g
const TIME = /\d{4}-\d\d-\d\d[T ]\d\d[:-]\d\d([:-]\d\d([.-]\d+)?)?Z?/g
/** Numbers that name a server, or the count of a quorum, do not change with time. */
const MEASUREMENT = /(?<!server[ .-]|zk|member |[\d.])(0x[\da-f]+|\d+(\.\d+)?)(?! of \d voters| voters)/g
const ID_FIELD = /^(id|myid|member|leader)$/

/** If the servers run, their counters and zxids move between two commands, so only the ids among the numbers count. */
export function comparable(name: string, { exitCode, stdout }: CliResult, isFrozen: boolean): unknown {
  const exceptions = PARTIAL_EXCEPTIONS.filter(({ commands }) => commands.test(name))
  const isCompared = (item: Readonly<Record<string, unknown>> | null): boolean =>
    !exceptions.some(({ items }) => items !== undefined && item?.[items[0]] === items[1])
  const reduceText = (text: string): string => {
    const timeless = text
      .replace(TARGET_FLAGS, '')
      .replace(PLAN_ID, 'ID')
      .replace(CONNECT_FAILURE, '$1')
      .replace(/exported-\d+/g, 'exported')
      .replace(TIME, 'TIME')
      .replace(/\/home\/admin\/\w+/g, '.')
    return isFrozen ? timeless : timeless.replace(MEASUREMENT, 'N')
  }
  const reduce = (key: string, value: unknown): unknown => {
    if (exceptions.some(({ fields }) => fields?.includes(key))) return undefined
    if (Array.isArray(value)) return value.filter(isCompared)
    if (typeof value === 'string') return reduceText(value)
    const isMeasured = typeof value === 'number' && (isFrozen ? key.endsWith('Ms') : !ID_FIELD.test(key))
    return isMeasured ? 'N' : value
  }
  const parts = stdout.startsWith('{\n') ? [stdout] : stdout.split('\n')
  return { exitCode, result: parts.map((part) => (part.startsWith('{') ? JSON.parse(part, reduce) : reduceText(part))) }
}
