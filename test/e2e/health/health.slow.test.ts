import { createSocket } from 'node:dgram'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Ajv2020 } from 'ajv/dist/2020.js'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import type { HealthResult } from '../../../src/operations/health/check.ts'
import { SCHEMAS } from '../../../src/schemas/index.ts'
import { processIdentity } from '../../../src/support/process-identity.ts'
import { CAN_MOUNT } from '../../helpers/cli/installed-machine.ts'
import { BIN, run, zkops } from '../../helpers/cli/run.ts'
import { health, statesOf } from '../../helpers/commands/health-check.ts'
import {
  barrier,
  type FakeMember,
  fakeMember,
  fakeResponses,
  LOOKING_RESPONSES,
} from '../../helpers/mocks/fake-member.ts'
import { testWith } from '../../helpers/programs/required.ts'

/* What needs members that do what real ones do rarely: fakes that answer with the words of real servers. */

const folder = mkdtempSync(join(tmpdir(), 'zkops-health-'))
const members: FakeMember[] = []
let connect = ''
beforeAll(async () => {
  const ports: number[] = []
  const membership = () => [
    ...ports.map((port, i) => `server.${i + 1}=127.0.0.1:1${i}:2${i}:participant;127.0.0.1:${port}`),
    'version=100000000',
  ]
  for (const id of [1, 2, 3]) {
    const words = () =>
      fakeResponses({ id, mode: id === 2 ? 'leader' : 'follower', zxid: '0x100000009', membership: membership() })
    members.push(
      await fakeMember({
        kind: 'words',
        get words() {
          return words()
        },
      }),
    )
  }
  ports.push(...members.map(({ port }) => port))
  connect = `127.0.0.1:${ports[0]}`
})
afterAll(async () => {
  for (const member of members) await member[Symbol.asyncDispose]()
  rmSync(folder, { recursive: true })
})

const file = (name: string) => join(folder, name)
const check = (...args: string[]) => zkops(['health', 'check', '--connect', connect, ...args], { cwd: folder })

test('the JSON output matches the schemas', async () => {
  const ajv = new Ajv2020({ strict: true, allowUnionTypes: true })
  const runs: readonly (readonly [string, string[]])[] = [
    ['health-check', ['health', 'check', '--connect', connect, '--json']],
    ['health-check', ['health', 'check', '--connect', '127.0.0.1:1', '--json', '--state', file('down.json')]],
    ['health-check', ['health', 'check', '--connect', connect, '--format', 'json']],
    ['health-check', ['health', 'check', '--connect', connect, '--member', '3', '--json']],
    ['ensemble-status', ['ensemble', 'status', '--connect', connect, '--json']],
  ]
  for (const [name, args] of runs) {
    const validate = ajv.compile(await SCHEMAS[name]!())
    const document = JSON.parse((await zkops(args)).stdout)
    expect(validate(document), `${name}: ${JSON.stringify(validate.errors)}`).toBe(true)
  }
})

test('reports a member with a different configuration and one that is still syncing', async () => {
  const lines = ['server.1=127.0.0.1:1:2:participant;127.0.0.1:3', 'version=200000000']
  await using odd = await fakeMember({
    kind: 'words',
    words: fakeResponses({ id: 5, mode: 'follower', zxid: '0x100000009', membership: lines }),
  })
  const differs = await health(['--connect', `${connect},127.0.0.1:${odd.port}`, '--only', 'config-differs'])
  expect(differs).toMatchObject({ exitCode: 1, status: 'warning', codes: ['health.config-differs'] })
  await using syncing = await fakeMember({ kind: 'words', words: LOOKING_RESPONSES })
  const args = ['--connect', `${connect},127.0.0.1:${syncing.port}`, '--state', file('syncing.json')]
  const first = await health(args)
  expect(first).toMatchObject({ exitCode: 1, status: 'warning' })
  expect(first.codes).toEqual([`health.not-serving 127.0.0.1:${syncing.port}`])
  const state = JSON.parse(readFileSync(file('syncing.json'), 'utf8'))
  const key = `health.not-serving 127.0.0.1:${syncing.port}`
  state.breaches[key].since = new Date(Date.now() - 60_000).toISOString()
  writeFileSync(file('syncing.json'), JSON.stringify(state))
  expect(await health(args)).toMatchObject({ exitCode: 1, status: 'critical' })
})

