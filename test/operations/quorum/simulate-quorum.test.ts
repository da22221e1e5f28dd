import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { listsOf } from '../../../src/cli/flags/common.ts'
import { type SimulateOptions, simulateQuorum } from '../../../src/operations/quorum/simulate.ts'
import { createStyle } from '../../../src/render/common/style.ts'
import { simulationText } from '../../../src/render/quorum/simulate.ts'
import { expectValid } from '../../helpers/assertions/schema.ts'

let folder: string
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'zkops-plan-'))
})
afterAll(() => rmSync(folder, { recursive: true }))

const OPTIONS: SimulateOptions = {
  plan: undefined,
  servers: [],
  method: 'files',
  down: '',
  failures: undefined,
  emptyReturns: false,
}
const simulate = (options: Partial<SimulateOptions>) => simulateQuorum({ ...OPTIONS, ...options })
const plan = async (text: string, options: Partial<SimulateOptions> = {}) => {
  const file = join(folder, 'a.plan')
  writeFileSync(file, text)
  return simulate({ plan: file, ...options })
}
const style = createStyle({ color: false, unicode: false })

test('reports three to five members in one step, as text and as JSON', { tags: ['slow'] }, async () => {
  const result = await simulate({ servers: ['1=zk1,2=zk2,3=zk3', '1=zk1,2=zk2,3=zk3,4=zk4,5=zk5'] })
  expect(result).toMatchObject({
    safe: false,
    example: {
      kind: 'two-leaders',
      step: 1,
      quorums: [
        [2, 3],
        [1, 4, 5],
      ],
    },
    methods: { files: { safe: false }, reconfig: { safe: true, counterexample: null } },
    instead: ['1,2,3', '1,2,3,4', '1,2,3,4,5'],
  })
  await expectValid('quorum-simulate', result)
  expect(simulationText(result, style)).toBe(`\
          zk1  zk2  zk3  zk4  zk5  QUORUM         CAN LOSE
now       *    *    *    .    .    2 of 3 voters  1
1. files  *    *    *    *    *    3 of 5 voters  2  <- here
* voter  o observer  x down  . not a member
unsafe by editing files and restarting one at a time: in step 1, zk2 and zk3 (2 of 3 voters) can form a quorum with the old files while zk1, zk4 and zk5 (3 of 5 voters) form one with the new files: the quorums do not overlap, so there can be two leaders, or a leader that lacks acknowledged writes
safe by reconfig
safe sequence of file edits: 1,2,3 -> 1,2,3,4 -> 1,2,3,4,5
`)
})

test.each([
  [0, 'assuming no failures'],
  [1, 'with any one failure'],
  [2, 'with any 2 failures'],
])('a safe verdict says that it holds for %i failures in a complete sentence', async (failures, ending) => {
  const result = await simulate({ servers: ['1,2,3,4,5', '1,2,3,4,5,6'], method: 'reconfig', failures })
  expect(simulationText(result, style)).toContain(`safe by reconfig: at every point of every step, ${ending}\n`)
})

test('reads a plan file with every kind of line', async () => {
  const result = await plan(`
# zk3 is dead
now 1=zk1:2888:3888 2=zk2:2888:3888, 3=zk3:2888:3888 9=zk9:2888:3888:observer   # with commas or without
down 3
behind 9
empty 9
reconfig 1=zk1:2888:3888 2=zk2:2888:3888 4=zk4:2888:3888;2181
restart server.1 2 4
stop 4
start 4
start-empty 4
`)
  expect(result).toMatchObject({ safe: true, counterexample: null, failures: 0, method: null, methods: null })
  expect(result.steps.map(({ action, survives }) => [action, survives])).toEqual([
    ['now', 0],
    ['reconfig', 1],
    ['restart', 1],
    ['stop', 0],
    ['start', 1],
    ['start', 1],
  ])
  expect(result.names).toEqual({ 1: 'zk1', 2: 'zk2', 3: 'zk3', 4: 'zk4', 9: 'zk9' })
  await expectValid('quorum-simulate', result)
})

test.each([
  ['lists alone', '1,2,3\n1,2,3,4\n', true],
  ['lists as JSON', '[[1,2,3],["1","2","3","4","5"]]', false],
  ['lists in texts', '["1,2,3","1,2,3,4"]', true],
  ['a saved plan', '{"plan":{"base":{"memberships":[[1,2,3],[1,2,3,4]],"down":[4]},"steps":[]}}', false],
  ['the same without its frame', '{"base":{"memberships":[[1,2,3],[1,2,3,4]]}}', true],
])('a file of %s', async (_, text, safe) => {
  expect((await plan(text)).safe).toBe(safe)
})

describe('an invalid plan is reported with its line number', () => {
  test.each([
    ['now 1,2,3\nrecnofig 1,2\n', 'line 2: unknown step "recnofig"'],
    ['reconfig 1,2,3\n', 'line 1: the initial membership must come first'],
    ['now 1\nnow 2\n', 'line 2: the initial membership is specified twice'],
    ['now 1,2,3\nstop zk1\n', 'line 2: invalid server id "zk1"'],
    ['now 1,2,3\n', 'there is no step in'],
    ['# nothing\n', 'there is no membership in'],
    ['{"plan":', 'invalid JSON'],
    ['{}', 'the plan has no base.memberships'],
    ['[[{}]]', 'invalid membership: expected a list of ids or server.N entries'],
  ])('%j', async (text, message) => {
    await expect(plan(text)).rejects.toMatchObject({ code: 'input.plan', message: expect.stringContaining(message) })
  })

  test('rejects an unknown id', async () => {
    await expect(simulate({ servers: ['1,2,3', '1,2,3,4'], down: '44' })).rejects.toMatchObject({
      code: 'usage',
      message: 'server 44 is not in any membership of the plan',
      hint: 'Use one of these ids: 1, 2, 3, 4.',
    })
    await expect(plan('now 1,2,3\nrestart 5\n')).rejects.toMatchObject({ code: 'usage' })
  })

  test('rejects no input, a single list, both inputs, and a missing file', async () => {
    await expect(simulate({})).rejects.toMatchObject({ code: 'usage' })
    await expect(simulate({ servers: ['1,2,3'] })).rejects.toMatchObject({ code: 'usage' })
    await expect(simulate({ plan: 'x', servers: ['1', '2'] })).rejects.toMatchObject({ code: 'usage' })
    await expect(simulate({ plan: join(folder, 'none') })).rejects.toMatchObject({ code: 'input.missing' })
  })
})

test.each([
  ['--servers 1,2,3 --servers 1,2', ['1,2,3', '1,2']],
  ['--servers 1,2,3 1,2', ['1,2,3', '1,2']],
  ['--servers=1,2,3 --json --servers=1', ['1,2,3', '1']],
  ['--servers 1 2 3 --down 4 --servers 1 2', ['1,2,3', '1,2']],
  ['--servers 1 --servers 1,2 -- --servers 3', ['1', '1,2']],
])('%s are lists', (words, lists) => {
  expect(listsOf(words.split(' '), '--servers')).toEqual(lists)
})
