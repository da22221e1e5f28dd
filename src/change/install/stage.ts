/*
 * Sends files to the stage, a hidden directory on a server's host from which they are installed later. In the scripts,
 * `$data` is dataDir and `$undo` is the directory of the undo bundles. `renew`, `verify` and `flush` are shell
 * functions from templates/exec/.
 */

import { createHash, randomBytes } from 'node:crypto'
import { createReadStream, statSync } from 'node:fs'
import { basename } from 'node:path'
import { Readable } from 'node:stream'
import { call } from '../../support/shell-words.ts'
import { runOnHost } from '../member/host.ts'
import { TRANSFER_TIMEOUT_MS } from '../member/put.ts'
import type { Site } from './site.ts'

export interface SiteFile {
  readonly name: string
  readonly bytes: Uint8Array
}

/** The stage in a shell condition. It is on the disk of dataDir, and is removed when a lease begins or ends. */
export const STAGE = '"$undo/$stage"'

/**
 * Sends the files as one stream on standard input, and verifies them. The local `snapshot` comes first, so that the host
 * gets it by truncating the stream. Only a salted checksum appears in the command, because the files may hold passwords.
 */
export async function stageFiles(
  site: Site,
  files: readonly SiteFile[],
  snapshot: string | undefined,
  signal: AbortSignal,
): Promise<void> {
  const salt = randomBytes(16)
  const trailer = Buffer.concat([...files.map(({ bytes }) => bytes), salt])
  async function* pieces(): AsyncGenerator<Buffer> {
    if (snapshot !== undefined) yield* createReadStream(snapshot, { highWaterMark: 1 << 20 })
    yield trailer
  }
  const hash = createHash('sha256')
  for await (const piece of pieces()) hash.update(piece)

  const snapshotBytes = snapshot === undefined ? 0 : statSync(snapshot).size
  const lines = site.lease === undefined ? [] : ['renew']
  lines.push(
    'create_stage; enter_stage; mkdir version-2',
    `trap '[ $? = 0 ] || rm -rf ./.stream ./*' EXIT`,
    `head -c ${snapshotBytes + trailer.length} >.stream`,
    call('verify', '.stream', hash.digest('hex')),
    ...extractLines(files, trailer.length),
  )
  if (snapshot !== undefined) {
    const truncateToSnapshot = `dd if=/dev/null of=.stream bs=1 seek=${snapshotBytes} 2>/dev/null`
    lines.push(truncateToSnapshot, call('mv', '.stream', `version-2/${basename(snapshot)}`), 'flush ./* version-2/*')
  }
  await runOnHost(site, { lines, input: () => Readable.from(pieces()), timeoutMs: TRANSFER_TIMEOUT_MS }, signal)
}

/** The commands that cut the files out of the last `trailerBytes` of the stream. */
function extractLines(files: readonly SiteFile[], trailerBytes: number): string[] {
  const lines: string[] = []
  let bytesFromEnd = trailerBytes
  for (const { name, bytes } of files) {
    lines.push(`tail -c ${bytesFromEnd} .stream | head -c ${bytes.length} >${call(name)}`)
    bytesFromEnd -= bytes.length
  }
  return lines
}