test('a dead address that belongs to no member is not called a member', async () => {
  const { codes, result } = await health(['--connect', `${connect},127.0.0.1:1`])
  expect([codes, result.quorum!.serving]).toEqual([['health.members-differ'], 3])
})

test('--member reports a server that is down although its id cannot be confirmed', async () => {
  const { exitCode, status, codes, result } = await health(['--connect', '127.0.0.1:1', '--member', '3'])
  expect({ exitCode, status, codes }).toEqual({
    exitCode: 4,
    status: 'critical',
    codes: ['health.no-answer 127.0.0.1:1'],
  })
  expect(result).toMatchObject({ quorum: null, hasQuorum: null })
})

describe('a rule without its data', () => {
  test('is not checked in every format, and sends no mail', async () => {
    const { status, result } = await health(['--connect', connect])
    expect(status).toBe('ok')
    const notChecked = expect.stringContaining('no access to the host')
    expect(result.checks).toContainEqual({ code: 'health.disk-usage', status: 'unknown', notChecked })
    expect(result.checks).toContainEqual({ code: 'health.no-quorum', status: 'ok' })
    const lines = (await check()).stdout.trimEnd().split('\n')
    const address = `local:///clientPort=${/:(\d+)/.exec(connect)![1]}`
    expect(result.toCheckMore).toBe(`run "zkops health check --json --connect ${address} --sudo"`)
    const [summary, ...others] = lines.filter((line) => line.includes('not checked:'))
    expect(others).toEqual([])
    expect(summary).toMatch(/^not checked: restart, reboot, disks, heap, backups, [a-z, ]+; to check more, /)
    expect(summary).toContain(`run "zkops health check --connect ${address} --sudo"`)
    expect(lines).toHaveLength(7)
    expect((await check('--verbose')).stdout).toMatch(/^not checked: disk-usage, .* \(no access to the host\)/m)
    expect((await check('--format', 'nagios')).stdout).toMatch(/^info health.not-checked: not checked: disk-usage, /m)
    const exported = series((await check('--format', 'prometheus')).stdout)
    expect(exported.get(`zkops_check_status{cluster="${connect}",check="health.disk-usage"}`)).toBe(3)
    expect(await check('--quiet')).toMatchObject({ exitCode: 0, stdout: '', stderr: '' })
  })

  test('does not pass if --only names it, except on the first run with a state file', async () => {
    const status = async (...args: string[]) => (await health(['--connect', connect, '--only', ...args])).status
    expect(await status('disk-usage')).toBe('unknown')
    expect(await status('disk-usage', 'member-down')).toBe('unknown')
    expect(await status('member-down')).toBe('ok')
    expect(await status('zxid-back', '--state', file('only.json'))).toBe('ok')
  })
})

test('--skip and --only accept lists with commas', async () => {
  const { result } = await health(['--connect', connect, '--only', 'heap,purge', 'watches', '--skip', 'purge,watches'])
  expect(result.checks.map(({ code }) => code).slice(3)).toEqual(['health.heap'])
})

test('if the only named server does not respond, the other members are unknown', async () => {
  const { exitCode, stdout } = await zkops(['health', 'check', '--connect', '127.0.0.1:1'])
  expect(exitCode).toBe(4)
  expect(stdout).toMatch(
    /^127.0.0.1:1: CRITICAL: the one named server does not respond, and any other members are unknown\n/,
  )
  expect((await health(['--connect', '127.0.0.1:1'])).result.hasQuorum).toBeNull()
})

