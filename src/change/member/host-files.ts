/*
 * Reads what a copy of a member's files does not show, such as owners, links and mounts. The output of
 * templates/exec/entries.sh has these sections:
 *
 *   host UID SECONDS FINGERPRINT REAL_DATADIR
 *   entries DIRECTORY                  lines of "MODE UID GID SIZE DEVICE MODIFIED|NAME" follow
 *   link PATH, manifest BUNDLE, lease  the content follows
 *   separate DEVICE BLOCKS BLOCK_SIZE ROOT
 *   problem TEXT, denied DIRECTORY, locked PID
 */

import { constants } from 'node:fs'
import { basename, dirname, resolve } from 'node:path'
import { type Section, utf8 } from '../../net/remote/frame.ts'
import { packagedScript } from '../../net/remote/script.ts'
import { type BundleDirectory, type Content, LEFTOVER } from '../files/undo-bundle.ts'
import { type Attributes, type DataHost, runOnHost } from './host.ts'

export interface HostEntry extends Attributes, Pick<Content, 'kind' | 'bytes'> {
  readonly device: string
  readonly mtimeMs: number
}

/** A data directory whose version-2 is on another mount than its undo directory, so that files are copied between them. */
export interface SeparateStore {
  readonly root: string
  /** The device and the free space of the undo directory. */
  readonly device: string
  readonly freeBytes: number
}

export interface HostFiles {
  /** The user of `exec`. */
  readonly uid: number
  readonly nowMs: number
  /** Equal as long as no data file and no undo bundle has changed. */
  readonly fingerprint: string
  readonly realDataDir: string
  /** By path. Only a link to one of the listed directories is followed. */
  readonly entries: ReadonlyMap<string, HostEntry>
  readonly links: ReadonlyMap<string, string>
  /** The content of bundle.json, by the directory of its bundle. */
  readonly manifests: ReadonlyMap<string, string>
  readonly lease: string | undefined
  /** The pid of a zkops process on the member that is changing the directory. */
  readonly lockedBy: string | undefined
  /** The directories that the user of `exec` cannot write. */
  readonly denied: readonly string[]
  readonly separate: readonly SeparateStore[]
  readonly problem: string | undefined
}

/** A line of an `entries` section, such as `81a4 1000 1000 512 2049 2024-05-01 10:00:00.123 +0000|log.1`. */
const ENTRY = /^([0-9a-f]+) (\d+) (\d+) (\d+) (\d+) (\S+) ([\d:]+)(\.\d+)?[^|]*\|(.*)$/gm

export async function inspectHost(host: DataHost, signal: AbortSignal): Promise<HostFiles> {
  return parseHostFiles(await runOnHost(host, { lines: ['set +e', packagedScript('entries')] }, signal))
}

export function parseHostFiles(sections: readonly Section[]): HostFiles {
  const sectionsOf = (kind: string): readonly Section[] => sections.filter((section) => section.kind === kind)
  const bodiesByDetail = (kind: string): Map<string, string> =>
    new Map(sectionsOf(kind).map(({ detail, body }) => [detail, utf8(body).replace(/\n$/, '')]))
  const [uid, seconds, fingerprint = '', ...path] = sectionsOf('host')[0]?.detail.split(' ') ?? []
  return {
    uid: Number(uid),
    nowMs: 1000 * Number(seconds),
    fingerprint,
    realDataDir: path.join(' '),
    entries: new Map(sectionsOf('entries').flatMap(parseEntries)),
    links: bodiesByDetail('link'),
    manifests: bodiesByDetail('manifest'),
    // The header of the lease section has no detail, so its key is empty.
    lease: bodiesByDetail('lease').get(''),
    lockedBy: sectionsOf('locked')[0]?.detail,
    denied: sectionsOf('denied').map(({ detail }) => detail),
    separate: sectionsOf('separate').flatMap(parseSeparateStore),
    problem: sectionsOf('problem')[0]?.detail,
  }
}

function parseSeparateStore({ detail }: Section): readonly SeparateStore[] {
  const [, device, blocks, blockBytes, root] = /^(\d+) (\d+) (\d+) (.*)/.exec(detail) ?? []
  return root === undefined ? [] : [{ root, device: device!, freeBytes: Number(blocks) * Number(blockBytes) }]
}

function kindFromMode(mode: number): HostEntry['kind'] {
  const type = mode & constants.S_IFMT
  if (type === constants.S_IFDIR) return 'directory'
  return type === constants.S_IFLNK ? 'link' : 'file'
}

function parseEntries({ detail: directory, body }: Section): readonly (readonly [string, HostEntry])[] {
  return [...utf8(body).matchAll(ENTRY)].map(([, hexMode, uid, gid, size, device, day, time, fraction = '0', name]) => {
    const modeBits = Number.parseInt(hexMode!, 16)
    const kind = kindFromMode(modeBits)
    const mtimeMs = Date.parse(`${day}T${time}Z`) + 1000 * Number(fraction)
    const attributes = { uid: Number(uid), gid: Number(gid), mode: modeBits & 0o7777, device: device!, mtimeMs }
    return [resolve(directory, name!), { kind, bytes: kind === 'directory' ? 0 : Number(size), ...attributes }]
  })
}

/** The entry at a path, or else at its nearest ancestor that exists. */
export function nearestEntry(files: HostFiles, path: string): HostEntry | undefined {
  return files.entries.get(path) ?? (path === '/' ? undefined : nearestEntry(files, dirname(path)))
}

/**
 * Lists the member's entries in `directory`, except for targets and temporary files, as `listOtherFiles` does locally.
 */
export function otherFiles(
  { entries }: HostFiles,
  directory: string,
  targets: ReadonlySet<string>,
): BundleDirectory['others'] {
  return [...entries]
    .filter(([path]) => dirname(path) === directory && !targets.has(path) && !LEFTOVER.test(basename(path)))
    .map(([path, { kind, bytes, mtimeMs }]) => ({
      name: basename(path),
      bytes,
      mtimeMs: kind === 'directory' ? 0 : mtimeMs,
    }))
}
