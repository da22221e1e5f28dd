import * as Flags from '@oclif/core/flags'
import { changeText, planText } from '../render/common/plan.ts'
import { printable, type Style } from '../render/common/style.ts'
import { type Change, type ChangeResult, NOTHING_APPLIED, type PlanResult, wouldChange } from '../support/change.ts'
import type { ChosenTarget } from '../support/chosen-target.ts'
import { type OutputFlags, ZkopsCommand } from './base-command.ts'
import { ExitCode } from './exit-codes.ts'
import { requireConfirmation } from './flags/accept-loss.ts'
import { podDialog } from './flags/hold.ts'
import { type Keyboard, openKeyboard } from './terminal/keyboard.ts'

export interface ExecutionFlags {
  readonly 'dry-run': boolean
  readonly execute: boolean
  readonly accept?: string | readonly string[] | undefined
}

interface LossFlags extends ExecutionFlags {
  readonly 'accept-loss'?: boolean | undefined
  readonly confirm?: string | undefined
}

/**
 * A command that makes changes. It shows its plan, asks for confirmation, and reports what it applied and verified.
 * Without a terminal, it changes nothing unless --execute is passed.
 */
export abstract class ChangeCommand extends ZkopsCommand {
  static override baseFlags = {
    ...ZkopsCommand.baseFlags,
    'dry-run': Flags.boolean({ summary: 'Show the plan and change nothing.', helpGroup: 'CHANGE' }),
    execute: Flags.boolean({ summary: 'Apply the plan without asking for confirmation.', helpGroup: 'CHANGE' }),
  }

  /**
   * Whether the user must choose between a running server and a neighbour whose unit is disabled. A command clears this
   * if it only purges, writes new files, or continues a journal, which names its server.
   */
  protected needsNamedServer = true

  protected override recordTarget(target: ChosenTarget, flags: OutputFlags): void {
    if (this.needsNamedServer && target.changeAmbiguity !== undefined) throw target.changeAmbiguity
    super.recordTarget(target, flags)
  }

  /**
   * Shows, confirms and applies the plan. A failed check gives exit code 1. At the prompt, the user must type the text
   * `confirmation`, or answer "yes" if that is null.
   */
  protected async change(
    change: Change,
    flags: ExecutionFlags,
    confirmation: string | null = null,
  ): Promise<PlanResult | ChangeResult> {
    const result = await this.changeAsPlanned(change, flags, confirmation)
    // A result without `outcome` is only a plan. A check whose `ok` is null was inconclusive, and is not a failure.
    const hasFailed = 'outcome' in result && result.verified.some(({ ok }) => ok === false)
    if (!hasFailed || result.outcome !== 'done') return result
    process.exitCode = ExitCode.Findings
    if (this.jsonEnabled()) this.note(changeText(result, this.stderrTerminal.style).trimEnd(), 'error')
    return result
  }

  /**
   * Like `change`, but failed checks do not set the exit code. This suits a new snapshot, whose checks describe the
   * input, such as a loss that the user has accepted. A snapshot that differs from the plan is an error instead.
   */
  protected async changeAsPlanned(
    plannedChange: Change,
    flags: ExecutionFlags,
    confirmation: string | null = null,
  ): Promise<PlanResult | ChangeResult> {
    // In a shell, the target was found before this command began.
    if (this.needsNamedServer && this.targets.changeAmbiguity !== undefined) throw this.targets.changeAmbiguity
    const change = await this.guarded(plannedChange, flags)
    const { plan, refused, findings } = change
    const planResult: PlanResult = this.completed({ plan, refused, findings, changed: false })
    this.print(this.planText(planResult))
    if (refused !== null) {
      this.repeatIfUnread((errorStyle) => planText(planResult, errorStyle), true)
      this.suggestAccess(refused.code, refused.why)
      await this.suggestLogin(refused.code)
      process.exitCode = ExitCode.Refused
      return flags.execute ? { ...planResult, outcome: 'refused', ...NOTHING_APPLIED } : planResult
    }

    if (flags['dry-run']) return { ...planResult, changed: wouldChange(change) }
    if (plan.steps.length === 0) return { ...planResult, outcome: 'nothing', ...NOTHING_APPLIED }
    if (!flags.execute && !(await this.confirm(confirmation))) {
      process.exitCode = ExitCode.Refused
      return planResult
    }

    // The plan has to precede the progress messages when both streams share a pipe.
    this.output.flush()
    const applied = this.completed(await change.apply())
    const hasStopped = applied.stopped !== undefined
    // A step that was begun may have had its effect.
    const changed = !hasStopped || applied.stepsDone > 0 || applied.stopped!.step !== undefined
    const result: ChangeResult = { ...planResult, changed, outcome: hasStopped ? 'stopped' : 'done', ...applied }
    process.exitCode = hasStopped ? ExitCode.Stopped : ExitCode.Ok
    this.print(this.resultText(result))
    this.repeatIfUnread((errorStyle) => changeText(result, errorStyle), hasStopped)
    return result
  }