/** What the collector refuses: a family twice, a series twice, a timestamp, no newline at the end. */
function series(text: string): ReadonlyMap<string, number> {
  expect(text.endsWith('\n')).toBe(true)
  const values = new Map<string, number>()
  const families = new Set<string>()
  let family = ''
  for (const line of text.trimEnd().split('\n')) {
    const head = /^# (HELP|TYPE) (\S+) (.+)$/.exec(line)
    if (head !== null) {
      if (head[1] === 'HELP') expect(families.has(head[2]!)).toBe(false)
      families.add(head[2]!)
      family = head[2]!
      continue
    }
    const sample = /^(zkops_\w+)(\{(?:\w+="(?:[^"\\]|\\.)*",?)+\}) (-?[\d.e+-]+)$/.exec(line)
    expect(sample?.[1], line).toBe(family)
    expect(values.has(sample![1]! + sample![2]!)).toBe(false)
    values.set(sample![1]! + sample![2]!, Number(sample![3]))
  }
  return values
}

describe('Nagios', () => {
  test('prints one first line with perfdata and exits 0, or 1 with a custom threshold', {}, async () => {
    const { exitCode, stdout } = await check('--format', 'nagios')
    expect(exitCode).toBe(0)
    const [first, ...details] = stdout.trimEnd().split('\n')
    const [text, perfdata] = first!.split(' | ')
    expect(text).toBe('ZOOKEEPER OK: 3 of 3 voters synced; can lose 1; leader 2')
    for (const one of perfdata!.split(' ')) expect(one).toMatch(/^'\w+'=-?\d+(\.\d+)?(ms|B|c)?;[\d.]*;[\d.]*;0;$/)
    expect(perfdata).toContain("'latency_1'=0.5ms;50;200;0;")
    for (const line of details) expect(line).toMatch(/^info health\./)
    const warned = await check('--format', 'nagios', '--warn', 'slow-answer=0')
    expect(warned.exitCode).toBe(1)
    expect(warned.stdout).toMatch(
      /^ZOOKEEPER WARNING: .* - server 1: the response to this check took \d+(\.\d+)? ms \| /,
    )
    const one = await check('--format=nagios', '--member', '3')
    expect(one.exitCode).toBe(0)
    expect(one.stdout).toMatch(/^ZOOKEEPER OK: server 3 is following \| 'up_3'=1;/)
  })

  test('members that report no ids get distinct labels', async () => {
    const words = { srvr: fakeResponses({ id: 1, mode: 'follower', zxid: '0x5' }).srvr! }
    await using one = await fakeMember({ kind: 'words', words })
    await using two = await fakeMember({ kind: 'words', words })
    const places = [one, two].map(({ port }) => `127.0.0.1:${port}`)
    const args = ['health', 'check', '--connect', places.join(','), '--format']
    const { stdout } = await zkops([...args, 'nagios'])
    const labels = [
      ...stdout
        .split(' | ')[1]!
        .split('\n')[0]!
        .matchAll(/'([^']+)'=/g),
    ].map(([, label]) => label!)
    expect(new Set(labels).size).toBe(labels.length)
    for (const place of places) expect(labels).toEqual(expect.arrayContaining([`latency_${place}`, `up_${place}`]))
    expect(stdout).toContain('info health.blind: no member reports its metrics beyond those of srvr')
    const prometheus = series((await zkops([...args, 'prometheus'])).stdout)
    for (const place of places) {
      const of = `{cluster="${places.join(',')}",sid="?",host="${place}"}`
      expect(prometheus.get(`zkops_member_latency_seconds${of}`)).toBe(0.0005)
    }
  })

  test.each([
    [['--format', 'nagios', '--no-such-flag']],
    [['--format=nagios', '--warn', 'nothing=1']],
    [['--format', 'nagios', '--member', '99']],
    [['--format', 'nagios', '--config', 'no/such/zoo.cfg']],
  ])('%j is UNKNOWN, exit 3, on stdout', async (args) => {
    const { exitCode, stdout } = await check(...args)
    expect(exitCode).toBe(3)
    expect(stdout).toMatch(/^ZOOKEEPER UNKNOWN: [^\n]+\n$/)
  })
})

