/* Every reading command gives the result of an undisturbed server when reads are throttled, refused or cut off. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { type MultiOp, withSession } from '../../src/net/client/session.ts'
import { zkops } from '../helpers/cli/run.ts'
import { FULL, seeded } from '../helpers/fixtures/fixtures.ts'
import {
  BAD_ARGUMENTS,
  type Exchange,
  MULTI_READ,
  overloadProxy,
  THROTTLED,
  type Verdict,
} from '../helpers/mocks/overload-proxy.ts'
import { wireProxy } from '../helpers/mocks/wire-proxy.ts'
import { startEnsemble, type TestEnsemble } from '../helpers/servers/ensemble.ts'

const TREE = new Map<string, string>([['/t', '']])
const shape = seeded(7)
for (let i = 0; i < 900; i++) {
  const parents = [...TREE.keys()]
  const parent = i % 2 === 0 ? '/t' : parents[Math.floor(shape() * parents.length)]!
  TREE.set(`${parent}/n${i}`, `value ${i} ${'x'.repeat(i % 97 === 0 ? 6000 : i % 40)}`)
}

const folder = mkdtempSync(join(tmpdir(), 'zkops-reading-'))
const EXPORT = join(folder, 'tree.jsonl')
const env = { XDG_STATE_HOME: folder }
const run = (connect: string, command: string, timeout = '60s') =>
  zkops([...command.split(' '), '--timeout', timeout, '--connect', connect], { env })

const COMMANDS = [
  'znode du /t --json',
  'znode find /t --data 7.x',
  'znode export /t --output -',
  'znode tree /t --json',
  'znode ls /t --long',
  'znode rm /t --recursive --dry-run',
  'inspect --root /t',
  `znode diff ${EXPORT} live`,
  'znode get /t/n0',
  'znode watch /t --children --count 1',
]

let server: TestEnsemble
const undisturbed = new Map<string, string>()

async function fill({ connect }: TestEnsemble): Promise<void> {
  const ops = [...TREE].map(([path, value]): MultiOp => ({ type: 'create', path, data: Buffer.from(value) }))
  await withSession({ connect, timeoutMs: 60_000 }, (session) => session.multi(ops))
}

/** The output without times and the address. */
async function outputOf(connect: string, command: string): Promise<string> {
  const { exitCode, stdout, stderr } = await run(connect, command)
  expect(exitCode, `${command}: ${stderr}`).toBe(0)
  return stdout.replaceAll(connect, 'SERVER').replace(/\d{4}-\d\d-\d\d[T ][\d:.]+|"sha256":"\w+"|plan \w+/gi, '')
}

async function expectUndisturbed(connect: string, command: string): Promise<void> {
  if (!undisturbed.has(command)) undisturbed.set(command, await outputOf(server.connect, command))
  expect(await outputOf(connect, command), command).toBe(undisturbed.get(command))
}

beforeAll(async () => {
  server = await startEnsemble({ members: 0 })
  await fill(server)
  expect((await run(server.connect, `znode export /t --output ${EXPORT}`)).exitCode).toBe(0)
})
afterAll(async () => {
  await server?.down()
  rmSync(folder, { recursive: true, force: true })
})

/** Random faults and limits. The first read of each run is always throttled. */
function faultsOf(seed: number): (exchange: Exchange) => Verdict {
  const random = seeded(seed)
  const [throttling, dropping] = [0.02 + random() * 0.2, random() * 0.01]
  const [requestLimit, replyLimit] = [2 ** (4 + random() * 9), 2 ** (8 + random() * 8)]
  const refusal = random() < 0.5 ? BAD_ARGUMENTS : THROTTLED
  let reads = 0
  return ({ type, body, replyBytes }) => {
    const dice = random()
    if (reads++ === 0 || dice < throttling) return THROTTLED
    if (dice > 1 - dropping) return 'drop'
    return type === MULTI_READ && (body.length > requestLimit || replyBytes > replyLimit) ? refusal : undefined
  }
}

