import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test, vi } from 'vitest'
import type { Journal } from '../../../src/change/ensemble/journal.ts'
import { type OnlineChange, runChange } from '../../../src/change/ensemble/runner.ts'
import type { Stop } from '../../../src/operations/reconfig/apply/stop-plan.ts'
import { stopRemoved } from '../../../src/operations/reconfig/apply/stop-removed.ts'
import type { EnsembleObservation } from '../../../src/operations/reconfig/observe/observe.ts'
import { safeToStop } from '../../../src/operations/reconfig/verify/verify.ts'
import { emptyPlan } from '../../../src/support/change.ts'

const state = mkdtempSync(join(tmpdir(), 'zkops-stop-'))
vi.stubEnv('XDG_STATE_HOME', state)
afterAll(() => rmSync(state, { recursive: true, force: true }))

test('skips a completed step, and leaves a server running unless stopping it is verified as safe', async () => {
  const ran: number[] = []
  const stops = [4, 5, 6, 7].map((id) => ({
    n: id - 3,
    member: { address: { id }, answer: null },
    action: { verb: 'disable', text: 'disable', run: async () => void ran.push(id) },
  })) as unknown as (Stop & { n: number })[]
  const proofs = [4, 5, 6, 7].map((id) => ({ check: safeToStop(id), ok: id === 6 ? null : true, detail: 'not proved' }))
  const { signal } = new AbortController()
  const change: OnlineChange<Journal> = {
    head: { kind: 'reconfig', ensemble: 'prod', members: [], plan: emptyPlan('reconfig remove', {}), data: null },
    resumed: null,
    signal,
    withLock: (work) => work({ session: null, keep: () => Promise.reject(new Error('the lock is not needed')) }),
  }
  const seen = { target: {} } as EnsembleObservation
  const result = await runChange(change, (run) => stopRemoved(stops, proofs, { seen, run, done: new Set([1]), signal }))
  expect(ran).toEqual([5])
  expect(result).toMatchObject({
    open: 2,
    stopped: { code: 'stopped.not-proved', why: expect.stringContaining('server 6') },
  })
})