describe('Prometheus', () => {
  test('writes the collector file atomically, exits 0, and records a total failure in it', async () => {
    const { exitCode, stdout } = await check('--format', 'prometheus', '--output', file('zk.prom'))
    expect({ exitCode, stdout }).toEqual({ exitCode: 0, stdout: '' })
    const good = series(readFileSync(file('zk.prom'), 'utf8'))
    expect(good.get(`zkops_check_success{cluster="${connect}"}`)).toBe(1)
    expect(good.get(`zkops_check_status{cluster="${connect}",check="all"}`)).toBe(0)
    expect(good.get(`zkops_member_latency_seconds{cluster="${connect}",sid="1",host="${connect}"}`)).toBe(0.0005)
    expect(good.get(`zkops_member_epoch_transactions{cluster="${connect}",sid="1",host="${connect}"}`)).toBe(9)
    expect(readdirSync(folder).filter((name) => name.includes('zk.prom'))).toEqual(['zk.prom'])
    const { stdout: silent } = await zkops(['health', 'check', '--connect', '127.0.0.1:1', '--format', 'prometheus'])
    const statusOf = (name: string) => series(silent).get(`zkops_check_status{cluster="127.0.0.1:1",check="${name}"}`)
    expect(['all', 'health.no-answer', 'health.two-leaders'].map(statusOf)).toEqual([2, 2, 3])
    const args = ['--format', 'prometheus', '--output', file('zk.prom')]
    const failed = await zkops(['health', 'check', '--ensemble', 'nowhere', ...args], { cwd: folder })
    expect(failed.exitCode).toBe(2)
    const bad = series(readFileSync(file('zk.prom'), 'utf8'))
    expect(bad.get('zkops_check_success{cluster="nowhere"}')).toBe(0)
    expect(bad.get('zkops_check_status{cluster="nowhere",check="all"}')).toBe(3)
    writeFileSync(file('zkops.yaml'), `ensembles:\n  prod:\n    servers:\n      - {id: 1, host: 127.0.0.1}\n`)
    const unnamed = ['--inventory', file('zkops.yaml'), '--warn', 'nonsense=1', '--format', 'prometheus']
    const { stdout: wrong } = await zkops(['health', 'check', ...unnamed], { cwd: folder })
    expect(series(wrong).get('zkops_check_success{cluster="prod"}')).toBe(0)
    rmSync(file('zkops.yaml'))
  })

  testWith('promtool')('promtool has nothing to say to any of it', async () => {
    await check('--format', 'prometheus', '--output', file('healthy.prom'))
    const down = ['--connect', '127.0.0.1:1', '--format', 'prometheus', '--output', file('down.prom')]
    await zkops(['health', 'check', ...down])
    await zkops(['health', 'check', '--ensemble', 'no "such"\\', ...down.slice(2, 5), file('failed.prom')], {
      cwd: folder,
    })
    for (const name of ['healthy.prom', 'down.prom', 'failed.prom']) {
      const { exitCode, stdout, stderr } = await run('promtool', ['check', 'metrics'], {
        input: readFileSync(file(name)),
      })
      expect({ name, exitCode, stdout, stderr }).toEqual({ name, exitCode: 0, stdout: '', stderr: '' })
    }
  })

  test('a name that the collector would not read is refused', async () => {
    expect((await check('--format', 'prometheus', '--output', file('zk.txt'))).exitCode).toBe(2)
    expect((await check('--output', file('zk.prom.txt'))).exitCode).toBe(2)
    expect(existsSync(file('zk.txt'))).toBe(false)
  })
})