const SEEDS = Array.from(
  { length: FULL ? COMMANDS.length * 8 : 1 },
  (_, seed) => [COMMANDS[seed % COMMANDS.length]!.split(' ', 2).join(' '), seed] as const,
)

test.each(SEEDS)('%s gives the same result under generated faults (seed %i)', async (_, seed) => {
  await using proxy = await overloadProxy(server.connect, faultsOf(seed))
  await expectUndisturbed(proxy.connect, COMMANDS[seed % COMMANDS.length]!)
  expect(proxy.faults).toBeGreaterThan(0)
})

test('a change is planned, applied, verified and undone under generated faults', async () => {
  await using proxy = await overloadProxy(server.connect, faultsOf(1000))
  expect(await outputOf(proxy.connect, `znode import ${EXPORT} --to /copy --execute`)).toContain('verified')
  const found = await outputOf(server.connect, 'znode find /copy')
  expect(found.replaceAll('/copy', '/t').trim().split('\n')).toEqual([...TREE.keys()].sort())
  await outputOf(proxy.connect, 'znode undo --execute')
  expect((await run(server.connect, 'znode get /copy')).exitCode).toBe(3)
})

test('outstanding requests stay within a follower limit, and decrease when the server throttles', async () => {
  await using proxy = await overloadProxy(server.connect, ({ inFlight }) => (inFlight > 6 ? THROTTLED : undefined))
  await expectUndisturbed(proxy.connect, 'znode export /t --output -')
  expect(proxy.mostInFlight).toBeLessThanOrEqual(1000 / 8)
  expect(proxy.faults).toBeLessThan(TREE.size / 2)
})

test.runIf(FULL)('a server that throttles every batch is read with ordinary requests', async () => {
  await using proxy = await overloadProxy(server.connect, ({ type }) => (type === MULTI_READ ? THROTTLED : undefined))
  await expectUndisturbed(proxy.connect, 'znode du /t --json')
})

test('a single read that is still throttled fails the command with an error that identifies it', async () => {
  await using proxy = await overloadProxy(server.connect, ({ body }) =>
    body.includes('/t/n898') ? THROTTLED : undefined,
  )
  expect(await run(proxy.connect, 'znode du /t', '1s')).toMatchObject({
    exitCode: 4,
    stdout: '',
    stderr: expect.stringMatching(/\/t\/n898: the server throttled it for 1000 ms, even as the only request in flight/),
  })
})

test.runIf(FULL)('a walk reports an outage, and survives one that is longer than --timeout', async () => {
  await using gate = await wireProxy(server.connect)
  let reads = 0
  await using proxy = await overloadProxy(gate.connect, () => {
    if (++reads !== 4) return undefined
    gate.faults.closed = true
    setTimeout(() => Object.assign(gate.faults, { closed: false }), 3500)
    return 'drop'
  })
  const { exitCode, stdout, stderr } = await run(proxy.connect, 'znode find /t', '3s')
  expect(exitCode, stderr).toBe(0)
  expect(stdout.trim().split('\n')).toEqual([...TREE.keys()].sort())
  expect(stderr).toMatch(/^warning: the connection to \S+ was lost: .*; reconnecting\nwarning: reconnected to \S+\n$/)
})

const LIMITED = [
  { zookeeper: '3.10.0', properties: { 'multiRead.maxOps': 7, 'multiRead.maxResponseBytes': 3000 } },
  ...(FULL ? [{ zookeeper: '3.9.7', properties: { throttled_op_wait_time: 1 } }] : []),
]

test.each(LIMITED)('a real $zookeeper with $properties is read completely', { timeout: 180_000 }, async (options) => {
  await using limited = await startEnsemble({ ...options, members: 0 })
  await expect.poll(() => fill(limited).then(() => true), { timeout: 60_000 }).toBe(true)
  await expectUndisturbed(limited.connect, 'znode du /t --json')
  await outputOf(limited.connect, `znode diff ${EXPORT} live`)
})
