/* The result of a single pre-check, and its constructors. All checks before a membership change report in this form. */

import type { Finding } from '../../support/finding.ts'
import { precheckMessage } from '../../support/plan-phrases.ts'
import { type RECONFIG_FINDINGS, reconfigFinding } from './findings.ts'

type WarningCode = keyof typeof RECONFIG_FINDINGS

export interface PreCheck {
  /** The check's label, such as `PRE1` or `joiner 4`. */
  readonly check: string
  readonly about: string
  readonly result: 'passed' | 'warned' | 'refused' | 'not checked'
  readonly detail: string
  /** @description Code of the refusal or finding. */
  readonly code: string | null
}

function checkWith<Code extends [code?: string]>(result: PreCheck['result']) {
  return (check: string, about: string, detail: string, ...[code]: Code): PreCheck => ({
    check,
    about,
    result,
    detail,
    code: code ?? null,
  })
}

export const passed = checkWith<[]>('passed')
export const notChecked = checkWith<[]>('not checked')
export const refused = checkWith<[code: string]>('refused')
export const warned = checkWith<[code: WarningCode]>('warned')

/** Converts a check that warned into a finding. */
export function warningOf({ check, detail, code, result }: PreCheck): readonly Finding[] {
  if (result !== 'warned' || code === null) return []
  return [reconfigFinding(code as WarningCode, 'warning', precheckMessage({ check, detail }))]
}
