/* The interface of an application module, and helpers for reading an application's znodes. */

import { secretIn } from '../formats/payload/secrets.ts'
import { textOf } from '../formats/txnlog/filter.ts'
import { type DataValue, dataValue } from '../support/data-value.ts'
import { attempt } from '../support/errors.ts'
import { isRecord } from '../support/is-record.ts'
import type { Count } from '../support/json-types.ts'
import type { Absent, Skipped, TreeSource, Znode } from '../znodes/source.ts'
import type { TreeNode } from './node.ts'
import type { Report } from './report.ts'
import type { Survey } from './survey.ts'

export type Value = Uint8Array | null | Absent

export interface ValueReader {
  /** Visits the values in any order, without keeping them. */
  each(paths: readonly string[], visit: (value: Value, index: number) => void): Promise<void>
  all(paths: readonly string[]): Promise<readonly Value[]>
  one(path: string): Promise<Value>
}

interface Request {
  readonly paths: readonly string[]
  readonly visit: (value: Value, index: number) => void
}

/**
 * Batches all value reads that the applications request in one turn of the event loop. Offline, a batch is one pass
 * over each file. On a live server, its requests are pipelined.
 */
export function valueReader(source: TreeSource): ValueReader {
  let pending: { readonly requests: Request[]; readonly done: Promise<void> } | undefined
  const each: ValueReader['each'] = async (paths, visit) => {
    if (paths.length === 0) return
    if (pending === undefined) {
      const requests: Request[] = []
      const done = new Promise((resolve) => setImmediate(resolve)).then(() => {
        pending = undefined
        return readBatch(source, requests)
      })
      pending = { requests, done }
    }
    pending.requests.push({ paths, visit })
    await pending.done
  }

  const all: ValueReader['all'] = async (paths) => {
    const values = new Array<Value>(paths.length)
    await each(paths, (value, index) => {
      values[index] = value
    })
    return values
  }
  return { each, all, one: async (path) => (await all([path]))[0] as Value }
}

async function readBatch(source: TreeSource, requests: readonly Request[]): Promise<void> {
  const paths = requests.flatMap((request) => request.paths)
  const requestOf = new Uint32Array(paths.length)
  const starts: number[] = []
  let end = 0
  for (const [i, request] of requests.entries()) {
    starts.push(end)
    requestOf.fill(i, end, end + request.paths.length)
    end += request.paths.length
  }
  for await (const { index, bytes } of source.values(paths)) {
    const i = requestOf[index]!
    requests[i]!.visit(bytes, index - starts[i]!)
  }
}

export function bytesOf(value: Value | undefined): Uint8Array | null {
  return value instanceof Uint8Array ? value : null
}

/** An application that was recognized by the layout of its znodes. */
export interface Application {
  /** Usually the name of its subcommand. Some kinds have no subcommand, and `bookkeeper` is shown by `pulsar`. */
  readonly kind: string
  readonly path: string
  /** The product or recipe. */
  readonly type: string
  /** Whether a session of the application owns one of its znodes. */
  readonly running: boolean
  /** The subtrees that belong to it. An application can share `path` with others, for example at `/`. */
  readonly subtrees: readonly TreeNode[]
  /** The znodes whose content is not checked, relative to `path`. */
  uncovered?(): readonly string[]
}

export interface Inspectable<Entry> extends Application {
  /** Reads the details and reports the problems. */
  read(context: Context): Promise<Entry>
}

/** The identity of an application that owns `root` and everything below it. */
export function wholeSubtree(kind: string, type: string, root: TreeNode): Omit<Application, 'running'> {
  return { kind, path: root.path, type, subtrees: [root] }
}

export interface Module<Entry> {
  find(survey: Survey, report: Report): Promise<readonly Inspectable<Entry>[]> | readonly Inspectable<Entry>[]
  /** One line for the overview. */
  summarize(entry: Entry): string
  /**
   * Set if the application has locks, elections or queues of its own, which are then not listed separately. Nothing
   * else reports their problems, so the overview checks such an application at any size.
   */
  readonly ownsRecipes?: true
  /** The znodes that the live subcommand can skip. Undefined selects the default: queue items and Kafka partitions. */
  skips?(path: string, siblings: readonly string[]): Skipped | undefined
}

