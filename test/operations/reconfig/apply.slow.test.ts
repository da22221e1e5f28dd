import { mkdirSync, mkdtempSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { hostname, tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest'
import { abortChange } from '../../../src/change/ensemble/abort.ts'
import { listJournals } from '../../../src/change/ensemble/find.ts'
import { journalsDirectory, progressOf } from '../../../src/change/ensemble/journal.ts'
import { changesOf } from '../../../src/change/ensemble/status.ts'
import { type PreparedReconfig, prepareReconfig } from '../../../src/operations/reconfig/change.ts'
import { sameMembership } from '../../../src/operations/reconfig/observe/current-state.ts'
import type { Acceptable } from '../../../src/operations/reconfig/plan/refusals.ts'
import { prepareSaved, readSavedPlan } from '../../../src/operations/reconfig/plan/saved-plan.ts'
import type { Request } from '../../../src/operations/reconfig/requested.ts'
import { prepareResume } from '../../../src/operations/reconfig/resume.ts'
import { parseMembership } from '../../../src/quorum/membership.ts'
import { hex64 } from '../../../src/support/bigint.ts'
import { findTarget } from '../../helpers/cli/target.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { Crash, type ModelEnsemble, modelEnsemble, PASSWORD } from '../../helpers/mocks/model-ensemble.ts'
import { useTestClock } from '../../helpers/runner/test-clock.ts'

const time = useTestClock()

const model = vi.hoisted(() => ({ ensemble: undefined as unknown as ModelEnsemble }))
vi.mock('../../../src/net/client/session.ts', () => ({
  withSession: (...args: Parameters<ModelEnsemble['withSession']>) => model.ensemble.withSession(...args),
}))

// The model has neither hosts nor trees to compare.
vi.mock('../../../src/hosts/survey/survey.ts', async (original) => ({
  ...(await original<object>()),
  surveyHost: async () => ({ survey: undefined }),
}))
vi.mock('../../../src/znodes/members/gate.ts', () => ({
  checkMemberData: async () => ({ answer: 'unknown', detail: 'mock' }),
}))

const state = mkdtempSync(join(tmpdir(), 'zkops-apply-'))
vi.stubEnv('XDG_STATE_HOME', state)
vi.stubEnv('ZKOPS_PASSWORD', PASSWORD)
beforeAll(async () => {
  model.ensemble = await modelEnsemble([1, 2, 3, 4, 5, 6])
})
afterAll(async () => {
  await model.ensemble[Symbol.asyncDispose]()
  rmSync(state, { recursive: true, force: true })
})
beforeEach(() => rmSync(journalsDirectory(), { recursive: true, force: true }))

interface Scenario {
  readonly title: string
  readonly voters: readonly number[]
  readonly observers?: readonly number[]
  readonly down?: readonly number[]
  readonly request: () => Request
  readonly accept?: readonly Acceptable[]
  /** Lines afterwards. */
  readonly to: () => readonly string[]
  readonly steps: number
}

const line = (id: number, role?: string) => model.ensemble.servers.get(id)!.line(role)
const moved = (id: number) => line(id).replace(/:2000\d:/, `:${21_000 + id}:`)
const voters = (...ids: readonly number[]) => ids.map((id) => line(id))

const SCENARIOS: readonly Scenario[] = [
  {
    title: 'a server joins',
    voters: [1, 2, 3],
    request: () => ({ kind: 'add', servers: [line(4)], specs: [] }),
    to: () => voters(1, 2, 3, 4),
    steps: 1,
  },
  {
    title: 'the leader leaves, and its answer is lost',
    voters: [1, 2, 3, 4],
    request: () => ({ kind: 'remove', ids: ['4'] }),
    accept: ['leader'],
    to: () => voters(1, 2, 3),
    steps: 1,
  },
  {
    title: 'an observer gets a vote in two steps',
    voters: [1, 2, 3],
    observers: [4],
    request: () => ({ kind: 'role', id: '4', role: 'participant' }),
    to: () => voters(1, 2, 3, 4),
    steps: 2,
  },
  {
    title: 'a dead member is replaced',
    voters: [1, 2, 3],
    down: [1],
    request: () => ({ kind: 'replace', id: '1', by: line(5) }),
    to: () => voters(2, 3, 5),
    steps: 1,
  },
  {
    title: 'two move, one leaves, one comes: three steps',
    voters: [1, 2, 3, 4, 5],
    request: () => ({ kind: 'apply', entries: [moved(1), moved(2), ...voters(3, 5, 6)] }),
    to: () => [moved(1), moved(2), ...voters(3, 5, 6)],
    steps: 3,
  },
]

const CONTEXT = { prompt: () => Promise.reject(new Error('asked')), signal: new AbortController().signal }
const live = () => findTarget({ connect: model.ensemble.connect, authUser: 'super', timeoutMs: 2000 })

function begin({ voters: ids, observers, down = [] }: Scenario): ModelEnsemble {
  const { ensemble } = model
  ensemble.begin(ids, observers)
  for (const id of down) ensemble.servers.get(id)!.up = false
  return ensemble
}

const prepare = async ({ request, accept = [] }: Scenario): Promise<PreparedReconfig> =>
  prepareReconfig({ live: await live(), request: request(), accept, strict: false }, CONTEXT)

const resume = async (): Promise<PreparedReconfig> =>
  prepareResume({ live: await live(), journal: undefined, accept: [], strict: false }, CONTEXT)

const isThere = (scenario: Scenario) =>
  sameMembership(parseMembership(model.ensemble.lines), parseMembership(scenario.to()))

/** The process that was killed is this one, which goes on: its journals are made those of one that is gone. */
async function forget(): Promise<void> {
  for (const { file } of await listJournals()) {
    writeFileSync(file, readFileSync(file, 'utf8').replaceAll(`"pid":${process.pid},`, '"pid":4194305,'))
  }
}

test('verification waits for a new observer that is still in an election', async () => {
  const scenario: Scenario = {
    title: 'an observer joins',
    voters: [1, 2, 3],
    request: () => ({ kind: 'add', servers: [line(4, 'observer')], specs: [] }),
    to: () => [...voters(1, 2, 3), line(4, 'observer')],
    steps: 1,
  }
  const ensemble = begin(scenario)
  const { change } = await prepare(scenario)
  let rejoined = false
  Object.defineProperty(ensemble.servers.get(4), 'looking', {
    configurable: true,
    get: () => ensemble.changes > 0 && !rejoined,
  })
  onTestFinished(() => void delete ensemble.servers.get(4)!.looking)
  time.after(10_000, () => (rejoined = true))
  const { verified } = await change.apply()
  expect(verified.slice(0, 2)).toMatchObject([{ ok: true, detail: expect.stringContaining('4 of 4') }, { ok: true }])
})

describe.each(SCENARIOS)('$title', (scenario) => {
  test('is applied, verified and finished', async () => {
    const ensemble = begin(scenario)
    const { change, prechecks } = await prepare(scenario)
    expect(prechecks.filter(({ result }) => result === 'refused')).toEqual([])
    expect([change.refused, change.plan.steps.length]).toEqual([null, scenario.steps])
    const { verified, stepsDone, journal } = await change.apply()
    expect(isThere(scenario)).toBe(true)
    expect([stepsDone, ensemble.changes]).toEqual([scenario.steps, scenario.steps])
    expect(verified.filter(({ ok }) => ok === false)).toEqual([])
    const [one] = await listJournals()
    expect([one!.file, progressOf(one!).outcome]).toEqual([journal, 'done'])
    expect(readFileSync(journal!, 'utf8')).not.toContain(PASSWORD)
  })

  test.each(['lost-before', 'lost-after'] as const)('although the responses are %s', async (answer) => {
    const ensemble = begin(scenario)
    ensemble.answers = [answer, answer]
    await (await prepare(scenario)).change.apply()
    expect([isThere(scenario), ensemble.changes]).toEqual([true, scenario.steps])
  })

  test('resumes after a kill at any operation, and applies each step once', { timeout: 600_000 }, async () => {
    begin(scenario)
    await (await prepare(scenario)).change.apply()
    const all = model.ensemble.operations
    const stride = FULL ? 1 : Math.ceil(all / 5)
    for (let at = 1; at <= all; at += stride) {
      for (const after of [false, true]) {
        rmSync(journalsDirectory(), { recursive: true, force: true })
        const title = `${after ? 'behind' : 'before'} operation ${at} of ${all}`
        const ensemble = begin(scenario)
        ensemble.crash = { at, after }
        const killed = async () => (await prepare(scenario)).change.apply()
        await expect(killed(), title).rejects.toBeInstanceOf(Crash)
        ensemble.crash = null
        await forget()
        const { changes } = await changesOf('reconfig', { live: await live(), all: false })
        const again = changes.length > 0 ? await resume() : await prepare(scenario)
        expect(again.change.refused, title).toBe(null)
        const { verified } = await again.change.apply()
        expect(
          verified.filter(({ ok }) => ok === false),
          title,
        ).toEqual([])
        expect([isThere(scenario), ensemble.changes], title).toEqual([true, scenario.steps])
        const whole = Array.from({ length: scenario.steps }, (_, i) => i + 1)
        expect([...progressOf((await listJournals())[0]!).done].sort(), title).toEqual(whole)
        expect((await changesOf('reconfig', { live: await live(), all: false })).changes, title).toEqual([])
      }
    }
  })
})

const ROLE = SCENARIOS[2]!

describe('an unfinished change', () => {
  const stop = async () => {
    const ensemble = begin(ROLE)
    const { change } = await prepare(ROLE)
    // the one that comes back goes down in between
    const original = ensemble.withSession
    const watched = vi.spyOn(ensemble, 'withSession').mockImplementation((...args) => {
      if (ensemble.changes === 1 && ensemble.crash === null)
        ensemble.crash = { at: ensemble.operations + 4, after: false }
      return original(...args)
    })
    await expect(change.apply()).rejects.toBeInstanceOf(Crash)
    watched.mockRestore()
    ensemble.crash = null
    await forget()
    return ensemble
  }

  test('blocks other changes, is reported to other users, and can be aborted', async () => {
    const ensemble = await stop()
    expect(ensemble.changes).toBe(1)
    const other = await prepare({ ...SCENARIOS[0]!, request: () => ({ kind: 'add', servers: [line(5)], specs: [] }) })
    expect(other.change.refused).toMatchObject({ code: 'refused.unfinished' })
    const { changes } = await changesOf('reconfig', { live: await live(), all: false })
    expect(changes.map(({ running, steps }) => [running, steps.map((one) => one.state)])).toEqual([
      [false, ['done', expect.stringMatching(/open|unknown/)]],
    ])

    Object.assign(ensemble, { lines: voters(1, 2), version: ensemble.version + 100n })
    const moved = await resume()
    expect(moved.change.refused).toMatchObject({ code: 'refused.moved' })
    const aborted = await abortChange('reconfig', { live: await live(), journal: undefined })
    expect(aborted.undo).toMatch(/^zkops reconfig apply --servers \S/)
    expect((await changesOf('reconfig', { live: await live(), all: false })).changes).toEqual([])
    expect((await changesOf('reconfig', { live: await live(), all: true })).changes.length).toBe(1)
    expect((await abortChange('reconfig', { live: await live(), journal: undefined })).change).toBe(null)
    expect((await resume()).change.plan.steps).toEqual([])
  })

  test('is stopped by a concurrent membership change', async () => {
    const ensemble = begin(ROLE)
    const { change } = await prepare(ROLE)
    const original = ensemble.withSession
    const watched = vi.spyOn(ensemble, 'withSession').mockImplementation((...args) => {
      if (ensemble.changes === 1) Object.assign(ensemble, { version: ensemble.version + 1n, lines: voters(1, 2) })
      if (ensemble.changes === 1) ensemble.changes = 2
      return original(...args)
    })
    await expect(change.apply()).rejects.toMatchObject({
      code: 'stopped.moved',
      hint: expect.stringContaining('zkops reconfig abort'),
    })
    watched.mockRestore()
  })
})

/** The journal of an installation and three requests, with the fields and step numbers that release 0.5.0 writes. */
function writeReleasedJournal(memberships: readonly (readonly string[])[], entries: readonly string[]): void {
  const { connect, version } = model.ensemble
  const steps = [
    ['install', 'server 6 (127.0.0.1)'],
    ['start', 'server 6'],
    ...memberships.slice(1).map(() => ['reconfig', connect]),
  ].map(([action, target], i) => ({ n: i + 1, action, target, detail: '', reversible: true }))
  const base = { ensemble: connect, version: hex64(version), memberships, down: [], behind: [] }
  const at = '2026-12-30T10:00:00.000Z'
  const head = {
    zkopsJournal: 1,
    id: '20261230T100000Z-reconfig-0a1b2c3d',
    kind: 'reconfig',
    ensemble: connect,
    members: connect.split(','),
    flags: ` --connect ${connect}`,
    plan: { id: `sha256:${'0'.repeat(64)}`, kind: 'reconfig apply', base, steps, loses: {}, undo: 'none' },
    data: { accept: [], steps: [], stop: false },
    startedAt: at,
    by: { user: 'operator', host: hostname(), pid: 4194305, startedAt: at },
  }
  const lines = entries
    .map((entry) => entry.split(' '))
    .map(([event, n]) => ({ at, event, step: Number(n), detail: '' }))
  mkdirSync(journalsDirectory(), { recursive: true })
  const text = [head, ...lines].map((fields) => `${JSON.stringify(fields)}\n`).join('')
  writeFileSync(join(journalsDirectory(), `${head.id}.jsonl`), text)
}

test.each([
  [0, 'begin 1, done 1, begin 2', 'done 2, begin 3, done 3, begin 4, done 4, begin 5, done 5'],
  [1, 'begin 1, done 1, begin 2, done 2, begin 3', 'done 3, begin 4, done 4, begin 5, done 5'],
  [3, 'begin 1, done 1, begin 2, done 2, begin 3, done 3, begin 4, done 4, begin 5', 'done 5'],
])('a journal of 0.5.0 is resumed after %i requests, under its own step numbers', async (applied, before, after) => {
  const scenario = SCENARIOS[4]!
  const ensemble = begin(scenario)
  const memberships = (await prepare(scenario)).change.plan.base.memberships as string[][]
  writeReleasedJournal(memberships, before.split(', '))
  ensemble.lines = memberships[applied]!
  const { change } = await resume()
  expect(change.refused).toBeNull()
  await change.apply()
  const [journal] = await listJournals()
  const recorded = journal!.entries.flatMap((entry) => ('step' in entry ? `${entry.event} ${entry.step}` : []))
  expect(recorded.join(', ')).toBe(`${before}, ${after}`)
  expect([isThere(scenario), ensemble.changes, progressOf(journal!).outcome]).toEqual([true, 3 - applied, 'done'])
})

test('a wrong password changes nothing and leaves no unfinished journal', async () => {
  vi.stubEnv('ZKOPS_PASSWORD', 'wrong')
  const ensemble = begin(SCENARIOS[0]!)
  const { change } = await prepare(SCENARIOS[0]!)
  expect(change.refused).toMatchObject({ code: 'refused.not-authorised' })
  vi.stubEnv('ZKOPS_PASSWORD', PASSWORD)
  expect(ensemble.changes).toBe(0)
  expect(await listJournals()).toEqual([])
})

test.each([
  ['what is accepted', '"accept": []', '"accept": ["degraded"]'],
  ['who is stopped', '"stop": false', '"stop": true'],
  ['a step', 'joining: ', 'joining:  '],
])('a saved plan is rejected if %s was edited', async (_, before, after) => {
  begin(SCENARIOS[0]!)
  const file = join(state, 'plan.json')
  await (await prepare(SCENARIOS[0]!)).save!(file)
  await expect(readSavedPlan(file)).resolves.toMatchObject({ zkopsPlan: 1 })
  const text = readFileSync(file, 'utf8')
  expect(text).toContain(before)
  writeFileSync(file, text.replace(before, after))
  await expect(readSavedPlan(file)).rejects.toMatchObject({ code: 'input.plan' })
})

test('a saved plan is refused after a membership change, naming the added and removed servers', async () => {
  const ensemble = begin(SCENARIOS[0]!)
  const file = join(state, 'plan.json')
  await (await prepare(SCENARIOS[0]!)).save!(file)
  const apply = async () => {
    const saved = await readSavedPlan(file)
    return (await prepareSaved(saved, { live: await live(), strict: false }, CONTEXT)).change.refused
  }
  expect(await apply()).toBe(null)
  const version = ensemble.version
  Object.assign(ensemble, { lines: voters(1, 3, 5), version: version + 1n })
  expect((await apply())?.why).toBe(
    `the ensemble has changed since the plan was saved: the version was ${hex64(version)} and is now ${hex64(version + 1n)}; added: ${line(5)}, removed: ${line(2)}. Plan again`,
  )
})

test('a saved plan may have a byte order mark, but not an unknown version or an excessive size', async () => {
  begin(SCENARIOS[0]!)
  const file = join(state, 'plan.json')
  await (await prepare(SCENARIOS[0]!)).save(file)
  const text = readFileSync(file, 'utf8')
  for (const encoding of ['utf8', 'utf16le'] as const) {
    writeFileSync(file, `\ufeff${text}`, encoding)
    expect(await readSavedPlan(file)).toEqual(JSON.parse(text))
  }
  writeFileSync(file, '{"zkopsPlan": 2}')
  await expect(readSavedPlan(file)).rejects.toThrow('version 2, but this zkops reads only version 1')
  truncateSync(file, 2 ** 30)
  await expect(readSavedPlan(file)).rejects.toMatchObject({ code: 'input.too-long' })
})
