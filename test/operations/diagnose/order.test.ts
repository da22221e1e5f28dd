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

const unsaved = (member: string, more: object = {}): DiagnosisFinding => ({
  code: 'data.save-tree',
  severity: 'error',
  source: 'host',
  member,
  message: `do not stop server ${member}`,
  evidence: { safeToStop: false },
  ...more,
})

const codesOf = (findings: readonly DiagnosisFinding[]): string[] =>
  orderDiagnosisFindings([], findings, undefined).map(({ code }) => code)

test('only the full disk of the same member precedes a warning not to stop it', () => {
  const fullDisk: DiagnosisFinding = {
    code: 'data.disk-full',
    severity: 'error',
    source: 'host',
    member: '1',
    message: '',
  }
  expect(codesOf([unsaved('1'), fullDisk])).toEqual(['data.disk-full', 'data.save-tree'])
  expect(codesOf([fullDisk, unsaved('2')])).toEqual(['data.save-tree', 'data.disk-full'])
})

test('each member has one warning not to stop it', () => {
  const ofHealth = unsaved('1', { code: 'health.next-start', source: 'health' })
  expect(codesOf([unsaved('1'), ofHealth])).toEqual(['health.next-start'])
  expect(codesOf([unsaved('2'), ofHealth])).toEqual(['data.save-tree', 'health.next-start'])
})

test.each([{ code: 'health.pod-unready' }, { code: 'health.member-unreachable', evidence: { nodeSilent: true } }])(
  '$code of a pod precedes an earlier restart, and explains the Service',
  (ofPod) => {
    const common = { severity: 'warning', message: '', member: '1', source: 'health' } as const
    const service = { code: 'health.service-unready', severity: 'error', message: '', source: 'health' } as const
    const restart = { ...common, code: 'diagnose.fatal-error', source: 'host', past: true } as const
    expect(orderDiagnosisFindings([], [service, { ...common, ...ofPod }], undefined, [restart])).toMatchObject([
      ofPod,
      { code: service.code, consequenceOf: ofPod.code },
      restart,
    ])
  },
)