/** Session information that is not in the tree. */
export interface Sessions {
  /** The client's address and port. */
  client(session: bigint): string | null
  timeoutMs(session: bigint): number | null
  /** True only if every member listed its connections and none has the session. */
  isDisconnected(session: bigint): boolean
  /** The sessions with a data watch on the znode; null if the watches are unknown. */
  watchers(path: string): ReadonlySet<bigint> | null
}

export const NO_SESSIONS: Sessions = {
  client: () => null,
  timeoutMs: () => null,
  isDisconnected: () => false,
  watchers: () => null,
}

export interface Context {
  readonly values: ValueReader
  readonly report: Report
  readonly sessions: Sessions
  /** The reference time for computing ages. */
  readonly nowMs: number | null
  /** Prefixes the chroot, because secrets are recognized by their full path. */
  serverPath(path: string): string
  /** On a live server this sends a new request, so the result can be newer than the survey. */
  stat(path: string): Promise<Znode | Absent>
}

export interface Age {
  /** @description When the znode was created. */
  readonly since: Date | null
  /** @description Counted from the time of the result. */
  readonly ageMs: Count | null
}

export function ageOf(node: Pick<TreeNode, 'znode'> | undefined, { nowMs }: Context): Age {
  const since = dateOf(node?.znode?.stat.ctime)
  return { since, ageMs: since === null || nowMs === null ? null : Math.max(0, nowMs - since.getTime()) }
}

/** The age of a znode in milliseconds, even if the survey skipped its stat. Null if it is deleted or unreadable. */
export async function ageAt(path: string, context: Context): Promise<number | null> {
  const znode = await context.stat(path)
  return typeof znode === 'string' ? null : ageOf({ znode }, context).ageMs
}

/** Returns null for 0 and for a time outside the range of Date. */
export function dateOf(timeMs: bigint | number | null | undefined): Date | null {
  const date = new Date(Number(timeMs ?? 0))
  return date.getTime() > 0 ? date : null
}

/** Null for null data and for a known secret. */
export function redactedData(path: string, value: Value | undefined): DataValue | null {
  const bytes = bytesOf(value)
  return secretIn(Buffer.from(path), bytes) === undefined ? dataValue(bytes) : null
}

export type JsonObject = Readonly<Record<string, unknown>>

/** Null unless the bytes are a JSON object. */
export function jsonObject(bytes: Uint8Array): JsonObject | null {
  const value: unknown = attempt(() => JSON.parse(textOf(bytes)))
  return isRecord(value) ? value : null
}

export function integerOrNull(value: unknown): number | null {
  return Number.isSafeInteger(value) ? (value as number) : null
}

export function stringOrNull(value: unknown): string | null {
  return typeof value === 'string' ? value : null
}

/** A payload format. `parse` returns null for other bytes. */
export interface Format<T> {
  /** The name of the format, used in the message "expected NAME". */
  readonly name: string
  parse(bytes: Uint8Array): T | null
}

/** Returns undefined if the znode does not exist. Reports an unreadable or malformed value and returns null. */
export function parseValue<T>(report: Report, path: string, value: Value, format: Format<T>): T | null | undefined {
  if (value === 'missing') return undefined
  if (value === 'unreadable') {
    report.unreadable(path)
    return null
  }
  const parsed = value === null ? null : format.parse(value)
  if (parsed === null) report.unparsable(path, format.name, value?.length ?? 0)
  return parsed
}

/** Reads one znode and parses it as `parseValue` does. */
export async function readParsed<T>(context: Context, path: string, format: Format<T>): Promise<T | null | undefined> {
  return parseValue(context.report, path, await context.values.one(path), format)
}

export function textFormat<T>(name: string, parse: (text: string) => T | null): Format<T> {
  return { name, parse: (bytes) => parse(textOf(bytes)) }
}

export function jsonFormat<T>(name: string, read: (json: JsonObject) => T | null): Format<T> {
  return {
    name,
    parse(bytes) {
      const json = jsonObject(bytes)
      return json && read(json)
    },
  }
}
