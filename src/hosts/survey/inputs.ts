/*
 * Finds the inputs of a server's start that have changed since its process began. Pure.
 *
 * templates/exec/inputs.sh lists them as "STATUS KIND ROLE PATH", and then prints the times of each, and of each link.
 */

import { posix } from 'node:path'
import type { ServerProcess, Survey } from './model.ts'
import { SLACK_MS } from './next-start.ts'
import type { SectionReader } from './sections.ts'

export type InputKind =
  /** A path by which Java was called, or could have been. */
  | 'program'
  /** The files of that Java. */
  | 'java'
  /** The shared libraries and programs of the operating system. */
  | 'system'
  /** A jar, or its directory. */
  | 'library'
  /** The unit and the scripts that start the server. */
  | 'launcher'
  /** A file that a start reads only if it exists, such as java.env. */
  | 'optional'
  /** zoo.cfg, the dynamic file and myid. */
  | 'config'
  /** What a flag or a setting names. */
  | 'named'
  /** Where the server writes, so that a new content is no change. */
  | 'place'
  /** The database of the package manager. */
  | 'packages'
  /** The files that list hosts, users and groups. */
  | 'names'
  | 'account'

export interface ChangedInput {
  readonly kind: InputKind
  /** The file, a link on its path, or the directory that has lost it. */
  readonly path: string
  /**
   * A file that is `rewritten` has a new content, and one that is `retouched` a new owner, mode or name. `maybe-gone` is
   * an optional file that is missing from a changed directory.
   */
  readonly change: 'replaced' | 'rewritten' | 'retouched' | 'gone' | 'maybe-gone'
  readonly changedMs: number
}

export interface StartInputs {
  readonly changed: readonly ChangedInput[]
  /** The inputs that the user of `exec` may not examine. */
  readonly hidden: readonly string[]
}

interface Times {
  readonly changedMs: number
  readonly modifiedMs: number
  /** 0 if the file system does not record it. */
  readonly createdMs: number
  readonly mode: number
}

interface Entry {
  /** `other` is a Java program that is not the running one. An `unrunnable` file may be no program at all. */
  readonly status: 'present' | 'other' | 'unrunnable' | 'missing' | 'denied'
  readonly kind: InputKind
  readonly isAbove: boolean
  readonly path: string
}

interface Seen {
  readonly times: ReadonlyMap<string, Times>
  readonly links: ReadonlyMap<string, Times>
  readonly isNew: (timeMs: number) => boolean
}

type Change = Pick<ChangedInput, 'change' | 'changedMs'>

const DIRECTORY = 0o040000
const OTHERS_SEARCH = 0o001

export function inputsOf(
  reader: SectionReader,
  process: ServerProcess,
  files: Survey['files'],
): StartInputs | undefined {
  const startedAtMs = process.javaStartedAtMs ?? process.startedAtMs
  const entries = withOneProgram(reader.lines('inputs').map(entryOf))
  if (entries.length === 0 || startedAtMs === undefined) return undefined
  const seen: Seen = {
    times: timesByPath(reader.lines('input-times')),
    links: timesByPath(reader.lines('link-times')),
    isNew: (timeMs) => timeMs > startedAtMs + SLACK_MS,
  }
  const changed = entries.flatMap((entry): ChangedInput[] => {
    const change = changeOf(entry, seen)
    const isServersOwn = entry.kind === 'config' && change !== undefined && isRewrittenByServer(entry, change, files)
    return change === undefined || isServersOwn
      ? []
      : [{ ...change, kind: entry.kind, path: posix.normalize(entry.path) }]
  })
  return {
    changed: [...changed, ...changedAccount(reader.detail('account'), process)],
    hidden: entries.filter(({ status }) => status === 'denied').map(({ path }) => posix.normalize(path)),
  }
}

function entryOf(line: string): Entry {
  const [, status, kind, role, path] = /^(\w+) (\w+) (\w+) (\/.*)/.exec(line) ?? []
  return { status, kind, isAbove: role === 'above', path: path ?? '/' } as Entry
}