  /**
   * Like `change`, for a change that may lose data. `typed` is the text with which the user accepts the loss. --execute
   * skips the prompt, so that text must then be passed with --confirm.
   */
  protected async changeFiles(
    { typed: confirmation = null, ...change }: Change & { readonly typed?: string | null | undefined },
    flags: LossFlags,
  ): Promise<PlanResult | ChangeResult> {
    if (confirmation !== null && change.refused === null) this.checkConfirmation(flags, confirmation)
    return this.change(change, flags, confirmation)
  }

  /** Throws `usage` if --execute lacks this --confirm. */
  protected checkConfirmation(flags: LossFlags, confirmation: string): void {
    if (!flags.execute) return
    const requiredBy = flags['accept-loss'] ? '--accept-loss with --execute' : '--execute'
    requireConfirmation(requiredBy, flags.confirm, confirmation)
  }

  /** Every change to members passes here, so that none reaches the ensemble of another context or engine. */
  protected async guarded(change: Change, { accept = [] }: ExecutionFlags): Promise<Change> {
    return this.needsNamedServer ? this.targets.guard(change, [accept].flat(), this.signal) : change
  }

  /** Creates the dialog for a change to members that may be pods. The dialog runs each plan through `changeFiles`. */
  protected podDialog(flags: LossFlags): ReturnType<typeof podDialog> {
    return podDialog(
      (change) => this.changeFiles(change, flags),
      (text) => this.print(text),
      this.stdoutTerminal.style,
    )
  }

  /** A plan for files that are read in place names their server, and any other its ensemble. */
  protected planText(result: PlanResult): string {
    return planText(result, this.stdoutTerminal.style, this.targets.shown?.text ?? this.chosenTarget?.description)
  }

  protected resultText(result: ChangeResult): string {
    return changeText(result, this.stdoutTerminal.style)
  }

  /** Repeats the outcome of a change and its undo command on stderr if stdout is closed, or has a failure as JSON. */
  private repeatIfUnread(renderText: (style: Style) => string, isFailure: boolean): void {
    this.output.flush()
    const isUnread = this.isOutputClosed || (isFailure && this.jsonEnabled())
    if (isUnread) this.note(renderText(this.stderrTerminal.style).trimEnd(), 'error')
  }

  private async confirm(confirmation: string | null): Promise<boolean> {
    const keyboard = this.jsonEnabled() ? undefined : openKeyboard()
    if (keyboard === undefined) {
      this.note('No changes were made: cannot ask for confirmation without a terminal or with --json. Pass --execute.')
      return false
    }
    this.output.flush()
    const isConfirmed = await askConfirmation(keyboard, confirmation, this.targets.shown?.name, this.signal).finally(
      keyboard.close,
    )
    if (!isConfirmed) this.note('No changes were made.')
    return isConfirmed
  }
}

/** Prompts for "y" or "yes", or for exactly `expectedText` if that is set. An empty answer or end of input means no. */
async function askConfirmation(
  { input }: Keyboard,
  expectedText: string | null,
  targetName: string | undefined,
  signal: AbortSignal,
): Promise<boolean> {
  const plan = targetName === undefined ? 'this plan' : `this plan to ${printable(targetName)}`
  const question =
    expectedText === null ? `Apply ${plan}? [y/N] ` : `To apply ${plan}, type ${printable(expectedText)}: `
  const { createInterface } = await import('node:readline/promises')
  using prompt = createInterface({ input, output: process.stderr })
  const emptyAnswerOnClose = new Promise<string>((resolve) => prompt.once('close', () => resolve('')))
  const answer = await Promise.race([prompt.question(question, { signal }), emptyAnswerOnClose])
  return expectedText === null ? /^y(es)?$/i.test(answer.trim()) : answer.trim() === expectedText
}
