import { conflictsText, type PreparedZnodes, previewText, type ZnodeChangeDetails } from '../render/znode/change.ts'
import { isSmallChange, type SmallPlanOptions, smallPlanText, smallResultText } from '../render/znode/small-change.ts'
import type { Change, ChangeResult, PlanResult } from '../support/change.ts'
import { ZkopsError } from '../support/errors.ts'
import { quoted } from '../support/shell-words.ts'
import { ChangeCommand, type ExecutionFlags } from './change-command.ts'
import type { ChangeFlags } from './flags/znode-change.ts'

export type ZnodeChangeResult = (PlanResult | ChangeResult) & ZnodeChangeDetails

/** A command that changes znodes. It prints a preview of the first writes and conflicts before the plan. */
export abstract class ZnodeChangeCommand extends ChangeCommand {
  // The manifest generator stops at the first base class that declares no static properties.
  static override enableJsonFlag = true

  /** Set while the change concerns a single znode. */
  private smallPlan: Omit<SmallPlanOptions, 'target'> | undefined

  /** `subtree` is the parsed path argument of a change that includes its descendants. */
  protected changeOptions({ accept = [], rate, ...flags }: ChangeFlags & ExecutionFlags, subtree?: string) {
    const hasTrailingSlash = subtree !== undefined && this.argv.includes(`${subtree}/`)
    if (hasTrailingSlash && flags.execute && !flags['dry-run']) throw trailingSlashError(subtree)
    return { accept, rate, packetBytes: flags['jute-maxbuffer'], progress: this.progress, hasTrailingSlash }
  }

  /** `confirmation` is the text that the user must type to confirm. A failed check after the change gives exit code 1. */
  protected async applyPrepared(
    { change, details }: PreparedZnodes,
    flags: ExecutionFlags,
    confirmation: string | null = null,
  ): Promise<ZnodeChangeResult> {
    const { style } = this.stdoutTerminal
    const plannedDetails = details()
    const isSmall = isSmallChange(change, plannedDetails, style)
    this.smallPlan = isSmall ? { diff: plannedDetails.diff, showsUndo: flags['dry-run'] } : undefined
    if (!isSmall) this.print(previewText(plannedDetails, style, change.plan.kind))
    if (change.refused === null || plannedDetails.conflictCount > 1) this.print(conflictsText(plannedDetails, 0, style))
    const result = await this.change(change, flags, confirmation)
    // Applying the change can find further conflicts, so the details are read again.
    this.print(conflictsText(details(), plannedDetails.conflictCount, style))
    return { ...result, ...details() }
  }

  /** The planner has made this check, with the members that its own session has reached. */
  protected override async guarded(change: Change): Promise<Change> {
    return change
  }

  protected override planText(result: PlanResult): string {
    if (this.smallPlan === undefined) return super.planText(result)
    const isTargetOnScreen = this.hasAnnouncedTarget && this.stdoutTerminal.isTTY && this.stderrTerminal.isTTY
    const target = isTargetOnScreen ? undefined : (this.targets.shown?.text ?? this.chosenTarget?.description)
    return smallPlanText(result, { ...this.smallPlan, target }, this.stdoutTerminal.style)
  }

  protected override resultText(result: ChangeResult): string {
    return this.smallPlan === undefined ? super.resultText(result) : smallResultText(result, this.stdoutTerminal.style)
  }
}

/** The plan of an unattended change is not read, so a warning would not stop `/app/$UNSET`. */
function trailingSlashError(subtree: string): ZkopsError {
  return new ZkopsError('usage', `ambiguous path "${subtree}/": an empty variable may have left out a name`, {
    hint: `To change all of ${subtree}, pass ${quoted(subtree)} without the slash. Otherwise add the name of the child.`,
  })
}
