/*
 * Reads a live subtree into a spool, which holds it until its files are written. A hash of the paths and values allows
 * those files to be verified.
 */

import { createHash, type Hash } from 'node:crypto'
import { OPEN, sameAcl } from '../../../change/znodes/acl.ts'
import type { Connection } from '../../../change/znodes/connection.ts'
import { dataToBase64 } from '../../../change/znodes/edits.ts'
import { rebase } from '../../../change/znodes/model.ts'
import { createSpool, type Spool } from '../../../change/znodes/spool.ts'
import { record, type Tally, tally } from '../../../change/znodes/tally.ts'
import { secretIn } from '../../../formats/payload/secrets.ts'
import { startPhase } from '../../../support/progress.ts'
import type { DownloadOptions } from './download.ts'
import { relativeFileOf, VALUE_FILE } from './layout.ts'
import { completeRecords } from './sources.ts'

/** A path below the copied root, and its value in Base64. */
export type SpooledZnode = readonly [path: string, value: string | null]

const ZNODES_PER_PROGRESS_UPDATE = 1024

export interface SpooledSubtree {
  /** The ephemeral znodes, which are left out. */
  readonly ephemerals: Tally<string>
  /** The znodes with an ACL other than the open one. */
  readonly restricted: Tally<string>
  readonly secrets: Tally<string>
  /** The znodes whose name cannot be a file name. */
  readonly unsafe: Tally<string>
  /** The length of the longest path of a file, relative to the copy. */
  readonly longestPathBytes: number
  readonly spool: Spool
  readonly znodes: number
  readonly bytes: number
  readonly sha256: string
  /** Whether the root is stored as a file. */
  readonly isFile: boolean
}

export function addToHash(hash: Hash, path: string, value: Uint8Array | null): void {
  hash.update(`${path}\0${value?.length}\0`).update(value ?? '')
}

export async function readSubtree(
  connection: Connection,
  { source, rate, progress }: DownloadOptions,
): Promise<SpooledSubtree> {
  const tallies = {
    ephemerals: tally<string>(),
    restricted: tally<string>(),
    secrets: tally<string>(),
    unsafe: tally<string>(),
  }
  const totals = { znodes: 0, bytes: 0, longestPathBytes: 0, isFile: false }
  const spool = createSpool()
  const hash = createHash('sha256')

  using _phase = startPhase(progress, `znodes below ${source.path}`)
  for await (const { path, type, data = null, acl } of completeRecords(connection, source.path, rate)) {
    if (type === 'ephemeral') {
      record(tallies.ephemerals, path)
      continue
    }
    const relative = rebase(path, source.path, '/')
    const file = relativeFileOf(relative)
    if (file === undefined) record(tallies.unsafe, path)
    else totals.longestPathBytes = Math.max(totals.longestPathBytes, Buffer.byteLength(`/${file}/${VALUE_FILE}`))
    if (!sameAcl(acl!, OPEN)) record(tallies.restricted, path)
    if (secretIn(Buffer.from(connection.real(path)), data) !== undefined) record(tallies.secrets, path)

    const spooled: SpooledZnode = [relative, dataToBase64(data)]
    spool.append(`${JSON.stringify(spooled)},`)
    addToHash(hash, relative, data)
    // Only a single znode with a value becomes a file, so a second znode resets this.
    totals.isFile = totals.znodes === 0 && data !== null
    totals.bytes += data?.length ?? 0
    totals.znodes++
    if (totals.znodes % ZNODES_PER_PROGRESS_UPDATE === 0) progress.update(totals.znodes)
  }
  return { ...tallies, ...totals, spool, sha256: hash.digest('hex') }
}
