/* Finds the faults that a start meets once the first one is repaired, by simulating each remedy in turn. */
import type { JudgeOptions } from '../../../../datadir/startup/judge-snapshot.ts'
import { lossesOf } from '../../../../datadir/startup/loss.ts'
import { predictStart } from '../../../../datadir/startup/predict.ts'
import { type Finding, hasError } from '../../../../support/finding.ts'
import { findingsOf } from '../checks/judge-findings.ts'
import type { RemedyContext } from './proposals.ts'
import { removesNoData } from './quarantine-loss.ts'
import { proposalsFor } from './remedies.ts'
import type { Proposal } from './remedy.ts'

export interface LaterFaults {
  readonly findings: readonly Finding[]
  /** The first remedy for each fault, in order. */
  readonly proposals: readonly Proposal[]
}

/** Each further fault needs another simulated start. */
const MAX_FAULTS = 3

/** `remedies` are those for the first fault, and `reason` is its code. */
export async function laterFaults(
  context: RemedyContext,
  remedies: readonly Proposal[],
  reason: string | null,
): Promise<LaterFaults> {
  const findings: Finding[] = []
  const proposals: Proposal[] = []
  const firstRemedy = remedies.find(({ prerequisite }) => !prerequisite)
  // The remedy for a rejected configuration changes no data, unless it selects other directories.
  const isConfigFault = reason === 'data.config' && context.start.refusal?.code !== 'data.mixed'
  let options = isConfigFault ? context.options : optionsAfter(firstRemedy, context.options)
  while (options !== undefined && proposals.length < MAX_FAULTS) {
    const start = await predictStart(context.serverPaths, options)
    const losses = await lossesOf(start, options)
    const startFindings = findingsOf(start, losses, context.serverPaths, options.settings)
    if (!hasError(startFindings)) break
    findings.push(...startFindings.filter(({ severity }) => severity === 'error'))
    const [nextRemedy] = await proposalsFor({ ...context, start, losses, options })
    if (nextRemedy !== undefined) proposals.push(nextRemedy)
    options = optionsAfter(nextRemedy, options)
  }
  return { findings, proposals }
}

/** Undefined if the result of the remedy cannot be simulated without writing files. */
function optionsAfter(proposal: Proposal | undefined, options: JudgeOptions): JudgeOptions | undefined {
  const operation = proposal !== undefined && removesNoData(proposal) ? proposal.operation : null
  if (operation?.kind === 'fix-bytes') return { ...options, fixes: operation.fixes }
  if (operation?.kind !== 'quarantine') return undefined
  return { ...options, absent: new Set([...(options.absent ?? []), ...operation.files]) }
}
