import type { Connection } from '../../change/znodes/connection.ts'
import { znodeFinding } from '../../change/znodes/findings.ts'
import { UNKNOWN_COUNTER } from '../../change/znodes/sequence.ts'
import type { ExportFile } from '../../znodes/stream/export-read.ts'
import type { ZnodeRecord } from '../../znodes/stream/record.ts'
import type { ChangeOptions } from './change/plan-context.ts'
import type { PreparedZnodes } from './change/prepare.ts'
import { type ConflictPolicy, planSubtree, type SubtreeSource } from './subtree.ts'

export const EXACT_COPY = 'For an exact copy, delete the subtree with "zkops znode rm --recursive" first.'
const LOW_COUNTERS =
  'znodes were removed from an export that does not record child counts, so the sequence counters of their parents may end too low'

export interface ImportOptions extends ChangeOptions {
  readonly file: ExportFile
  readonly to: string | undefined
  readonly onConflict: ConflictPolicy
}

export function planImport(connection: Connection, options: ImportOptions): Promise<PreparedZnodes> {
  const { file, onConflict } = options
  const { header } = file
  const path = options.to ?? header.path
  async function* records(): AsyncGenerator<ZnodeRecord> {
    for await (const znode of file.records) {
      yield znode.counter === undefined ? { ...znode, counter: UNKNOWN_COUNTER } : znode
    }
  }
  const extras: SubtreeSource['extras'] = () => ({
    base: { export: header, onConflict },
    findings: file.hasLowCounters() ? [znodeFinding('znode.sequence-unknown', 'warning', LOW_COUNTERS, { path })] : [],
    notes: importNotes(connection, path, options),
  })
  const source = {
    kind: 'znode import',
    key: header,
    root: header.path,
    records: records(),
    readAt: header.exportedAt,
    extras,
  }
  return planSubtree(connection, source, { ...options, path })
}

function importNotes(
  connection: Connection,
  path: string,
  { file: { header }, to, onConflict }: ImportOptions,
): string[] {
  const notes = [`The file holds ${header.path} of ${header.source}, exported at ${header.exportedAt}.`]
  if (to === undefined && header.chroot !== connection.chroot) {
    notes.push(`It was exported with the chroot ${header.chroot ?? '/'}, and is imported to ${connection.real(path)}.`)
  }
  if (header.zxid === null) {
    notes.push('It was read from running servers, which report containers and TTL znodes as persistent.')
  }
  if (onConflict === 'overwrite') notes.push(`Znodes that the file lacks are kept. ${EXACT_COPY}`)
  return notes
}
