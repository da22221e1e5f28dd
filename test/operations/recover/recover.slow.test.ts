/* New members from directories of real servers whose majority is gone, whole and with what nights do to them. */
import { spawn } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeEach, describe, expect, test } from 'vitest'
import { checkFiles } from '../../../src/operations/recover/check-files.ts'
import { RECOVER_FINDINGS } from '../../../src/operations/recover/findings.ts'
import type { RecoverOptions } from '../../../src/operations/recover/options.ts'
import { planRecover } from '../../../src/operations/recover/recover.ts'
import { hex64 } from '../../../src/support/bigint.ts'
import { noProgress } from '../../../src/support/progress.ts'
import { expectValid } from '../../helpers/assertions/schema.ts'
import { FIXTURES, FULL, recorded } from '../../helpers/fixtures/fixtures.ts'
import { RELEASES } from '../../helpers/oracles/zookeeper.ts'

const folder = mkdtempSync(join(tmpdir(), 'zkops-recover-'))
afterAll(() => rmSync(folder, { recursive: true }))
const { signal } = new AbortController()
const SETTINGS = 'tickTime=1500\ninitLimit=7\nsyncLimit=5\ndataDir=/srv/zk\n'
const NEW = ['11=zk11', '12=zk12', '13=zk13']

let place: string
beforeEach(() => {
  place = mkdtempSync(join(folder, 'case-'))
})

/** Members of a release, each with data and datalog. */
function stage(release: string): void {
  for (const id of [1, 2, 3]) {
    cpSync(join(FIXTURES, recorded(release), `ensemble/server.${id}`), join(place, `${id}`), { recursive: true })
  }
}

/** `ids`: of the survivors. */
function recover(ids: readonly number[], more: Partial<RecoverOptions> = {}) {
  return planRecover({
    directories: ids.map((id) => join(place, `${id}/data`)),
    logDirs: ids.map((id) => join(place, `${id}/datalog`)),
    config: undefined,
    truth: undefined,
    from: undefined,
    inventory: undefined,
    ensemble: undefined,
    servers: NEW,
    output: join(place, 'new'),
    epoch: undefined,
    sessions: 'keep',
    zookeeper: undefined,
    confDir: '/etc/zookeeper',
    dataDir: undefined,
    dataLogDir: undefined,
    acceptLoss: false,
    juteMaxbuffer: 1_048_575,
    signal,
    progress: noProgress,
    ...more,
  })
}

const codes = ({ findings }: { readonly findings: readonly { readonly code: string }[] }) =>
  findings.map(({ code }) => code)

function config(text: string): string {
  const file = join(place, 'zoo.cfg')
  writeFileSync(file, text)
  return file
}

/** A process that a pid file says is the server. */
function startServer(id: number): Disposable {
  const { pid } = spawn('sleep', ['60'])
  writeFileSync(join(place, `${id}/data/zookeeper_server.pid`), String(pid))
  return { [Symbol.dispose]: () => void process.kill(pid!) }
}

const logsOf = (id: number) => join(place, `${id}/datalog/version-2`)
const newestLog = (id: number) =>
  join(
    logsOf(id),
    readdirSync(logsOf(id))
      .filter((name) => name.startsWith('log.'))
      .sort((a, b) => Number.parseInt(a.slice(4), 16) - Number.parseInt(b.slice(4), 16))
      .at(-1)!,
  )

/** Where each record of a log begins, and the last ends. */
function recordsOf(file: string): readonly number[] {
  const bytes = readFileSync(file)
  const starts = [16]
  while (starts.at(-1)! + 12 < bytes.length) {
    const at = starts.at(-1)!
    const length = bytes.readInt32BE(at + 8)
    if (length === 0) break
    starts.push(at + length + 13)
  }
  return starts
}

/** Ends the newest log `count` records earlier. */
function shorten(id: number, count: number): void {
  const file = newestLog(id)
  writeFileSync(file, readFileSync(file).subarray(0, recordsOf(file).at(-1 - count)!))
}

function damage(id: number): void {
  const file = newestLog(id)
  const bytes = readFileSync(file)
  bytes[recordsOf(file).at(-4)! + 30]! ^= 1
  writeFileSync(file, bytes)
}

