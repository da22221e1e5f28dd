/* Identifies files that are not ZooKeeper snapshots or logs, so that they are not reported as damaged ones. */
import { existsSync } from 'node:fs'
import { basename, join } from 'node:path'
import { archiveFormat, readHead } from '../support/archive-format.ts'
import { ZkopsError } from '../support/errors.ts'
import { zxidFromName } from './names.ts'

const FOREIGN_NAMES: readonly (readonly [name: RegExp, product: string])[] = [
  [/^(tmp_)?(snapshot_\d+|changelog_\d+_\d+)(_\w+)?\.bin(\.\w+)?$/, 'ClickHouse Keeper'],
  [/^\d{20}(-\d{10})?\.(log|index|timeindex|snapshot|checkpoint)$/, 'Kafka (broker or KRaft)'],
  [/^[0-9a-f]{16}-[0-9a-f]{16}\.(wal|snap)$/, 'etcd'],
  [/^[0-9a-f]{11,}\.txn$/, 'BookKeeper'],
]
const ZOOKEEPER_MAGICS = ['ZKLG', 'ZKSN']
const UNSUPPORTED_ARCHIVE = /\.(tar\.(xz|bz2|zst|lz4)|txz|tbz2?|7z|rar)$/i

/** Returns the product that uses this file name, for products whose files are easily mistaken for ZooKeeper's. */
export function foreignProduct(name: string): string | undefined {
  return FOREIGN_NAMES.find(([pattern]) => pattern.test(name))?.[1]
}

export function foreignError(file: string, product: string): ZkopsError {
  return new ZkopsError('input.foreign', `${file} is named like a file of ${product}, not of ZooKeeper`, {
    file,
    hint: `zkops cannot read this format. Leave the files in place and use the tools of ${product}.`,
  })
}

/** Throws `input.foreign` for another product's file, and `input.archive` for an archive that was not extracted. */
export function rejectForeignFile(file: string): void {
  const name = basename(file)
  if (file === '-' || isServerFileName(name)) return
  const head = readHead(file)
  if (head === undefined || ZOOKEEPER_MAGICS.some((magic) => head.toString('latin1', 0, magic.length) === magic)) return
  const product = foreignProduct(name)
  if (product !== undefined) throw foreignError(file, product)
  if (UNSUPPORTED_ARCHIVE.test(name) || archiveFormat(file) !== undefined) {
    throw new ZkopsError('input.archive', `${file} is an archive that this command cannot use`, {
      file,
      hint: 'Extract the archive and pass the directory. Read-only commands accept .tar, .tar.gz, .tgz and .zip files.',
    })
  }
}

/** Only its name can identify an empty file as a log. Throws `input.no-logs`. */
export function rejectEmptyFile(file: string): void {
  if (file === '-' || isServerFileName(basename(file)) || readHead(file)?.length !== 0) return
  throw new ZkopsError('input.no-logs', `${file} is empty, and is not named like a transaction log (log.<zxid>)`, {
    file,
  })
}

/** Whether a server would read a file of this name as a log or a snapshot. */
export function isServerFileName(name: string): boolean {
  return zxidFromName(name, 'log') !== undefined || zxidFromName(name, 'snapshot') !== undefined
}

/** Two of the three entries are enough: a repository may be damaged, and another program may use one of the names. */
export function isRepository(directory: string): boolean {
  return ['repository.json', 'manifests', 'timelines'].filter((name) => existsSync(join(directory, name))).length > 1
}
