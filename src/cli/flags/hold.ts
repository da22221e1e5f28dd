/* The flag that lets a change hold pods, and the output around such a change. */

import * as Flags from '@oclif/core/flags'
import { checksText } from '../../render/common/checks.ts'
import { printable, type Style } from '../../render/common/style.ts'
import type { Change, ChangeResult, Check, PlanResult } from '../../support/change.ts'
import { ExitCode } from '../exit-codes.ts'

export const HOLD = {
  hold: Flags.boolean({ summary: 'Hold and release pods by patching their StatefulSet.' }),
}

type Result = PlanResult | ChangeResult

/** A member that is not verified gives exit code 1, also if it only waits for its release. */
export function podDialog(apply: (change: Change) => Promise<Result>, print: (text: string) => void, style: Style) {
  return {
    async change(change: Change & { readonly awaitsRelease?: boolean }): Promise<Result> {
      const result = await apply(change)
      if (change.awaitsRelease && 'outcome' in result && result.outcome === 'done') process.exitCode = ExitCode.Findings
      return result
    },
    showChecks(checks: readonly Check[]): void {
      const completedChecks = checks.map((check) => ({ ...check, detail: style.advice(check.detail) }))
      print(checksText(completedChecks, { ...style, verbose: true }))
      if (checks.some(({ ok }) => ok === false)) process.exitCode = ExitCode.Findings
    },
    showCommands(title: string, lines: readonly string[]): void {
      print(`\n${printable(title)}\n${lines.map((line) => `  ${printable(line)}`).join(' &&\n')}\n`)
    },
  }
}
