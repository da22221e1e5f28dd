/* Stores the result of a replay, and the status that depends on it. */
import { unretiredWrites } from '../../backup/abandoned-timelines.ts'
import type { Catalog } from '../../backup/catalog.ts'
import type { ReplayMark } from '../../backup/format.ts'
import { liveTimelines } from '../../backup/live-timelines.ts'
import { replayState, replaysOf } from '../../backup/replay-marks.ts'
import { type BackupStatus, writeStatus } from '../../backup/status.ts'

/** Writes a manifest unless the mark is already stored. With `isFirstOnly`, any mark for the same snapshot counts. */
export async function recordReplay(
  catalog: Catalog,
  kind: 'create' | 'archive',
  mark: ReplayMark,
  { isFirstOnly = false } = {},
): Promise<void> {
  const isKnown = replaysOf(catalog, mark.timeline)
    .filter(({ fromZxid, failed }) => fromZxid === mark.fromZxid && failed === mark.failed)
    .some(({ toZxid }) => isFirstOnly || toZxid >= mark.toZxid)
  if (!isKnown) await catalog.commit(kind, { replays: [mark] })
}

interface Confirmation extends Pick<BackupStatus, 'confirmedMs' | 'source' | 'serverSeen' | 'servedMs'> {
  readonly name: string
  /** The writer's last replay, which may reach further than those in the manifests. */
  readonly replay?: ReplayMark | undefined
}

/** Records how far the timeline was current and replayed. Nothing is recorded if its newest data lacks a snapshot. */
export async function confirmCurrent(
  catalog: Catalog,
  timeline: number,
  { name, replay, ...status }: Confirmation,
): Promise<void> {
  const history = catalog.history(timeline)
  const marks = [...replaysOf(catalog, timeline), ...(replay?.timeline === timeline ? [replay] : [])]
  const { replayedZxid, failedZxid } = replayState(history, marks)
  const isHeadRestorable = replayedZxid !== undefined && history.ranges.at(-1)?.toZxid === history.headZxid
  if (failedZxid === undefined && !isHeadRestorable) return

  const zxid = replayedZxid ?? 0n
  const servedMs = failedZxid === undefined ? status.servedMs : undefined
  const live = liveTimelines(catalog)
  await writeStatus(catalog.repository, name, {
    timeline,
    zxid,
    timeMs: history.timeOf(zxid),
    ...status,
    servedMs,
    live,
    abandoned: unretiredWrites(catalog),
    failedZxid,
  })
}