describe.each(FULL ? RELEASES : (['3.4.14', '3.9.7'] as const))('survivors of %s', (release) => {
  const old = release.startsWith('3.4')
  // servers of 3.4 wrote no snapshot yet, and nothing else tells of which line they are
  const line = { zookeeper: old ? '3.4' : undefined }

  test('one of three: recovers its data and reports the remaining loss as unknown', async () => {
    stage(release)
    const { change, next } = await recover([2], line)
    await expectValid('recover-plan', { ...change, changed: true, next })
    expect(change.refused).toBeNull()
    const { plan } = change
    const zxid = plan.base.zxid as bigint
    expect(plan.base).toMatchObject({ truth: join(place, '2/data'), lost: old ? null : [1, 3] })
    expect(plan.loses).toEqual({ txns: 0, firstZxid: zxid + 1n, lastZxid: null, znodes: [], bytes: 0 })
    expect(codes(change)).toEqual([
      'recover.unknown-loss',
      ...(old ? ['recover.members-unknown'] : []),
      'recover.plain-settings',
    ])
    expect(Object.keys(RECOVER_FINDINGS)).toEqual(expect.arrayContaining(codes(change)))
    expect(existsSync(join(place, 'new'))).toBe(false)

    const result = await change.apply()
    expect(result.verified.filter(({ ok }) => ok === false)).toEqual([])
    const made = readdirSync(join(place, 'new'), { recursive: true, encoding: 'utf8' })
    const names = ['acceptedEpoch', 'currentEpoch', `snapshot.${zxid.toString(16)}`]
    for (const id of [11, 12, 13]) {
      expect(made).toEqual(expect.arrayContaining(names.map((name) => `${id}/version-2/${name}`)))
      expect(made.includes(`${id}/zoo.cfg.dynamic`)).toBe(!old)
    }
    expect(Number(readFileSync(join(place, 'new/11/version-2/acceptedEpoch')))).toBeGreaterThan(65_536)
    expect((await recover([2], line)).change.refused?.code).toBe('refused.target-exists')
  })

  test('the survivor with more data is chosen unless another is named', async () => {
    stage(release)
    shorten(1, 3)
    const best = await recover([1, 2], line)
    expect([best.change.refused, best.change.plan.base.truth]).toEqual([null, join(place, '2/data')])
    expect(codes(best.change)).not.toContain('recover.left-out')
    const { change } = await recover([1, 2], { ...line, truth: `${place}/1/data/` })
    expect([change.refused, change.plan.base.truth]).toEqual([null, join(place, '1/data')])
    expect(change.plan.loses.txns).toBe(3)
    expect(codes(change)).toContain('recover.left-out')
    await expect(recover([1, 2], { truth: 'elsewhere' })).rejects.toMatchObject({ code: 'usage' })
  })
})

describe('refusals', () => {
  beforeEach(() => stage('3.9.7'))
  const refusal = async (ids: readonly number[], more?: Partial<RecoverOptions>) =>
    (await recover(ids, more)).change.refused?.code

  test('a running survivor', async () => {
    using _ = startServer(2)
    expect(await refusal([1, 2])).toBe('refused.running-server')
  })
  test('a survivor that was started after the plan', async () => {
    const { change } = await recover([2])
    using _ = startServer(2)
    await expect(change.apply()).rejects.toMatchObject({ code: 'refused.running-server' })
    expect(readdirSync(place)).toEqual(['1', '2', '3'])
  })
  test('a damaged sole survivor, unless the loss after the damage is accepted', async () => {
    damage(2)
    expect(await refusal([2])).toBe('refused.damaged')
    const { change } = await recover([2], { acceptLoss: true })
    expect(change.refused).toBeNull()
    expect((await change.apply()).verified.filter(({ ok }) => ok === false)).toEqual([])
  })
  test('damage in all survivors: the user has to choose', async () => {
    damage(1)
    damage(2)
    expect(await refusal([1, 2])).toBe('refused.no-truth')
    expect(await refusal([1, 2], { truth: join(place, '2/data'), acceptLoss: true })).toBeUndefined()
  })
  test('an intact survivor is preferred to a damaged one', async () => {
    damage(2)
    shorten(1, 2)
    const { change } = await recover([1, 2])
    expect(change.plan.base.truth).toBe(join(place, '1/data'))
  })
  test('explains how to use a damaged survivor that has more transactions', async () => {
    damage(2)
    shorten(1, 8)
    expect(await refusal([1, 2])).toBe('refused.no-truth')
    const { change } = await recover([1, 2], { truth: join(place, '1/data') })
    const truth = join(place, '2/data')
    const left = change.findings.find(({ code }) => code === 'recover.left-out')
    expect(left?.remedy).toContain(`--truth ${truth} --accept-loss`)
    const { change: further } = await recover([1, 2], { truth, acceptLoss: true })
    expect(BigInt(further.plan.base.zxid as bigint) - BigInt(change.plan.base.zxid as bigint)).toBe(5n)
  })
  test('a separate log directory that was not passed', async () => {
    expect(await refusal([2], { logDirs: undefined })).toBeUndefined()
    rmSync(join(place, '2/datalog'), { recursive: true })
    expect(await refusal([2], { logDirs: undefined })).toBe('refused.no-logs')
  })
  test.each([1, 2 ** 31 - 1])('epoch %d', async (epoch) => {
    expect(await refusal([2], { epoch })).toBe('refused.epoch')
  })
  test('settings that the release rejects', async () => {
    expect(await refusal([2], { from: config(`${SETTINGS}tickTime=soon\n`) })).toBe('refused.rejected')
  })
})

test('reports that nothing is lost if a majority survives', async () => {
  stage('3.9.7')
  const { change } = await recover([1, 2])
  expect(codes(change)).toContain('recover.has-majority')
  expect(change.plan.loses).toEqual({ txns: 0, firstZxid: null, lastZxid: null, znodes: [], bytes: 0 })
})

