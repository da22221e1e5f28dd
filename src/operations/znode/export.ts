import { isMasked } from '../../change/znodes/acl.ts'
import type { Connection } from '../../change/znodes/connection.ts'
import { tallyWarning } from '../../change/znodes/findings.ts'
import { record, tally, tallyText } from '../../change/znodes/tally.ts'
import type { DataInput } from '../../datadir/resolve/input.ts'
import { targetName } from '../../ensemble/observe-target.ts'
import { prefixChroot } from '../../ensemble/session.ts'
import { secretIn } from '../../formats/payload/secrets.ts'
import { hex64 } from '../../support/bigint.ts'
import type { ZkopsError } from '../../support/errors.ts'
import type { Finding } from '../../support/finding.ts'
import type { Count } from '../../support/json-types.ts'
import type { Progress } from '../../support/progress.ts'
import { rateLimiter } from '../../support/rate-limit.ts'
import { findingsOf } from '../../znodes/live/reads.ts'
import { noAccess, noZnode } from '../../znodes/live/znode.ts'
import { openOfflineTree } from '../../znodes/offline.ts'
import type { Absent } from '../../znodes/source.ts'
import type { ExportHeader } from '../../znodes/stream/export-format.ts'
import { exportChunks, writeExportFile } from '../../znodes/stream/export-write.ts'
import { liveRecords } from '../../znodes/stream/live.ts'
import { offlineRecords } from '../../znodes/stream/offline.ts'
import type { ZnodeRecord } from '../../znodes/stream/record.ts'
import { ZNODES_PER_UPDATE } from './progress.ts'

export interface ExportOptions {
  readonly path: string
  /** `-` passes the content to `write`. */
  readonly output: string
  readonly write: (chunk: Uint8Array) => void
  readonly showSecrets: boolean
  readonly progress: Progress
}

export interface ExportResult {
  readonly path: string
  readonly file: string
  /** @description The state of a data directory; null for a running ensemble, which is not read at one point in time. */
  readonly zxid: bigint | null
  readonly znodes: Count
  readonly dataBytes: Count
  /** @description Ephemeral znodes are in the file, but are never imported. */
  readonly ephemerals: Count
  readonly redacted: Count
  readonly findings: readonly Finding[]
}

interface Source extends Pick<ExportHeader, 'chroot' | 'source'> {
  readonly zxid: bigint | null
  readonly records: AsyncIterable<ZnodeRecord>
  findings(): readonly Finding[]
  error(path: string, why: Absent): ZkopsError
}

export function exportLive(
  connection: Connection,
  rate: number | undefined,
  options: ExportOptions,
): Promise<ExportResult> {
  const { chroot, target, signal } = connection
  const findings: Source['findings'] = () => findingsOf(connection)
  const records = liveRecords(connection, options.path, rateLimiter(rate, signal))
  const error: Source['error'] = (path, why) => (why === 'missing' ? noZnode(path) : noAccess(path))
  return exportFrom({ chroot, source: targetName(target), zxid: null, records, findings, error }, options)
}

/** `only` limits the export to these znodes and their ancestors. */
export async function exportOffline(
  input: DataInput,
  source: string,
  options: ExportOptions & { readonly only?: readonly string[] | undefined },
): Promise<ExportResult> {
  const { chroot = null } = input
  const tree = await openOfflineTree(input)
  const records = offlineRecords(tree, prefixChroot(chroot, options.path), options.path, options.only)
  const error: Source['error'] = (path, why) => tree.error(prefixChroot(chroot, path), why)
  return exportFrom({ chroot, source, zxid: tree.zxid, records, findings: () => tree.findings, error }, options)
}

/** An unreadable znode fails the export, because a file that lacks it would look complete. */
async function exportFrom(
  from: Source,
  { path, output, write, showSecrets, progress }: ExportOptions,
): Promise<ExportResult> {
  const { chroot, source, zxid } = from
  const totals = { znodes: 0, dataBytes: 0, ephemerals: 0 }
  const redacted = tally<string>()
  const masked = tally<string>()

  function checkAndCount(znode: ZnodeRecord): void {
    const { data, acl } = znode
    if (znode.unreadable || data === undefined || !acl?.length) throw from.error(znode.path, 'unreadable')
    totals.znodes++
    if (totals.znodes % ZNODES_PER_UPDATE === 0) progress.update(totals.znodes)
    totals.dataBytes += data?.length ?? 0
    if (znode.type === 'ephemeral') totals.ephemerals++
    if (isMasked(acl)) record(masked, znode.path)
  }

  function withoutSecret(znode: ZnodeRecord): ZnodeRecord {
    if (secretIn(Buffer.from(prefixChroot(chroot, znode.path)), znode.data) === undefined) return znode
    record(redacted, znode.path)
    return { ...znode, data: undefined, redactedBytes: znode.data!.length }
  }

  async function* exportedRecords(): AsyncGenerator<ZnodeRecord> {
    for await (const znode of from.records) {
      checkAndCount(znode)
      yield showSecrets ? znode : withoutSecret(znode)
    }
    if (totals.znodes === 0) throw from.error(path, 'missing')
  }

  const header = {
    path,
    chroot,
    source,
    zxid: zxid === null ? null : hex64(zxid),
    exportedAt: new Date().toISOString(),
  }
  const chunks = exportChunks(header, exportedRecords())
  progress.start(`znodes below ${path}`)
  try {
    if (output === '-') for await (const chunk of chunks) write(chunk)
    else await writeExportFile(output, chunks)
  } finally {
    progress.finish()
  }

  const secrets = `the secret value of ${tallyText(redacted)} is redacted and cannot be imported`
  const hashes = `the server masked the digest hashes in the ACL of ${tallyText(masked)}, so those entries cannot be imported`
  const findings = [
    ...from.findings(),
    ...tallyWarning('znode.redacted', redacted, secrets),
    ...tallyWarning('znode.masked-acl', masked, hashes),
  ]
  return { path, file: output, zxid, ...totals, redacted: redacted.count, findings }
}
