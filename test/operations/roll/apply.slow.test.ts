import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeEach, expect, test } from 'vitest'
import { abortChange } from '../../../src/change/ensemble/abort.ts'
import { progressOf } from '../../../src/change/ensemble/journal.ts'
import { readJournal } from '../../../src/change/ensemble/read-journal.ts'
import { changesOf } from '../../../src/change/ensemble/status.ts'
import { ownerOf, stateFileFor } from '../../../src/ensemble/state/state-owner.ts'
import { CutShortError } from '../../../src/hosts/supervisor/command.ts'
import { refuseIfUnfinished } from '../../../src/operations/reconfig/change.ts'
import { configKind } from '../../../src/operations/roll/config/config.ts'
import { configRequest } from '../../../src/operations/roll/config/request.ts'
import { prepareRoll } from '../../../src/operations/roll/prepare.ts'
import { restartKind } from '../../../src/operations/roll/restart.ts'
import { prepareResume } from '../../../src/operations/roll/resume/resume.ts'
import { upgradeKind } from '../../../src/operations/roll/upgrade/upgrade.ts'
import type { RollApplied, RollKindOf, RollOptions, RollPhase } from '../../../src/operations/roll/work.ts'
import { ZkopsError } from '../../../src/support/errors.ts'
import { noProgress } from '../../../src/support/progress.ts'
import { expectValid } from '../../helpers/assertions/schema.ts'
import { writeWindowFile } from '../../helpers/builders/window-file.ts'
import { findTarget } from '../../helpers/cli/target.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { FakeEnsemble } from '../../helpers/mocks/fake-ensemble.ts'
import { useTestClock } from '../../helpers/runner/test-clock.ts'

const time = useTestClock()

// what real servers do not do at will; test/e2e/roll-*.test.ts hold the same against real ones

const folder = mkdtempSync(join(tmpdir(), 'zkops-roll-apply-'))
const state = process.env.XDG_STATE_HOME
beforeEach(() => {
  process.env.XDG_STATE_HOME = mkdtempSync(join(folder, 'state-'))
})
afterAll(() => {
  process.env.XDG_STATE_HOME = state
  rmSync(folder, { recursive: true, force: true })
})

const context = () => ({ progress: noProgress, signal: new AbortController().signal })

/** A restart whose command does this. */
function doing(restart: (id: number) => Promise<void>, more: Partial<RollPhase> = {}): RollKindOf {
  const actions: RollPhase['actions'] = ({ id }) => [{ verb: 'restart', text: 'restart', run: () => restart(id) }]
  return async () => ({ kind: 'roll restart', phases: [{ verb: 'restart', actions, ...more }] })
}

const OPTIONS = { servers: undefined, exec: 'true', settleMs: 50, waitMs: 2500 }

async function rolled(
  ensemble: FakeEnsemble,
  kind: RollKindOf,
  options: Partial<RollOptions> = {},
): Promise<RollApplied> {
  const live = await findTarget({ inventory: ensemble.inventory })
  const change = await prepareRoll({ live, ...OPTIONS, ...options }, context(), kind)
  expect(change.refused).toBeNull()
  const applied = (await change.apply()) as RollApplied
  const { plan, refused, findings } = change
  const outcome = applied.stopped === undefined ? 'done' : 'stopped'
  await expectValid('roll-restart', { plan, refused, findings, changed: true, outcome, ...applied })
  return applied
}