/** Whole, but for what is said. */
function stateWith(parts: Readonly<Record<string, unknown>>): string {
  const empty = { members: {}, places: {}, breaches: {}, leaderChanges: [] }
  return JSON.stringify({ form: 1, target: connect, at: '2026-01-01T00:00:00.000Z', ...empty, ...parts })
}

describe('the state file', () => {
  test('is written atomically, and not at all with only --connect', async () => {
    const before = readdirSync(folder)
    await check()
    expect(readdirSync(folder)).toEqual(before)
    await check('--state', file('whole.json'))
    const state = JSON.parse(readFileSync(file('whole.json'), 'utf8'))
    expect(state).toMatchObject({ form: 1, target: connect, leader: 2 })
    expect(state.members['1']).toMatchObject({ highestZxid: '0x100000009', state: 'following' })
    expect(readdirSync(folder).filter((name) => name.includes('whole'))).toEqual(['whole.json'])
  })

  test.each([
    ['damaged', () => '{"form":1,"at"'],
    ['empty', () => ''],
    ['with a zxid that is none', () => stateWith({ members: { 1: { metrics: {}, highestZxid: 'ab' } } })],
    ['with a member that remembers nothing', () => stateWith({ members: { 1: { highestZxid: null } } })],
    [
      'with a counter that grew at no moment',
      () => stateWith({ members: { 1: { metrics: {}, highestZxid: null, grown: { looking_count: [{ by: 1 }] } } } }),
    ],
    ['with a breach without a moment', () => stateWith({ breaches: { 'health.x ': { runs: 1 } } })],
    ['with an event without a severity', () => stateWith({ events: [{ at: '2026-01-01', code: 'x', message: '' }] })],
    ['of another ensemble', () => stateWith({ target: 'other' })],
  ])('%s is ignored, reported and replaced', async (_what, content) => {
    writeFileSync(file('bad.json'), content())
    const { status, exitCode, result } = await health(['--connect', connect, '--state', file('bad.json')])
    expect({ status, exitCode }).toEqual({ status: 'ok', exitCode: 0 })
    expect(result.findings.map(({ code }) => code)).toContain('health.state-ignored')
    expect(JSON.parse(readFileSync(file('bad.json'), 'utf8')).target).toBe(connect)
  })

  test('of an unknown format version is reported and left unchanged', async () => {
    writeFileSync(file('newer.json'), '{"form":99}')
    const args = ['--connect', connect, '--state', file('newer.json')]
    const { codes, result } = await health(args)
    expect([codes, result.state, result.quorum!.serving]).toEqual([['health.state-ignored'], null, 3])
    expect(result.findings.at(-1)!.message).toMatch(/format version 99, but this zkops supports only version 1/)
    expect(await zkops(['health', 'forecast', ...args])).toMatchObject({
      exitCode: 3,
      stderr: expect.stringContaining('version 99'),
    })
    expect(readFileSync(file('newer.json'), 'utf8')).toBe('{"form":99}')
  })

  test('that cannot be written does not hide the verdict', async () => {
    writeFileSync(file('plain'), '')
    const { status, codes, result } = await health(['--connect', connect, '--state', file('plain/state.json')])
    expect(status).toBe('warning')
    expect(codes).toEqual(['health.state-unwritten'])
    expect(result.quorum!.serving).toBe(3)
  })

  test.skipIf(!CAN_MOUNT)('on a full disk is reported and left intact, with no partial file', async () => {
    const once = `${process.execPath} ${BIN} health check --connect ${connect} --state full/state.json --json`
    const script = [
      'mkdir full && mount -t tmpfs -o size=64k tmpfs full',
      `${once} >first.json && cp full/state.json before`,
      'cat /dev/zero >full/rest 2>/dev/null; rc=0',
      `${once} >second.json || rc=$?`,
      'cmp full/state.json before && ls -A full && exit $rc',
    ]
    const { exitCode, stdout, stderr } = await run('unshare', ['-rm', 'sh', '-c', script.join('\n')], { cwd: folder })
    expect({ exitCode, stderr }).toEqual({ exitCode: 1, stderr: '' })
    expect(stdout.trim().split('\n').sort()).toEqual(['rest', 'state.json'])
    const { status, quorum, findings } = JSON.parse(readFileSync(file('second.json'), 'utf8')) as HealthResult
    expect({ status, serving: quorum!.serving }).toEqual({ status: 'warning', serving: 3 })
    expect(findings.filter(({ severity }) => severity !== 'info')).toMatchObject([
      { code: 'health.state-unwritten', message: expect.stringMatching(/ENOSPC/) },
    ])
  })

  test('runs do not overlap, and a stale lock is ignored', async () => {
    const lock = file('.locked.json.lock')
    const { startedAt } = processIdentity(process.pid)!
    mkdirSync(join(lock, `${process.pid}-${startedAt}`), { recursive: true })
    const busy = await check('--state', file('locked.json'), '--timeout', '300ms')
    expect(busy.exitCode).toBe(5)
    expect(busy.stderr).toMatch(/another check of this target is running/)
    rmSync(lock, { recursive: true })
    mkdirSync(join(lock, '999999-1'), { recursive: true })
    expect((await check('--state', file('locked.json'))).exitCode).toBe(0)
    const parallel = await Promise.all([1, 2, 3, 4, 5].map(() => check('--state', file('locked.json'))))
    expect(parallel.map(({ exitCode }) => exitCode)).toEqual([0, 0, 0, 0, 0])
  })
})

