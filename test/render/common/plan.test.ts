import { expect, test } from 'vitest'
import { checksText } from '../../../src/render/common/checks.ts'
import { changeText, planText } from '../../../src/render/common/plan.ts'
import { createStyle } from '../../../src/render/common/style.ts'
import { emptyPlan, LOSES_NOTHING, NOTHING_APPLIED } from '../../../src/support/change.ts'
import { gapField, SETUP_GAPS } from '../../../src/support/setup-gaps.ts'

const style = createStyle({ color: false, unicode: true })
const steps = [{ n: 1, action: 'restart', target: 'server 1', detail: '', reversible: true }]
const planned = { plan: { ...emptyPlan('roll restart', {}, 'nothing'), steps }, refused: null, findings: [] }

test('a change that fails within a step names that step', () => {
  const stopped = { code: 'stopped.not-back', why: 'server 1 is down', hint: 'Start it.', step: 1 }
  const text = changeText({ ...planned, ...NOTHING_APPLIED, outcome: 'stopped', stopped }, style)
  expect(text).toMatch(/^stopped in step 1: server 1 is down/)
})

test('an open-ended loss has no size', () => {
  const plan = { ...planned.plan, loses: { ...LOSES_NOTHING, firstZxid: 0x400000213n } }
  expect(planText({ ...planned, plan }, style)).toContain('loses: transactions from 0x400000213 on (total unknown)\n')
})

test('a purge loses only history', () => {
  const loses = { ...LOSES_NOTHING, txns: 2, firstZxid: 1n, lastZxid: 2n }
  const plan = { ...planned.plan, kind: 'data purge', loses }
  expect(planText({ ...planned, plan }, style)).toContain('loses: no current data, only the history of 2 transactions')
})

const verbose = { ...style, verbose: true }
const planOf = (kind: string, action: string, targets: readonly string[]) => {
  const steps = targets.map((target, i) => ({ n: i + 1, action, target, detail: '9 bytes', reversible: false }))
  return { ...planned, plan: { ...planned.plan, kind, steps } }
}
const FILES = ['out/1/a', 'out/1/b', 'out/2/a', 'out/2/b', 'out/10/a']

test('many new files are one step, unless --verbose is given', () => {
  expect(planText(planOf('config joiner', 'write', FILES), style)).toContain('  1-5. write  5 files in out (--verbose')
  expect(planText(planOf('config joiner', 'write', FILES), verbose)).toContain('  5. write  out/10/a  9 bytes\n')
})

test.each(['delete', 'remove', 'replace', 'move away'])('lists every file of a "%s" step', (action) => {
  const text = planText(planOf('data undo', action, FILES), style)
  for (const file of FILES) expect(text).toContain(`${action}  ${file}`)
})

test('a purge names its files, or the range of many', () => {
  const logs = Array.from({ length: 12 }, (_, i) => `d/log.${i + 1}`)
  const purge = planOf('data purge', 'delete', ['d/snapshot.0', 'd/snapshot.5', ...logs])
  expect(planText(purge, style)).toContain(
    '  delete 2 snapshots: d/snapshot.0, snapshot.5\n  delete 12 logs: d/log.1 to log.12\n',
  )
  expect(planText(purge, verbose).match(/\. delete/g)).toHaveLength(14)
})

test('a plan counts the checks that passed and shows its other notes', () => {
  const notes = ['checked: one; two (a; b)', 'not checked: three', 'checked: four (a firewall cannot be detected)']
  const noted = { ...planned, plan: { ...planned.plan, notes } }
  expect(planText(noted, style).match(/(?<=note: {2}).*/g)).toEqual([
    'not checked: three',
    '3 pre-checks passed (--verbose for details)',
  ])
  expect(planText(noted, verbose).match(/(?<=note: {2}).*/g)).toEqual(notes)
})

test('after a change, failures come first, and only checks that passed completely are counted', () => {
  const verified = [
    { check: 'a', ok: true, detail: 'fine' },
    { check: 'b', ok: true, detail: 'fine on server 1; not checked on servers 2', isNotable: true },
    { check: 'c', ok: null, detail: 'no answer' },
    { check: 'd', ok: false, detail: 'wrong' },
  ]
  expect(checksText(verified, style).split('\n')).toEqual([
    'FAILED: d: wrong',
    'not checked: c: no answer',
    'verified: b: fine on server 1; not checked on servers 2',
    'verified: 1 more check passed (--verbose for details)',
    '',
  ])
  expect(checksText(verified, verbose)).toContain('verified: a: fine\n')
})

