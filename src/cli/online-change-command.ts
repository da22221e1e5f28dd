import { stepsText } from '../render/config/steps.ts'
import { type PreChecks, prechecksText } from '../render/reconfig/prechecks.ts'
import { configDiffsText } from '../render/roll/config-diffs.ts'
import { rollTimingText } from '../render/roll/roll.ts'
import type { Change, ChangeResult, PlanResult } from '../support/change.ts'
import { ChangeCommand, type ExecutionFlags } from './change-command.ts'

interface PreparedOnlineChange {
  readonly change: Change
  readonly prechecks?: PreChecks
  readonly files?: Parameters<typeof configDiffsText>[0]
  readonly next?: readonly string[]
  /** Writes the plan to a file. */
  readonly save?: (file: string) => Promise<void>
}

export type CheckedResult = (PlanResult | ChangeResult) & {
  readonly prechecks: PreChecks
  /** @description What you have to do, in order: before a refused change, or else after the change. */
  readonly next?: readonly string[]
}

/** A command that changes a live ensemble. A failed check after the change gives exit code 1. */
export abstract class OnlineChangeCommand extends ChangeCommand {
  // The manifest generator stops at the first base class that declares no static properties.
  static override enableJsonFlag = true

  /** Adds the other fields of `prepared` to the result. With `output`, the plan is saved instead of applied. */
  protected async applyPrepared<P extends PreparedOnlineChange>(
    prepared: P,
    flags: ExecutionFlags & { readonly output?: string | undefined },
  ): Promise<(PlanResult | ChangeResult) & Omit<P, 'change' | 'save'>> {
    const { change, save, ...details } = prepared
    const { style } = this.stdoutTerminal
    const outcome = this.completed({ refused: change.refused, findings: change.findings })
    this.print(prechecksText(this.completed(prepared.prechecks ?? []), outcome, style))
    this.print(configDiffsText(prepared.files ?? [], style))
    const { output } = flags
    const { next = [] } = prepared
    const result = await this.change(
      change,
      output === undefined ? flags : { ...flags, 'dry-run': true, execute: false },
    )
    if (output !== undefined && result.refused === null) await save?.(output)
    this.print(rollTimingText(result, style))
    const title = result.refused === null ? 'After the change' : 'The whole change takes these steps'
    if (!('stopped' in result && result.stopped)) this.print(stepsText(title, this.completed({ next }).next))
    return { ...result, ...details }
  }
}
