/* Tells a change to one member that a change to the data of all members was interrupted. */
import type { Target } from '../../config/inventory/target.ts'
import { isEnsembleBundle } from '../files/undo-bundle.ts'
import { unfinishedJob } from './job.ts'

/** The journal may be older than a repair by hand, so it refuses nothing. */
export async function interruptedJobNotes(target: Target): Promise<readonly string[]> {
  const job = await unfinishedJob(target)
  if (job === undefined || !job.begun.includes('stop') || !isEnsembleBundle(job.data.bundle)) return []
  const problem = `"zkops ${job.kind}" (${job.data.bundle}) is unfinished, so the members may have different data`
  return [`${problem}. Before you start one, repeat that command, or run: zkops data undo`]
}
