/*
 * Lists the data files of a server that was started on installed ones. templates/exec/installed.sh prints:
 *
 *   placed SECONDS       when the files were installed, if they were
 *   epoch NUMBER         currentEpoch
 *   old NAME             a snapshot or log that was last written before the installation
 *   new|linked NAME      a later one; `linked` is the original's inode; a log's first time follows, in hexadecimal
 *   original NAME        a file of the bundle that an undo has put back
 */
import { zxidFromName } from '../../datadir/names.ts'
import type { Section } from '../../net/remote/frame.ts'
import { packagedScript } from '../../net/remote/script.ts'
import { call } from '../../support/shell-words.ts'
import { runSwap, type Site } from './site.ts'

export interface Placement {
  /** The undo id of the job. */
  readonly bundle: string
  /** The undo id whose files the job has put back. */
  readonly originals?: string | undefined
}

export interface NamedFile {
  readonly name: string
  readonly kind: 'log' | 'snapshot'
  readonly zxid: bigint
}

export interface FoundFile extends NamedFile {
  readonly age: 'old' | 'new' | 'linked'
  /** The time of a log's first transaction. */
  readonly firstMs: number | undefined
}

export interface InstalledFiles {
  /** By the clock of the host. Undefined if the job has installed nothing here. */
  readonly placedMs: number | undefined
  readonly currentEpoch: number | undefined
  /** Both lists are in the order of their zxids. */
  readonly found: readonly FoundFile[]
  readonly originals: readonly NamedFile[]
}

/** Throws as `runOnHost`. */
export async function listInstalled(
  site: Site,
  { bundle, originals = '' }: Placement,
  signal: AbortSignal,
): Promise<InstalledFiles> {
  const lines = ['set +e', `originals=${call(originals)}`, packagedScript('installed')]
  return parseInstalled(await runSwap(site, bundle, lines, signal))
}

export function parseInstalled(sections: readonly Pick<Section, 'kind' | 'detail' | 'body'>[]): InstalledFiles {
  const numberOf = (sectionKind: string): number | undefined => {
    const digits = sections.find(({ kind }) => kind === sectionKind)?.detail.trim() ?? ''
    return /^\d+$/.test(digits) ? Number(digits) : undefined
  }
  const dataFiles = sections.flatMap(({ kind: age, detail, body }): readonly FoundFile[] => {
    if (age !== 'old' && age !== 'new' && age !== 'linked') return []
    const firstMs = parseFirstTime(body)
    return namedFile(detail).map((file) => ({ ...file, age, firstMs }))
  })
  const originals = sections.flatMap(({ kind, detail }) => (kind === 'original' ? namedFile(detail) : []))
  const seconds = numberOf('placed')
  return {
    placedMs: seconds === undefined ? undefined : 1000 * seconds,
    currentEpoch: numberOf('epoch'),
    found: dataFiles.toSorted(byZxid),
    originals: originals.toSorted(byZxid),
  }
}

/** Parses a 64-bit time in hexadecimal. A log without a transaction has zeros in its place, or is too short. */
function parseFirstTime(dump: string): number | undefined {
  const hex = dump.replace(/\s/g, '')
  if (!/^[0-9a-f]{16}$/.test(hex)) return undefined
  const timeMs = Number.parseInt(hex, 16)
  return timeMs === 0 ? undefined : timeMs
}

const byZxid = (a: NamedFile, b: NamedFile): number => Number(a.zxid - b.zxid)

/** Empty for a name that servers ignore. */
function namedFile(name: string): readonly NamedFile[] {
  const kind = name.startsWith('log.') ? 'log' : 'snapshot'
  const zxid = zxidFromName(name, kind)
  return zxid === undefined || zxid < 0n ? [] : [{ name, kind, zxid }]
}