test.each(Object.values(SETUP_GAPS))(
  '"%s" shares the line of counts, unless a member has failed for another reason',
  (gap) => {
    const texts = (where: string, options = style, reasons: string[] = [gap]): string[] => [
      planText({ ...planned, plan: { ...planned.plan, notes: [`not checked: whether a; b: ${where}`] } }, options),
      checksText(
        ['a', 'b'].map((check) => ({ check, ok: null, detail: where, ...gapField(reasons) })),
        options,
      ),
    ]
    for (const text of texts(`servers 1, 2 (${gap})`)) {
      expect(text.match(/^.*not checked.*$/gm)).toEqual([expect.stringMatching(/passed; not checked: \w/)])
    }
    for (const text of texts(`server 1 (${gap}); server 2 (ssh failed)`, style, [gap, 'ssh failed']))
      expect(text).toContain('server 2 (ssh failed)')
    for (const text of texts(`servers 1, 2 (${gap})`, verbose)) expect(text).toContain(gap)
    expect(checksText([{ check: 'a', ok: false, detail: gap, ...gapField([gap]) }], style)).toBe(`FAILED: a: ${gap}\n`)
  },
)

test('a plan names each subject that was not checked once', () => {
  const { noHost, noUnit, noExec } = SETUP_GAPS
  const notes = [noHost, noUnit, noExec, noHost].map((gap) => `not checked: whether a; b: server 1 (${gap})`)
  expect(planText({ ...planned, plan: { ...planned.plan, notes } }, style)).toContain(
    '0 pre-checks passed; not checked: restart, disks, reboot, peer ports; to check more, ',
  )
})

test('a verification has no labels and no standing reminder, and names the step that adds most', () => {
  const verified = [
    { check: 'POST1 the same configuration', ok: false, detail: 'server 3 does not answer' },
    { check: 'POST4 votes as planned', ok: null, detail: 'reworded (freely)', gap: 'noVotes' as const },
    { check: 'POST5 one epoch', ok: true, detail: 'counted, even if it says POST7 or not checked' },
    { check: 'POST6 files on disk', ok: null, detail: `${SETUP_GAPS.noFiles} servers 1, 2`, gap: 'noFiles' as const },
    {
      check: 'safe to stop server 4',
      ok: true,
      detail: 'verified by POST1 to POST3; it runs (POST7: stop it)',
      isNotable: true,
    },
    {
      check: 'POST8 clients',
      ok: null,
      detail: 'update connect strings; once retired, delete server 4 from a.yaml',
      next: 'once retired, delete server 4 from a.yaml',
    },
  ]
  expect(checksText(verified, style).split('\n')).toEqual([
    'FAILED: the same configuration: server 3 does not answer',
    'verified: safe to stop server 4: it runs (stop it)',
    'verified: 1 more check passed; not checked: votes as planned, files on disk; to check more, enable the AdminServer (--verbose for details)',
    'next: once retired, delete server 4 from a.yaml',
    '',
  ])
  for (const { check, detail } of verified) expect(checksText(verified, verbose)).toContain(`${check}: ${detail}\n`)
})

test('the plan of a roll omits what every roll would say', () => {
  const plan = { ...planned.plan, undo: 'nothing to undo: a restart changes no settings' }
  const local = { code: 'roll.unverified-executor', severity: 'info', message: 'not checked in advance' } as const
  expect(
    planText({ plan, refused: null, findings: [local] }, style)
      .split('\n')
      .slice(2),
  ).toEqual(['  note:  0 pre-checks passed; not checked: the target of the commands (--verbose for details)', ''])
  expect(planText({ plan, refused: null, findings: [{ ...local, severity: 'warning' }] }, style)).toContain('advance')
  expect(planText({ plan, refused: null, findings: [local] }, verbose)).toMatch(/advance.*loses: nothing.*undo: /s)
})

test('a stopped roll says which members are serving', () => {
  const verified = [
    { check: 'the ensemble has a quorum', ok: true, detail: '2 of 3 members are serving', isNotable: true },
  ]
  expect(checksText(verified, style)).toBe('verified: the ensemble has a quorum: 2 of 3 members are serving\n')
})
