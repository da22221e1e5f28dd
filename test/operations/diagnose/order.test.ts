import { expect, test } from 'vitest'
import { orderDiagnosisFindings } from '../../../src/operations/diagnose/ranking/order.ts'
import type { DiagnosisFinding } from '../../../src/operations/diagnose/result.ts'

test('a warning not to stop a server comes first, and is not the cause of its other faults', () => {
  const common = { severity: 'error', message: '', member: '1' } as const
  const findings: readonly DiagnosisFinding[] = [
    { ...common, code: 'health.client-port', source: 'health' },
    { ...common, code: 'diagnose.client-port', source: 'host' },
    { ...common, code: 'health.next-start', source: 'health', evidence: { safeToStop: false } },
  ]
  expect(
    orderDiagnosisFindings([], findings, undefined).map(({ code, consequenceOf }) => [code, consequenceOf]),
  ).toEqual([
    ['health.next-start', undefined],
    ['diagnose.client-port', undefined],
    ['health.client-port', 'diagnose.client-port'],
  ])
})