/** Gives each of three members a zoo.cfg of its own, which the inventory names. */
function configured({ inventory }: FakeEnsemble, settings: (id: number) => string): readonly string[] {
  const place = mkdtempSync(join(folder, 'conf-'))
  const text = readFileSync(inventory, 'utf8')
  writeFileSync(inventory, text.replaceAll(/\{id: (\d),/g, `{id: $1, config: ${place}/$1/zoo.cfg,`))
  return [1, 2, 3].map((id) => {
    mkdirSync(join(place, String(id)))
    const file = join(place, String(id), 'zoo.cfg')
    writeFileSync(file, `dataDir=${folder}\nclientPort=2181\n${settings(id)}\n`)
    return file
  })
}

/** As if the process that rolled had ended. */
function leave({ journal }: RollApplied): void {
  const text = readFileSync(journal!, 'utf8')
  writeFileSync(journal!, text.replaceAll(/"pid":\d+/g, '"pid":0'))
}

const order = ({ members }: RollApplied) => members.map(({ id }) => id)

test('restarts one member at a time, the observer first and the leader last', async () => {
  await using ensemble = await FakeEnsemble.start('timeout: 2s', ['3.8.6', '3.8.6', '3.8.6', '3.8.6'], [4])
  let away = 0
  const applied = await rolled(
    ensemble,
    doing(async (id) => {
      expect(++away).toBe(1)
      await ensemble.restart(id)
      away--
    }),
  )
  expect(order(applied)).toEqual([4, 1, 3, 2])
  // fakes take no session, so the lock in the ensemble is done without
  expect(applied.verified.filter(({ ok }) => ok !== true)).toMatchObject([{ ok: null }])
  const { done, outcome } = progressOf(await readJournal(applied.journal!))
  expect([[...done], outcome]).toEqual([[1, 2, 3, 4], 'done'])
})

test('checks the leader before each restart', async () => {
  await using ensemble = await FakeEnsemble.start('timeout: 2s')
  const applied = await rolled(
    ensemble,
    doing(async (id) => {
      await ensemble.restart(id)
      // in the pause
      if (id === 1) time.after(450, () => ensemble.lead(3))
    }),
    { settleMs: 1200 },
  )
  expect([order(applied), applied.stopped]).toEqual([[1, 2, 3], undefined])
})

test('stops if the leader changes while another member is down', async () => {
  await using ensemble = await FakeEnsemble.start('timeout: 2s')
  const stopped = await rolled(
    ensemble,
    doing(async (id) => {
      await ensemble.lead(3)
      await ensemble.restart(id)
    }),
  )
  expect([order(stopped), stopped.stopped?.code]).toEqual([[1], 'stopped.leader-changed'])
  const live = await findTarget({ inventory: ensemble.inventory })
  const { changes } = await changesOf('roll', { live, all: false })
  expect(changes.map(({ steps }) => steps.map(({ state: one }) => one))).toEqual([['done', 'open', 'open']])
  // this very process is the one that would have to end first
  const change = await prepareResume({ live, journal: undefined, exec: undefined }, context())
  expect([change.refused?.code, change.plan.base.done]).toEqual(['refused.locked', [1]])
})

test('a second roll is not advised to start the member that the first is restarting', async () => {
  await using ensemble = await FakeEnsemble.start('timeout: 2s')
  const live = await findTarget({ inventory: ensemble.inventory })
  let other: Awaited<ReturnType<typeof prepareRoll>> | undefined
  const kind = doing(async (id) => {
    await ensemble.end(id)
    other ??= await prepareRoll({ live, ...OPTIONS }, context(), restartKind)
    await ensemble.restart(id)
  })
  await rolled(ensemble, kind, { servers: [1] })
  expect(other?.refused).toMatchObject({ code: 'refused.unfinished', why: expect.stringContaining('is running') })
  expect(other?.findings).toEqual([])
})

test('stops if a second member goes down', async () => {
  await using ensemble = await FakeEnsemble.start('timeout: 2s')
  const stopped = await rolled(
    ensemble,
    doing(async (id) => {
      await ensemble.restart(id)
      await ensemble.end(3)
    }),
  )
  expect(stopped.stopped).toMatchObject({
    code: 'stopped.not-back',
    why: 'server 1 is back, but server 3 went down in the meantime',
    hint: expect.stringMatching(/^Start server 3\..*zkops roll resume/),
    step: 1,
  })
  expect(order(stopped)).toEqual([])
  expect(stopped.verified).toMatchObject([{ ok: true, detail: '2 of 3 members are serving; server 3 is down' }])
  leave(stopped)
  const resumed = await prepareResume(
    { live: await findTarget({ inventory: ensemble.inventory }), journal: undefined, exec: undefined },
    context(),
  )
  expect([resumed.refused, resumed.plan.base.done]).toEqual([null, [1]])
})

test.each(['this release', 'an earlier release'])(
  'resume repeats the step of a member that has lost its configuration version, with a journal of %s',
  async (writer) => {
    await using ensemble = await FakeEnsemble.start('timeout: 2s')
    const restart = doing((id) => ensemble.restart(id))
    ensemble.configVersions.set(1, '0')
    const stopped = await rolled(ensemble, restart, { servers: [1] })
    const why = expect.stringContaining('version 0x0 instead of 0x100000000')
    expect(stopped.stopped).toMatchObject({ code: 'stopped.not-back', why })
    leave(stopped)
    if (writer === 'an earlier release') {
      writeFileSync(stopped.journal!, readFileSync(stopped.journal!, 'utf8').replace(',"hadSameVersion":true', ''))
    }

    const live = await findTarget({ inventory: ensemble.inventory })
    const options = { live, journal: undefined, exec: undefined, otherKinds: { 'roll restart': () => restart } }
    const resume = async () => (await prepareResume(options, context())).apply()
    expect((await resume()).stopped).toMatchObject({ code: 'stopped.not-back', why })
    leave(stopped)
    ensemble.configVersions.clear()
    expect(await resume()).toMatchObject({ members: [{ id: 1 }] })
  },
)

test('resume waits for a finished member that is still in an election', async () => {
  await using ensemble = await FakeEnsemble.start('timeout: 2s')
  const stopped = await rolled(
    ensemble,
    doing(async (id) => {
      await ensemble.lead(3)
      await ensemble.restart(id)
    }),
  )
  expect(order(stopped)).toEqual([1])
  leave(stopped)
  await ensemble.startElection(1)
  time.after(1000, () => ensemble.restart(1))
  const live = await findTarget({ inventory: ensemble.inventory })
  const resumed = await prepareResume({ live, journal: undefined, exec: undefined }, context())
  expect([resumed.refused, resumed.plan.base.done]).toEqual([null, [1]])
})

test('the membership can change after a stuck roll is aborted', async () => {
  await using ensemble = await FakeEnsemble.start('timeout: 2s')
  const live = await findTarget({ inventory: ensemble.inventory })
  leave(await rolled(ensemble, restartKind, { exec: 'false' }))
  const { target } = live
  const inTheWay = () => refuseIfUnfinished({ target, sessions: { addresses: [] } })
  expect((await inTheWay())?.why).toContain('"zkops roll abort"')
  const given = await abortChange('roll', { live, journal: undefined })
  await expectValid('roll-abort', given)
  expect([given.change?.outcome, given.undo, await inTheWay()]).toEqual(['aborted', null, null])
})

test('stops before the next restart if a gate closes during the pause', async () => {
  await using ensemble = await FakeEnsemble.start('timeout: 2s')
  const stopped = await rolled(
    ensemble,
    doing(async (id) => {
      await ensemble.restart(id)
      if (id === 1) time.after(500, () => ensemble.end(2))
    }),
    { settleMs: 1000 },
  )
  expect([order(stopped), stopped.stopped?.code]).toEqual([[1], 'stopped.blocked'])
})

test('a roll begun in a maintenance window stops when the window ends', async () => {
  await using ensemble = await FakeEnsemble.start('timeout: 2s')
  const { target } = await findTarget({ inventory: ensemble.inventory })
  const file = `${stateFileFor(target, undefined)}.silence`
  writeWindowFile(file, { owner: ownerOf(target) })
  const stopped = await rolled(
    ensemble,
    doing(async (id) => {
      await ensemble.restart(id)
      rmSync(file)
    }),
  )
  expect([order(stopped), stopped.stopped?.code]).toEqual([[1], 'stopped.maintenance-over'])
})

test('stops if a member does not come back as planned', async () => {
  await using ensemble = await FakeEnsemble.start('timeout: 2s')
  const after = async (member: { version: string | null }) => (member.version === '3.9.5' ? undefined : 'it is old')
  const stopped = await rolled(
    ensemble,
    doing((id) => ensemble.restart(id, id === 3 ? undefined : '3.9.5'), { after }),
  )
  expect([order(stopped), stopped.stopped]).toMatchObject([
    [1],
    { code: 'stopped.not-as-planned', why: 'server 3 is up, but it is old' },
  ])
})

test('the undo is a command or null', async () => {
  await using ensemble = await FakeEnsemble.start('timeout: 2s')
  const undone = (undo: string, isUndoManual = false): RollKindOf => {
    const kind = doing((id) => ensemble.restart(id))
    return async (scene) => ({ ...(await kind(scene)), undo, isUndoManual })
  }
  const only = { servers: [1] }
  expect((await rolled(ensemble, undone('no roll leads back', true), only)).undo).toBeNull()
  expect((await rolled(ensemble, undone('zkops roll back'), only)).undo).toBe('zkops roll back')
})

test('a member that has its new file and was not restarted is part of the next roll', async () => {
  await using ensemble = await FakeEnsemble.start('timeout: 2s')
  const files = configured(ensemble, () => 'snapCount=1000')
  const live = await findTarget({ inventory: ensemble.inventory })
  const set = (count: number) => configKind(configRequest({ path: undefined, set: [`snapCount=${count}`] }), () => {})
  const stopped = await rolled(ensemble, set(2000), { exec: 'false' })
  expect([order(stopped), stopped.stopped?.code]).toEqual([[], 'stopped.command'])
  expect(files.map((file) => readFileSync(file, 'utf8').includes('=2000'))).toEqual([true, false, false])
  leave(stopped)
  const resumed = await prepareResume({ live, journal: undefined, exec: 'other {id}' }, context())
  expect(resumed.plan.steps[0]?.detail).toContain('runs: other 1')
  const again = await prepareRoll({ live, ...OPTIONS }, context(), set(2000))
  expect([again.refused, again.plan.steps.map(({ target }) => target)]).toEqual([
    null,
    [1, 3, 2].map((id) => `server ${id} (127.0.0.1)`),
  ])
  // what takes it back has the file that it runs with
  const kept = again.plan.undo.split(' ')[3]!
  await again.apply()
  expect(readFileSync(join(kept, '1/zoo.cfg'), 'utf8')).toContain('snapCount=1000')
})

test('installs each new file before the restart, and keeps the old one for the undo', async () => {
  await using ensemble = await FakeEnsemble.start('timeout: 2s')
  const files = configured(ensemble, (id) => `tickTime=2000\nsnapCount=${id}`)
  const set = configRequest({ path: undefined, set: ['snapCount=9', 'tickTime='] })
  const kind =
    (wanted: ReturnType<typeof configRequest>): RollKindOf =>
    async (scene) => {
      const own = await configKind(wanted, () => {})(scene)
      const run = (id: number) => async () => {
        // it is in place when the member goes
        expect(files.map((file) => readFileSync(file, 'utf8'))[id - 1]).not.toBe(before[id - 1])
        await ensemble.restart(id)
      }
      const actions: RollPhase['actions'] = ({ id }) => [{ verb: 'restart', text: 'restart', run: run(id) }]
      return { ...own, phases: own.phases.map((phase) => ({ ...phase, actions })) }
    }
  let before = files.map((file) => readFileSync(file, 'utf8'))
  const applied = await rolled(ensemble, kind(set), { servers: [1, 3] })
  expect([order(applied), applied.stopped]).toEqual([[1, 3], undefined])
  const first = before
  before = files.map((file) => readFileSync(file, 'utf8'))
  expect(before[0]).toBe(`dataDir=${folder}\nclientPort=2181\nsnapCount=9\n`)
  expect(before[1]).toBe(first[1])
  const [, old, flags] = /^zkops roll config (\S+\/old) (.*)$/.exec(applied.undo!)!
  expect(flags).toBe('--exec true')
  const back = await rolled(ensemble, kind(configRequest({ path: old!, set: [] })))
  expect(order(back)).toEqual([1, 3])
  expect(files.map((file) => readFileSync(file, 'utf8'))).toEqual(first)
})

test.each([
  [new CutShortError('stopped.command', 'cut short'), true, undefined],
  [new ZkopsError('server.timeout', 'hung'), true, undefined],
  [new CutShortError('stopped.command', 'cut short'), false, 'cut short'],
  [new ZkopsError('server.timeout', 'hung'), false, 'hung'],
  [new ZkopsError('stopped.command', 'failed'), true, 'failed'],
])('after "%s", with a restart: %s, the roll stops with: %s', async (error, restarts, why) => {
  await using ensemble = await FakeEnsemble.start('timeout: 2s')
  const command = doing(async (id) => {
    if (restarts) await ensemble.restart(id)
    throw error
  })
  const applied = await rolled(ensemble, command, { servers: [1, 3] })
  expect([order(applied), applied.stopped?.why]).toEqual([why === undefined ? [1, 3] : [], why])
})

test.runIf(FULL)('by default, a member may take minutes to return after its command was cut short', async () => {
  await using ensemble = await FakeEnsemble.start('timeout: 2s')
  const reboot = doing(async (id) => {
    await ensemble.end(id)
    time.after(100_000, () => ensemble.begin(id))
    throw new CutShortError('stopped.command', 'cut short')
  })
  const applied = await rolled(ensemble, reboot, { servers: [1], waitMs: undefined })
  expect([order(applied), applied.stopped]).toEqual([[1], undefined])
})

test('an upgrade records its release in the inventory in a planned step, once it covers all members', async () => {
  await using ensemble = await FakeEnsemble.start('zookeeper: "3.8"')
  const upgrade: RollKindOf = async (env) => ({
    ...(await upgradeKind('3.9.5', noProgress)(env)),
    phases: (await doing((id) => ensemble.restart(id, '3.9.5'))(env)).phases,
  })
  const roll = async (servers: readonly number[]): Promise<readonly unknown[]> => {
    const change = await prepareRoll(
      { live: await findTarget({ inventory: ensemble.inventory }), ...OPTIONS, servers },
      context(),
      upgrade,
    )
    const { stepsDone, verified } = await change.apply()
    const release = /zookeeper: "(.*)"/.exec(readFileSync(ensemble.inventory, 'utf8'))![1]
    const isVerified = verified.find(({ check }) => check === 'the inventory')?.ok
    return [change.plan.steps.map(({ action }) => action), stepsDone, release, isVerified]
  }
  expect(await roll([1, 3])).toEqual([['restart', 'restart'], 2, '3.8', undefined])
  expect(await roll([2])).toEqual([['restart', 'update'], 2, '3.9', true])
})
