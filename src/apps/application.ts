/*
 * The interface of an application module, and helpers for reading an application's znodes.
 *
 * `inspect` loads the names and stats of a subtree once (`TreeSource.shape`). Each module recognizes its layouts among
 * the candidates of survey.ts, reads values through values.ts, and lists the znodes that it covers (coverage.ts). For
 * --history, a tracker derives who has which role, and events are the changes of these roles.
 *
 * Names from znodes enter printed commands only through quoting.ts. change/znodes/version-requirement.ts lists the
 * data versions that applications depend on.
 *
 * A ClickHouse tree can have a million parts and log entries, so a live walk does not request their stats. A counter
 * that seems to be behind is read again, because the walk reads it before the parts.
 */

import { secretIn } from '../formats/payload/secrets.ts'
import { type DataValue, dataValue } from '../support/data-value.ts'
import type { Count } from '../support/json-types.ts'
import { type Absent, isAbsent, type Skipped, type Znode } from '../znodes/source.ts'
import type { Format } from './format.ts'
import type { TreeNode } from './node.ts'
import type { Report } from './report.ts'
import type { Survey } from './survey.ts'
import { bytesOf, type Value, type ValueReader } from './values.ts'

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
  return isAbsent(znode) ? null : ageOf({ znode }, context).ageMs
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

/** Like `readParsed`. A missing or unreadable znode stays undefined or null. */
export async function readIfPresent<T>(
  context: Context,
  node: TreeNode | null | undefined,
  format: Format<T>,
): Promise<T | null | undefined> {
  return node && readParsed(context, node.path, format)
}
