import type { CollectedMember } from '../../operations/diagnose/collect/result.ts'
import type { DiagnoseResult } from '../../operations/diagnose/result.ts'
import { clockText, sizeText } from '../common/amounts.ts'
import { printable, type Style } from '../common/style.ts'
import { columns } from '../common/table.ts'

/** One block of lines for each collection. */
export function collectionBlocks({ collections = [] }: DiagnoseResult, { color }: Style): readonly string[][] {
  return collections.map(({ ensemble, collectedAt, since, members }) => [
    color.bold(printable(`Collected from ${ensemble} at ${clockText(collectedAt)} UTC, since ${clockText(since)}`)),
    ...columns([['id', 'host', 'process', 'free space', 'clock', 'time zone', 'logs'], ...members.map(rowOf)]).map(
      (line) => `  ${line}`,
    ),
  ])
}

function rowOf({ id, host, process, disks, clockOffsetMs, timeZone, logs }: CollectedMember): string[] {
  const sources = logs.map(({ source }) => source)
  const sourcesText = sources.length > 2 ? `${sources[0]} and ${sources.length - 1} more` : sources.join(', ')
  const freeSpace = disks.map(({ freeBytes }) => sizeText(freeBytes)).join(', ')
  const clock = clockCell(clockOffsetMs)
  return [String(id), host, process, freeSpace, clock, timeZone, sourcesText].map((cell) => printable(cell || '-'))
}

function clockCell(offsetMs: number | null): string {
  if (offsetMs === null) return ''
  return offsetMs === 0 ? 'agrees' : offsetText(offsetMs)
}

function offsetText(ms: number): string {
  return `${ms > 0 ? '+' : ''}${(ms / 1000).toFixed(1)} s`
}

/** Reports where the times in the timeline differ from those in the logs. */
export function clockNotes({ collections = [] }: DiagnoseResult): readonly string[] {
  return collections
    .flatMap(({ members }) => members)
    .flatMap(({ id, clockOffsetMs }) =>
      clockOffsetMs ? `The times of server ${id} were corrected by ${offsetText(-clockOffsetMs)} for its clock.` : [],
    )
}
