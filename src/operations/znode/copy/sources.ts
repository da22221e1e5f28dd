/* The subtrees that "znode cp" writes to an ensemble. */
import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import type { Connection } from '../../../change/znodes/connection.ts'
import { counterOf } from '../../../change/znodes/sequence.ts'
import { record, tally, tallyText } from '../../../change/znodes/tally.ts'
import { targetName } from '../../../ensemble/observe-target.ts'
import { refusal } from '../../../support/change.ts'
import { ZkopsError } from '../../../support/errors.ts'
import { rateLimiter } from '../../../support/rate-limit.ts'
import { quoted } from '../../../support/shell-words.ts'
import { noAccess, noZnode, readOnlyFinding } from '../../../znodes/live/znode.ts'
import { liveRecords } from '../../../znodes/stream/live.ts'
import type { ZnodeRecord } from '../../../znodes/stream/record.ts'
import type { SubtreeSource } from '../subtree.ts'
import { storedSize, storedValue, storedZnodes } from './layout.ts'

export const KIND = 'znode cp'

/** An unreadable znode fails the copy, which would otherwise look complete. Throws `input.*`. */
export async function* completeRecords(
  connection: Connection,
  root: string,
  rate: number | undefined,
): AsyncGenerator<ZnodeRecord> {
  let isFound = false
  const records = liveRecords(connection, root, rateLimiter(rate, connection.signal))
  for await (const { path, type, data, acl, stat, unreadable } of records) {
    const isIncomplete = data === undefined || stat === undefined || !acl?.length
    if (unreadable || isIncomplete) throw noAccess(path)
    isFound = true
    // Ephemeral znodes are skipped, except for one that the user has named.
    yield {
      path,
      type: path === root ? 'persistent' : type,
      data,
      acl,
      counter: { value: counterOf(stat) },
      version: stat.version,
    }
  }
  if (isFound) return

  const missingError = noZnode(root)
  if (!existsSync(root)) throw missingError
  throw new ZkopsError(missingError.code, missingError.message, {
    hint: `To copy the local path, write it as ${quoted(`file:${root}`)}`,
  })
}

/** `destination` is the connection that is written to, unless it is the same. */
export function znodeSource(
  connection: Connection,
  root: string,
  rate: number | undefined,
  destination?: Connection,
): SubtreeSource {
  const source = { ensemble: targetName(connection.target), path: connection.real(root) }
  return {
    kind: KIND,
    key: source,
    root,
    records: completeRecords(connection, root, rate),
    yieldsAcls: true,
    extras: () => ({
      base: { source },
      findings: connection.isStale() ? [readOnlyFinding()] : [],
      notes:
        destination === undefined
          ? []
          : [`This copies ${source.path} from ${source.ensemble} to ${targetName(destination.target)}.`],
    }),
  }
}

/** A file that no request can hold is not read, and refuses the plan. Throws as `storedZnodes` does. */
export function fileSource(root: string, packetBytes: number): SubtreeSource {
  const source = { file: resolve(root) }
  const znodes = storedZnodes(root)
  const oversized = tally<string>()
  const gitDirectories = tally<string>()
  function* records(): Generator<ZnodeRecord> {
    for (const znode of znodes) {
      if (storedSize(znode) > packetBytes) record(oversized, znode.file!)
      if (znode.path.endsWith('/.git')) record(gitDirectories, join(root, znode.path))
      if (oversized.count === 0) {
        yield { path: znode.path, type: 'persistent', data: storedValue(znode), acl: undefined }
      }
    }
  }
  const extras: SubtreeSource['extras'] = () => {
    // Nothing is skipped, because a download and its upload must give the same tree.
    const notes = gitDirectories.first
      .slice(0, 1)
      .map((path) => `This also uploads ${path}. To leave it out, copy the output of "git archive".`)
    if (oversized.count === 0) return { base: { source }, notes }
    const why = `the size of ${tallyText(oversized, 'file')} exceeds ${packetBytes} bytes. If the servers have a higher jute.maxbuffer, pass --jute-maxbuffer`
    return { base: { source }, refused: refusal('value-too-large', why) }
  }
  return { kind: KIND, key: source, root: '/', records: records(), extras }
}