describe('the script of the health check', () => {
  test('caches its code, and replaces a damaged cache', async () => {
    const TMPDIR = mkdtempSync(file('tmp-'))
    const directory = join(TMPDIR, 'node-compile-cache')
    const status = async (...args: string[]): Promise<string> =>
      (
        await health(['--connect', connect, '--skip', 'slow-answer', ...args], {
          env: { TMPDIR, NODE_DISABLE_COMPILE_CACHE: undefined },
        })
      ).status
    const withState = (): Promise<string> => status('--state', file('cached.json'))
    expect(await withState()).toBe('ok')
    const cache = join(directory, readdirSync(directory)[0]!)
    const { ino } = statSync(cache)
    expect([await withState(), statSync(cache).ino]).toEqual(['ok', ino])
    for (const damaged of [readFileSync(cache).fill(0, 40_960, 45_056), Buffer.from('damaged')]) {
      writeFileSync(cache, damaged)
      expect([await withState(), readFileSync(cache).equals(damaged)]).toEqual(['ok', false])
    }
    expect([readdirSync(directory).length, statSync(cache).size > 100_000]).toEqual([1, true])
  })

  test('tells an invalid repository from an empty one', async () => {
    expect(await check('--repo', 's3://')).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining('invalid bucket name'),
    })
    expect((await check('--repo', file('no-repository'))).stdout).toContain('contains no backup')
  })
})

test('forty-nine discovered members are queried in parallel and give one verdict', async () => {
  const many: FakeMember[] = []
  const holds = [async () => {}, ...barrier(49)]
  const role = (id: number) => (id < 8 ? 'participant' : 'observer')
  const lines = () => many.map(({ port }, i) => `server.${i + 1}=127.0.0.1:1:2:${role(i + 1)};127.0.0.1:${port}`)
  for (let id = 1; id <= 50; id++) {
    const mode = id === 1 ? 'leader' : id < 8 ? 'follower' : 'observer'
    const words = () => fakeResponses({ id, mode, zxid: '0x100000009', membership: [...lines(), 'version=100000000'] })
    many.push(
      await fakeMember({
        kind: 'words',
        hold: holds[id - 1]!,
        get words() {
          return words()
        },
      }),
    )
  }
  const patient = ['--timeout', '30s', '--warn', 'slow-answer=off']
  const { exitCode, result } = await health(['--connect', `127.0.0.1:${many[0]!.port}`, ...patient])
  expect({ exitCode, quorum: result.quorum }).toEqual({
    exitCode: 0,
    quorum: { voters: 7, needed: 4, serving: 7, canLose: 3 },
  })
  expect(result.members).toHaveLength(50)
  for (const one of many) await one[Symbol.asyncDispose]()
})