describe('configurations', () => {
  beforeEach(() => stage('3.8.6'))
  const made = async (text: string, more: Partial<RecoverOptions> = {}) => {
    const { change } = await recover([2], { from: config(text), ...more })
    expect(change.refused).toBeNull()
    await change.apply()
    return { change, read: (name: string) => readFileSync(join(place, 'new', name), 'utf8') }
  }

  test('static ones stay static, with the new members only', async () => {
    const old = 'clientPort=2182\nserver.1=a:2888:3888\nserver.2=b:2888:3888\nserver.3=c:2888:3888\n'
    const { read } = await made(`# ours\n${SETTINGS}${old}`)
    const lines = [11, 12, 13].map((id) => `server.${id}=zk${id}:2888:3888:participant;2182\n`)
    expect(read('12/zoo.cfg')).toBe(`# ours\n${SETTINGS}${lines.join('')}standaloneEnabled=false\n`)
  })
  test('dynamic ones stay dynamic, without a version', async () => {
    const dynamic = join(place, 'zoo.cfg.dynamic.100000000')
    writeFileSync(dynamic, 'server.2=b:2888:3888:participant;2183\nversion=100000000\n')
    const { read } = await made(`${SETTINGS}dynamicConfigFile=${dynamic}\n`, {
      servers: ['1=zk1', '2=zk2:2888:3888:observer'],
    })
    expect(read('1/zoo.cfg')).toContain('dynamicConfigFile=/etc/zookeeper/zoo.cfg.dynamic\n')
    const lines = ['server.1=zk1:2888:3888:participant;2183', 'server.2=zk2:2888:3888:observer;2183']
    expect(read('2/zoo.cfg.dynamic')).toBe(`${lines.join('\n')}\n`)
    expect([read('1/zoo.cfg').includes('peerType'), read('2/zoo.cfg')]).toEqual([
      false,
      expect.stringContaining('peerType=observer\n'),
    ])
  })
  test('a TLS-only ensemble gets no plaintext port', async () => {
    const { read } = await made(`${SETTINGS}secureClientPort=2281\nserver.2=b:2888:3888\n`)
    expect(read('11/zoo.cfg')).toContain('server.12=zk12:2888:3888:participant\n')
  })
  test('members on one host get separate directories and ports', async () => {
    const { read } = await made(`${SETTINGS}admin.serverPort=9000\n`, { servers: ['4=h', '5=h'] })
    expect(read('5/zoo.cfg')).toMatch(/dataDir=\/srv\/zk\/5\n(.*\n)*admin.serverPort=9001\n/)
  })
  test('reusing the id of a lost member is reported', async () => {
    const { change } = await recover([2], { servers: ['2=zk2', '3=zk3'] })
    expect(change.findings.find(({ code }) => code === 'recover.reused-id')?.evidence).toEqual({ ids: ['3'] })
  })
})

test('drops sessions and their ephemerals on request', async () => {
  stage('3.9.7')
  const { change } = await recover([2], { sessions: 'drop' })
  expect(change.plan.steps[0]!.detail).toMatch(/ 0 sessions, .*without \d+ sessions and \d+ ephemeral znodes/)
})

test('verify detects files that were changed before the start', async () => {
  stage('3.9.7')
  const { change } = await recover([2])
  await change.apply()
  const output = join(place, 'new')
  const failed = async () => {
    const result = await checkFiles({ directory: output, zookeeper: undefined, signal, progress: noProgress })
    await expectValid('recover-verify', result)
    return result.verified.filter(({ ok }) => ok !== true).map(({ check }) => check)
  }
  expect(await failed()).toEqual([])
  const snapshot = `snapshot.${hex64(change.plan.base.zxid as bigint).slice(2)}`
  const spoil = async (name: string, to: (text: string) => string) => {
    const file = join(output, name)
    const before = readFileSync(file, 'latin1')
    writeFileSync(file, to(before), 'latin1')
    const found = await failed()
    writeFileSync(file, before, 'latin1')
    return found
  }
  expect(await spoil('12/version-2/acceptedEpoch', () => '7')).toEqual(['raised epoch'])
  expect(await spoil('12/version-2/acceptedEpoch', () => '0')).toEqual(['raised epoch', 'start of server 12'])
  expect(await spoil(`12/version-2/${snapshot}`, (text) => text.slice(0, 900))).toContain('start of server 12')
  // servers refuse a file that says its version inside
  expect(await spoil('11/zoo.cfg.dynamic', (text) => `${text}version=100000000\n`)).toEqual([
    'one membership',
    'start of server 11',
  ])
  expect(await spoil('13/zoo.cfg.dynamic', (text) => text.replace('zk11', 'zk1'))).toEqual(['one membership'])
  expect(await spoil('13/myid', () => '3')).toContain('one membership')
  mkdirSync(join(place, 'empty'))
  await expect(
    checkFiles({ directory: join(place, 'empty'), zookeeper: undefined, signal, progress: noProgress }),
  ).rejects.toMatchObject({ code: 'input.no-members' })
})
