/* Plans the copy of a member's service for a new server. */

import { constants } from 'node:fs'
import { posix } from 'node:path'
import type { SiteFile } from '../../../change/install/stage.ts'
import { distinctBy } from '../../../support/group.ts'
import { quoteForUnit, UNIT_DIRECTORY } from '../generate/service.ts'
import type { Attributes, Peer, PeerEntry, PeerFile } from './peer.ts'

/** Pairs of a member's path and the new server's. */
export type Moves = readonly (readonly [from: string | undefined, to: string])[]

export interface CopiedFile extends SiteFile, PeerEntry {
  /** It is installed only if this path does not exist. */
  readonly unless: string | undefined
  /** It is a member's environment file, which replaces only a package's default. */
  readonly hasVariables: boolean
}

export interface CopiedDirectory extends PeerEntry {
  /** What the server may do there on the member. */
  readonly access: 'r' | 'w'
  /** Other users cannot enter it on the member. */
  readonly isPrivate: boolean
}

export interface CopyTarget {
  readonly id: number
  readonly unit: string
  readonly moves: Moves
  /** The host has a member's installation, whose files stay as they are. */
  readonly keepsFiles: boolean
  /** The name of a file beside zoo.cfg that must not get the member's mode. */
  readonly privateFile?: string | undefined
}

export interface ServiceCopy {
  /** False if only a unit is installed. */
  readonly isCopied: boolean
  /** The groups of the user. The first is its primary group. */
  readonly memberOf: readonly string[]
  /** The other groups that must exist. */
  readonly groups: readonly string[]
  readonly files: readonly CopiedFile[]
  readonly initScript?: string | undefined
  readonly directories: readonly CopiedDirectory[]
  /** The configuration directory and its files, if it has the member's path. */
  readonly confDir: CopiedDirectory | undefined
  readonly confFiles: readonly PeerEntry[]
}

