import { type BuildOptions, planBuild } from '../../../src/operations/snapshot/build/build.ts'
import type { Applied, Change } from '../../../src/support/change.ts'
import { noProgress } from '../../../src/support/progress.ts'

type Options = Pick<BuildOptions, 'location' | 'output'> & Partial<BuildOptions>

/** Plans `snapshot build` in this process. */
export function plannedBuild(options: Options): Promise<Change> {
  return planBuild({
    at: {},
    sessions: 'keep',
    compression: 'none',
    acceptLoss: false,
    juteMaxbuffer: 1_048_575,
    signal: new AbortController().signal,
    progress: noProgress,
    ...options,
  })
}

/** Plans `snapshot build` and applies the plan, unless it is refused. */
export async function build(
  options: Options,
): Promise<Change & Pick<Applied, 'verified'> & { readonly outcome: string }> {
  const change = await plannedBuild(options)
  if (change.refused !== null) return { ...change, outcome: change.refused.why, verified: [] }
  const { verified } = await change.apply()
  return { ...change, outcome: 'done', verified }
}