test('status prints rows, or JSON Lines with --watch, which excludes --json', async () => {
  const status = await zkops(['ensemble', 'status', '--connect', connect])
  expect(status.exitCode).toBe(0)
  expect(status.stdout.split('\n').slice(0, 3).join('\n')).toMatch(
    /: 3 of 3 voters synced; can lose 1; leader 2\nid +host +state +version/,
  )
  const refused = await zkops(['ensemble', 'status', '--connect', connect, '--watch', '--json'])
  expect(refused.exitCode).toBe(2)
  expect(refused.stderr).toContain('--format jsonl')
})

test('text from a member never reaches the terminal unescaped', async () => {
  const words = fakeResponses({ id: 1, mode: 'standalone', zxid: '0x5' })
  const srvr = words.srvr!.replace('Mode: standalone', 'Mode: standalone\nX: \x1b[2J')
  await using evil = await fakeMember({
    kind: 'words',
    words: { srvr, conf: 'serverId=\x1b[31m1\nmembership:\nserver.1=\x1b[2J:1:2' },
  })
  for (const args of [
    ['ensemble', 'status'],
    ['health', 'check'],
    ['health', 'check', '--format', 'nagios'],
  ]) {
    const { stdout } = await zkops([...args, '--connect', `127.0.0.1:${evil.port}`])
    expect(stdout).not.toContain('\x1b')
  }
  expect(statesOf(await health(['--connect', `127.0.0.1:${evil.port}`]))).toMatch(/standalone/)
})

const isRoot = process.getuid!() === 0
test.skipIf(!CAN_MOUNT || !isRoot)('name lookups that hang do not delay the other members', async () => {
  const silent = createSocket('udp4')
  await new Promise<void>((resolve) => silent.bind(53, '127.0.9.53', resolve))
  writeFileSync(file('resolv.conf'), 'nameserver 127.0.9.53\n')
  writeFileSync(file('hosts'), '127.0.0.1 localhost\n')
  const mounts = ['resolv.conf', 'hosts'].map((name) => `mount --bind ${file(name)} /etc/${name}`)
  const places = ['dead1.example:2181', 'dead2.example:2181', `localhost:${members[0]!.port}`]
  const command = [process.execPath, BIN, 'health', 'check', '--connect', places.join(','), '--json']
  const { stdout } = await run('unshare', ['-m', 'sh', '-c', `${mounts.join(' && ')} && exec "$@"`, 'sh', ...command])
  silent.close()
  const { quorum, members: seen } = JSON.parse(stdout) as HealthResult
  expect(quorum!.serving).toBe(3)
  expect(seen.filter(({ state }) => state === 'down').map(({ host }) => host)).toEqual([
    'dead1.example',
    'dead2.example',
  ])
})

test('the forecast is unknown, not unreachable, for members that respond without data', async () => {
  await using looking = await fakeMember({ kind: 'words', words: LOOKING_RESPONSES })
  const forecast = (port: number) =>
    zkops(['health', 'forecast', '--connect', `127.0.0.1:${port}`, '--interval', '10ms', '--json'])
  const { exitCode, stdout } = await forecast(looking.port)
  expect({ exitCode, status: JSON.parse(stdout).status }).toEqual({ exitCode: 1, status: 'unknown' })
  expect((await forecast(1)).exitCode).toBe(4)
})
