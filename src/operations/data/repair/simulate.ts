/* Predicts the effect of a repair without changing the server's files. */

import { mkdir, symlink, writeFile } from 'node:fs/promises'
import { basename, dirname, join, resolve } from 'node:path'
import type { FileChange } from '../../../change/files/prepare-swap.ts'
import type { ReadOptions } from '../../../datadir/read/read-logs.ts'
import { listDirectory } from '../../../datadir/startup/listing.ts'
import { type Loss, lossesOf } from '../../../datadir/startup/loss.ts'
import { predictStart } from '../../../datadir/startup/predict.ts'
import { temporaryDirectory, temporaryError } from '../../../io/temporary-directory.ts'
import type { Examination } from '../doctor/examine.ts'

export interface SimulationResult {
  readonly serves: boolean
  /** The finding code and the file that prevent the start. */
  readonly reason: string | null
  readonly file: string | null
  /** The file name of the loaded snapshot. */
  readonly snapshot: string | null
  readonly lastZxid: bigint | null
  readonly losses: readonly Loss[]
}

/** Simulates a start on the repaired directory, which is staged as a temporary directory of symbolic links. */
export async function simulate(
  { serverPaths, settings }: Pick<Examination, 'serverPaths' | 'settings'>,
  changes: readonly FileChange[],
  { signal, progress }: ReadOptions,
): Promise<SimulationResult> {
  await using stage = await temporaryDirectory('zkops-repair-')
  const snapshots = join(stage.directory, 'data/version-2')
  const hasSeparateLogDir = serverPaths.logs !== serverPaths.snapshots
  const logs = hasSeparateLogDir ? join(stage.directory, 'logs/version-2') : snapshots
  try {
    await stageDirectory(serverPaths.snapshots, snapshots, changes)
    if (hasSeparateLogDir) await stageDirectory(serverPaths.logs, logs, changes)
  } catch (error) {
    throw temporaryError(error)
  }
  const judgeOptions = { settings, signal, progress }
  const start = await predictStart({ ...serverPaths, dataDir: dirname(snapshots), snapshots, logs }, judgeOptions)
  const losses = await lossesOf(start, judgeOptions)
  return {
    serves: start.refusal === null,
    reason: start.refusal?.code ?? null,
    file: start.refusal?.file === undefined ? null : basename(start.refusal.file),
    snapshot: start.picked?.snapshot ? basename(start.picked.snapshot.file) : null,
    lastZxid: start.lastZxid,
    losses,
  }
}

async function stageDirectory(directory: string, stage: string, changes: readonly FileChange[]): Promise<void> {
  const { names, state } = listDirectory(directory)
  // A missing directory stays missing in the staged copy, and an unlistable one appears empty, as it would to a server.
  await mkdir(state === 'there' ? stage : dirname(stage), { recursive: true })
  const directoryChanges = changes.filter(({ target }) => dirname(resolve(target)) === resolve(directory))
  const changedNames = new Set(directoryChanges.map(({ target }) => basename(target)))
  for (const name of names ?? []) {
    if (!changedNames.has(name)) await symlink(resolve(directory, name), join(stage, name))
  }
  for (const change of directoryChanges) {
    const to = join(stage, basename(change.target))
    if (change.kind === 'put') await symlink(resolve(change.source), to)
    if (change.kind === 'write') await writeFile(to, change.bytes)
  }
}