/** Of the places in PATH, only the first that has Java counts. If none has, Java is gone from the last. */
function withOneProgram(entries: readonly Entry[]): readonly Entry[] {
  const programs = entries.filter(({ kind, isAbove }) => kind === 'program' && !isAbove)
  const program = programs.find(({ status }) => status !== 'missing') ?? programs.at(-1)
  const leadsToProgram = ({ path }: Entry): boolean => `${program?.path}/`.startsWith(`${path}/`)
  return entries.filter((entry) => entry.kind !== 'program' || leadsToProgram(entry))
}

function timesByPath(lines: readonly string[]): ReadonlyMap<string, Times> {
  const matches = lines.map((line) => /^(\d+) (\d+) (\S+) (\w+) (.*)/.exec(line)).filter((match) => match !== null)
  return new Map(
    matches.map(([, changed, modified, created, mode, path]) => [
      path!,
      {
        changedMs: 1000 * Number(changed),
        modifiedMs: 1000 * Number(modified),
        createdMs: 1000 * Number(created) || 0,
        mode: Number.parseInt(mode!, 16),
      },
    ]),
  )
}

function changeOf(entry: Entry, seen: Seen): Change | undefined {
  const { status, isAbove, path } = entry
  const link = seen.links.get(path)
  if (link !== undefined && seen.isNew(link.changedMs)) return { change: 'replaced', changedMs: link.changedMs }
  if (status === 'missing') return isAbove ? undefined : lossOf(entry, seen)
  const times = seen.times.get(path)
  if (times === undefined) return undefined
  if (status === 'other') return { change: 'replaced', changedMs: times.changedMs }
  // A mount with noexec changes no time.
  if (status === 'unrunnable' && (times.mode & OTHERS_SEARCH) !== 0) return { change: 'retouched', changedMs: 0 }
  return seen.isNew(times.changedMs) ? changeOfNewer(entry, times, seen) : undefined
}

function changeOfNewer({ kind, isAbove }: Entry, times: Times, seen: Seen): Change | undefined {
  const { changedMs, modifiedMs, createdMs, mode } = times
  // Files come and go in these directories. Only a new owner or mode changes them without a new modification time.
  const isDirectory = (mode & DIRECTORY) !== 0
  const isPlace = isAbove || kind === 'place' || (kind === 'named' && isDirectory)
  const isOpenToAll = isAbove && (mode & OTHERS_SEARCH) !== 0
  if (isPlace && (changedMs === modifiedMs || isOpenToAll)) return undefined
  const isSameFile = !isDirectory && createdMs > 0 && !seen.isNew(createdMs)
  if (!isSameFile) return { change: 'replaced', changedMs }
  return { change: seen.isNew(modifiedMs) ? 'rewritten' : 'retouched', changedMs }
}

/** A path may never have existed, so it is gone only if the nearest directory above it has changed. */
function lossOf({ kind, path }: Entry, { times, links, isNew }: Seen): Change | undefined {
  if (kind === 'program' || links.has(path)) return { change: 'gone', changedMs: 0 }
  let above = posix.dirname(path)
  while (kind !== 'optional' && above !== '/' && !times.has(above)) above = posix.dirname(above)
  const changedMs = times.get(above)?.changedMs ?? 0
  if (!isNew(changedMs)) return undefined
  return { change: kind === 'optional' ? 'maybe-gone' : 'gone', changedMs: 0 }
}

/** With each new membership, a server writes a dynamic file and then zoo.cfg. */
function isRewrittenByServer({ path }: Entry, { change, changedMs }: Change, files: Survey['files']): boolean {
  const { config, dynamic } = files
  if (change === 'gone' || dynamic?.modifiedMs === undefined || config?.modifiedMs === undefined) return false
  const areWrittenTogether = Math.abs(config.modifiedMs - dynamic.modifiedMs) <= SLACK_MS
  const isFromThatTime = changedMs <= dynamic.modifiedMs + SLACK_MS
  return [config.path, dynamic.path].includes(path) && areWrittenTogether && isFromThatTime
}

/** `account` is "UID NAME" for the user of the server's unit. The uid is empty if that user is gone. */
function changedAccount(account: string, process: ServerProcess): readonly ChangedInput[] {
  const [, uid, name] = /^(\d*) (.+)/.exec(account) ?? []
  if (name === undefined || uid === '0' || uid === String(process.uid)) return []
  return [{ kind: 'account', path: `the user ${name}`, change: uid === '' ? 'gone' : 'replaced', changedMs: 0 }]
}