const ID_IN_DESCRIPTION = /^(Description=.*\b(?:member|server) )\d+/m
/** A slash that continues a word, a variable or a specifier does not start a path. */
const ABSOLUTE_PATH = /(?<![\w.%}/])\/[^\s"':]*/g
/** An absolute path, up to its last component with one of systemd's specifiers for the name of the unit. */
const PATH_WITH_SPECIFIER = /(?<![\w.%}/])\/[^\s"':]*%[iInN][^\s"':/]*/g
const PACKAGED_PATH = /^\/(usr\/)?lib\//

/** Applies the move with the longest matching prefix. Of equally long ones, the last wins. */
export function movedPath(path: string, moves: Moves, quote: (path: string) => string = String): string {
  let bestMove: { from: string; to: string } | undefined
  for (const [from, to] of moves) {
    if (!from?.startsWith('/') || !`${path}/`.startsWith(`${from}/`)) continue
    if (bestMove === undefined || from.length >= bestMove.from.length) bestMove = { from, to }
  }
  if (bestMove === undefined || bestMove.to === bestMove.from) return path
  return quote(bestMove.to) + path.slice(bestMove.from.length)
}

/** Replaces the member's id and paths with those of the new server. */
export function adaptedText(text: string, id: number, moves: Moves): string {
  return text
    .replace(ID_IN_DESCRIPTION, `$1${id}`)
    .replace(ABSOLUTE_PATH, (path) => movedPath(path, moves, quoteForUnit))
}

/**
 * systemd expands the name of a unit in its paths, so such paths move with the name. For example, /data/%i is /data/1
 * for zookeeper@1.service, and /data/4 for zookeeper@4.service.
 */
export function instanceMoves({ files, unit: oldUnit = '' }: Peer, unit: string, moves: Moves): Moves {
  const expand = (path: string, name: string): string => {
    const stem = name.replace(/\.service$/, '')
    const instance = stem.split('@')[1] ?? ''
    // %i is the instance, %I the unescaped instance, %n the name of the unit, and %N that name without its suffix.
    const values: Readonly<Record<string, string>> = { i: instance, I: instance.replaceAll('-', '/'), n: name, N: stem }
    return path.replace(/%([iInN])/g, (_, letter: string) => values[letter]!)
  }
  const texts = files.filter(({ role }) => role === 'unit' || role === 'drop-in').map(({ text }) => text)
  const paths = texts.join('\n').match(PATH_WITH_SPECIFIER) ?? []
  return paths.map((path) => [expand(path, oldUnit), expand(movedPath(path, moves), unit)])
}

/** The files of a unit go where the administrator's belong, under the name of the new unit. */
function destinationOf({ role, path }: PeerFile, peer: Peer, { unit, moves }: CopyTarget): string {
  const name = posix.basename(path)
  if (role === 'unit') return `${UNIT_DIRECTORY}/${name.endsWith('@.service') ? name : unit}`
  if (role !== 'drop-in') return movedPath(path, moves)
  const directory = posix.basename(posix.dirname(path))
  return `${UNIT_DIRECTORY}/${directory === `${peer.unit}.d` ? `${unit}.d` : directory}/${name}`
}

/** Only the server's user is created, so root takes the place of any other owner. */
function attributesOf({ mode, owner, group }: Attributes, { user }: Peer): Attributes {
  // stat prints UNKNOWN for a group that has no name.
  return { mode, owner: owner === user ? user : 'root', group: group === 'UNKNOWN' ? 'root' : group }
}

function directoryOf(entry: PeerEntry, peer: Peer, moves: Moves): CopiedDirectory {
  const isInGroup = [...peer.memberOf, ...peer.groups].includes(entry.group)
  let writeBits = constants.S_IWOTH
  if (isInGroup) writeBits |= constants.S_IWGRP
  if (entry.owner === peer.user) writeBits |= constants.S_IWUSR
  const mode = Number.parseInt(entry.mode, 8)
  const access = mode & writeBits ? 'w' : 'r'
  const isPrivate = (mode & constants.S_IXOTH) === 0
  return { ...attributesOf(entry, peer), path: movedPath(entry.path, moves), access, isPrivate }
}

function copiedFile(file: PeerFile, peer: Peer, target: CopyTarget, isGenerated: boolean): CopiedFile {
  const { id, unit, moves, keepsFiles } = target
  const path = destinationOf(file, peer, target)
  const text = isGenerated ? file.text : adaptedText(file.text, id, moves)
  // A file that the new host already has, from the same package or from a member on it, is left as it is.
  const isPackaged = PACKAGED_PATH.test(file.path) && text === file.text && unit === peer.unit
  const isShared = keepsFiles && peer.files.some((other) => other.path === path)
  // The files are staged in one directory: /etc/default/zookeeper becomes etc-default-zookeeper.
  const flatName = path.slice(1).replaceAll('/', '-')
  return {
    ...attributesOf(file, peer),
    path,
    name: file.role === 'unit' ? unit : flatName,
    bytes: Buffer.from(text, 'latin1'),
    unless: isPackaged || isShared ? file.path : undefined,
    hasVariables: file.role === 'variable-file' && !isGenerated,
  }
}

/** `confPaths` has the path of each file of the configuration on the new host, by name. `generated` needs no changes. */
export function copyOf(
  peer: Peer,
  target: CopyTarget,
  confPaths: ReadonlyMap<string, string>,
  generated: readonly PeerFile[],
): ServiceCopy {
  const { moves, privateFile } = target
  const copies = [...peer.files, ...generated].map((file) => copiedFile(file, peer, target, generated.includes(file)))
  const installedPaths = new Set(confPaths.values())
  const files = distinctBy(copies, ({ path }) => path).filter(({ path }) => !installedPaths.has(path))

  const keepsConfDirPath = movedPath(peer.confDir.path, moves) === peer.confDir.path
  const confDir = keepsConfDirPath ? directoryOf(peer.confDir, peer, moves) : undefined
  const confFiles = [...(keepsConfDirPath ? peer.confFiles : [])]
    .filter(([name]) => name !== privateFile)
    .map(([name, attributes]) => ({ ...attributesOf(attributes, peer), path: confPaths.get(name)! }))
  const directories = peer.directories.map((entry) => directoryOf(entry, peer, moves))

  const ownerGroups = [...files, ...directories, ...confFiles, ...(confDir ? [confDir] : [])].map(({ group }) => group)
  const groups = [...new Set([...peer.groups, ...ownerGroups])].filter(
    (name) => !['root', ...peer.memberOf].includes(name),
  )
  const initScript = peer.files.find(({ role }) => role === 'init-script')?.path
  return { isCopied: true, initScript, memberOf: peer.memberOf, groups, files, directories, confDir, confFiles }
}
