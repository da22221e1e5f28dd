import { afterEach, expect, test } from 'vitest'
import { type CheckedResult, OnlineChangeCommand } from '../../src/cli/online-change-command.ts'
import { type Applied, LOSES_NOTHING, makePlan } from '../../src/support/change.ts'

const exitCode = process.exitCode
afterEach(() => {
  process.exitCode = exitCode
})

const step = { action: 'stop', target: 'server 3', detail: 'systemctl stop zookeeper', reversible: true }
const plan = makePlan({ kind: 'reconfig remove', base: {}, steps: [step], loses: LOSES_NOTHING, undo: 'nothing' })

test.each<[string, Partial<Applied>, number]>([
  ['what holds afterwards', { verified: [{ check: 'POST1', ok: true, detail: '' }] }, 0],
  ['what does not', {}, 1],
  ['a stop half-way', { stopped: { code: 'stopped.not-proved', why: 'server 3 runs on', hint: '' } }, 6],
])('%s: %j → %i', async (_, given, code) => {
  const applied = { stepsDone: 1, verified: [{ check: 'POST1', ok: false, detail: '' }], journal: null, undo: null }
  class Command extends OnlineChangeCommand {
    async run(): Promise<CheckedResult> {
      await this.parse(Command)
      const change = { plan, refused: null, findings: [], apply: async () => ({ ...applied, ...given }) }
      return this.applyPrepared({ change, prechecks: [], save: async () => {} }, { 'dry-run': false, execute: true })
    }
  }
  await Command.run([], process.cwd())
  expect(process.exitCode).toBe(code)
})
