/* A file that prevents the start hides what the start would drop, so a quarantine is simulated before it is advised. */
import { type Loss, lossesOf } from '../../../../datadir/startup/loss.ts'
import { predictStart, type Start } from '../../../../datadir/startup/predict.ts'
import { lossRanges, type RemedyContext } from './proposals.ts'
import { NOTHING, type Proposal } from './remedy.ts'

const SKIPPED = ', which the next start skips in other files'

export async function startWithout(
  { serverPaths, options }: RemedyContext,
  files: readonly string[],
): Promise<{ readonly start: Start; readonly losses: readonly Loss[] }> {
  const optionsWithoutFiles = { ...options, absent: new Set([...(options.absent ?? []), ...files]) }
  const start = await predictStart(serverPaths, optionsWithoutFiles)
  return { start, losses: await lossesOf(start, optionsWithoutFiles) }
}

export async function withQuarantineLosses(
  proposals: readonly Proposal[],
  context: RemedyContext,
): Promise<readonly Proposal[]> {
  const checkedProposals: Proposal[] = []
  for (const proposal of proposals) {
    const { operation, loses } = proposal
    const isUnchecked = operation?.kind === 'quarantine' && loses === NOTHING
    const losses = isUnchecked ? (await startWithout(context, operation.files)).losses : []
    checkedProposals.push(
      losses.length === 0 ? proposal : { ...proposal, loses: lossRanges(losses) + SKIPPED, losesAtStart: true },
    )
  }
  return checkedProposals
}

/** Whether the remedy itself removes no data, although it may let a start drop some. */
export function removesNoData({ loses, losesAtStart = false }: Proposal): boolean {
  return loses === NOTHING || losesAtStart
}
