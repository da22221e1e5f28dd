/* Two inventories whose ensembles have the same name share no record on this machine. The members are mocks. */

import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import { journalsOf } from '../../src/change/ensemble/find.ts'
import { runChange } from '../../src/change/ensemble/runner.ts'
import { type EnsembleName, ensembleName, isSameEnsemble } from '../../src/ensemble/identity.ts'
import { ownerOf, stateFileFor } from '../../src/ensemble/state/state-owner.ts'
import { checkHealth } from '../../src/operations/health/check.ts'
import { forgetEnsemble } from '../../src/operations/sandbox/forget.ts'
import { LOSES_NOTHING, makePlan } from '../../src/support/change.ts'
import { writeWindowFile } from '../helpers/builders/window-file.ts'
import { findTarget } from '../helpers/cli/target.ts'
import { FakeEnsemble } from '../helpers/mocks/fake-ensemble.ts'

const HOSTS: EnsembleName = { ensemble: 'main', members: ['a:1', 'b:1'], inventory: '/prod.yaml' }
const PODS: EnsembleName = { ...HOSTS, route: 'prod' }
const OTHER = { inventory: '/other.yaml' }

test.each([
  ['other hosts in another inventory', HOSTS, { ...OTHER, members: ['c:1'] }, false],
  ['new hosts in the same entry', HOSTS, { members: ['c:1'] }, true],
  ['a shared host under another name', HOSTS, { ...OTHER, ensemble: 'x', members: ['b:1'] }, true],
  ['a shared host in a connect string', PODS, { ensemble: 'b:1', inventory: undefined, route: undefined }, true],
  ['the same pod names in another namespace', PODS, { ensemble: 'staging', route: 'staging' }, false],
  ['the same pod names and exec in another inventory', PODS, OTHER, false],
  ['an inventory that was moved', { ...PODS, inventory: '/gone.yaml' }, OTHER, true],
  ['a corrected exec', PODS, { route: 'corrected' }, true],
  ['a renamed entry', PODS, { ensemble: 'prod' }, true],
  ['the name in a record of an earlier release', { ensemble: 'main', members: [] }, OTHER, true],
])('%s', (_name, stored, changed, expected) => {
  expect(isSameEnsemble(stored, { ...stored, ...changed }, (file) => file !== '/gone.yaml')).toBe(expected)
})

describe('two ensembles with one name', { tags: ['slow'] }, () => {
  const { signal } = new AbortController()
  let home: string
  let first: FakeEnsemble
  let second: FakeEnsemble
  beforeEach(async () => {
    home = mkdtempSync(join(tmpdir(), 'zkops-identity-'))
    vi.stubEnv('XDG_STATE_HOME', home)
    vi.stubEnv('ZKOPS_MAINTENANCE_DIR', join(home, 'shared'))
    first = await FakeEnsemble.start('timeout: 5s')
    second = await FakeEnsemble.start('timeout: 5s')
    await second.lead(3)
  })
  afterEach(async () => {
    await Promise.all([first, second].map((ensemble) => ensemble[Symbol.asyncDispose]()))
    vi.unstubAllEnvs()
    rmSync(home, { recursive: true })
  })

  async function check({ inventory }: { inventory: string }, more: { state?: string; server?: number } = {}) {
    const live = await findTarget({ inventory })
    const options = { live, state: undefined, server: undefined, local: false, splayMs: 0, signal, ...more }
    const { state, findings, silence } = await checkHealth({ ...options, only: [], skip: [], warn: [], critical: [] })
    const codes = findings.map(({ code }) => code).filter((code) => /leader-changed|state-/.test(code))
    return { state: state!, codes, silence }
  }

  test.each([undefined, 1])('each keep their own health state (server %s)', async (server) => {
    const only = server === undefined ? {} : { server }
    const [a, b] = [await check(first, only), await check(second, only)]
    expect(basename(a.state)).toBe(server === undefined ? 'prod.json' : 'prod.server-1.json')
    expect(b.state).not.toBe(a.state)
    expect([await check(first, only), await check(second, only)]).toEqual([a, b])
    rmSync(a.state)
    expect(await check(second, only)).toEqual({ ...b, codes: [] })
  })

  test('the state of an earlier release stays with its hosts, whichever is checked first', async () => {
    const { state } = await check(first)
    writeFileSync(state, JSON.stringify({ ...JSON.parse(readFileSync(state, 'utf8')), owner: undefined }))
    expect((await check(second)).codes).toEqual([])
    await first.lead(1)
    expect(await check(first)).toMatchObject({ state, codes: ['health.leader-changed'] })
  })

  test('a state file that is passed to both is ignored', async () => {
    const state = join(home, 'one.json')
    await check(first, { state })
    expect((await check(second, { state })).codes).toEqual(['health.state-ignored'])
  })

  test('a window file applies to its hosts, also through a copy of the inventory', async () => {
    const copy = { inventory: join(home, 'copy.yaml') }
    cpSync(first.inventory, copy.inventory)
    const { target } = await findTarget({ inventory: first.inventory })
    writeWindowFile(`${stateFileFor(target, undefined)}.silence`, { why: 'patching', owner: ownerOf(target) })
    const whys = async () => [await check(second), await check(copy)].map(({ silence }) => silence?.why)
    expect([await whys(), await whys()]).toEqual([0, 1].map(() => [undefined, 'patching']))
  })

  test('have their own locks and journals, and are forgotten separately', async () => {
    const nameOf = async ({ inventory }: FakeEnsemble) => ensembleName((await findTarget({ inventory })).target)
    const [a, b] = [await nameOf(first), await nameOf(second)]
    const plan = makePlan({ kind: 'test', base: {}, steps: [], loses: LOSES_NOTHING, undo: 'none' })
    const change = (name: EnsembleName, work: () => Promise<void>) =>
      runChange(
        {
          head: { kind: 'roll', ...name, plan, data: null },
          resumed: null,
          signal,
          withLock: (run) => run({ session: null, keep: async () => {} }),
        },
        work,
      )
    await change(a, async () => {
      await expect(change(a, async () => {})).rejects.toMatchObject({ code: 'refused.locked' })
      await change(b, async () => {})
    })
    expect([await journalsOf(a), await journalsOf(b)]).toMatchObject([
      [{ members: a.members }],
      [{ members: b.members }],
    ])
    const states = [(await check(first)).state, (await check(second)).state]
    await forgetEnsemble(b)
    expect(states.map((file) => existsSync(file))).toEqual([true, false])
    expect([(await journalsOf(a)).length, (await journalsOf(b)).length]).toEqual([1, 0])
  })
})
