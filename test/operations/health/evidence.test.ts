/* Responses that real servers give only briefly, after data loss, or in releases after 3.9. */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { afterAll, expect, onTestFinished, test, vi } from 'vitest'
import { observeFound } from '../../../src/ensemble/observe-target.ts'
import { remedyText } from '../../../src/ensemble/remedies.ts'
import { readTlsFiles } from '../../../src/ensemble/tls-files.ts'
import { heapMetrics } from '../../../src/net/observe/admin-metrics.ts'
import { membershipOf } from '../../../src/net/observe/membership.ts'
import { stateOf } from '../../../src/net/observe/model.ts'
import { CANARY_FINDINGS, CANARY_REMEDIES } from '../../../src/operations/health/canary/findings.ts'
import { type CheckOptions, checkHealth, type HealthResult } from '../../../src/operations/health/check.ts'
import { HEALTH_FINDINGS } from '../../../src/operations/health/findings.ts'
import { RULES } from '../../../src/operations/health/rules/index.ts'
import { healthNagios } from '../../../src/render/health/nagios.ts'
import { writeWindowFile } from '../../helpers/builders/window-file.ts'
import { createCertificates } from '../../helpers/certificates/client-tls.ts'
import { forProd } from '../../helpers/cli/invocation.ts'
import { run } from '../../helpers/cli/run.ts'
import { findTarget } from '../../helpers/cli/target.ts'
import { fakeMember, fakeResponses } from '../../helpers/mocks/fake-member.ts'

const folder = mkdtempSync(join(tmpdir(), 'zkops-evidence-'))
afterAll(() => rmSync(folder, { recursive: true }))
const { signal } = new AbortController()

type Words = Record<string, string>

/** Starts three members, of which server 1 leads, and returns their addresses. */
async function start(
  edit: (words: Words, id: number) => Words = (words) => words,
  closed: readonly number[] = [],
): Promise<string[]> {
  const addresses: string[] = []
  const members = await Promise.all(
    [1, 2, 3].map((id) =>
      fakeMember({
        kind: 'words',
        get words() {
          const membership = addresses.map((address, i) => `server.${i + 1}=127.0.0.1:1${i}:2${i};${address}`)
          const words = fakeResponses({ id, mode: id === 1 ? 'leader' : 'follower', zxid: '0x100000009', membership })
          return edit({ ...words, conf: words.conf!.replace('tickTime=2000', 'tickTime=10') }, id)
        },
      }),
    ),
  )
  addresses.push(...members.map(({ port }) => `127.0.0.1:${port}`))
  for (const member of members) onTestFinished(async () => member[Symbol.asyncDispose]())
  for (const id of closed) await members[id - 1]![Symbol.asyncDispose]()
  return addresses
}

async function check(connect: string | undefined, more: Partial<CheckOptions> = {}): Promise<HealthResult> {
  const lists = { warn: [], critical: [], only: [], skip: [] }
  return checkHealth({
    ...lists,
    live: await findTarget({ connect }),
    state: undefined,
    server: undefined,
    local: false,
    splayMs: 0,
    signal,
    ...more,
  })
}

test.each([
  [2, [3], 'warning', ['leading', 'following', 'unknown']],
  [1, [3], 'critical', ['leading', 'following', 'down']],
  [1, [2, 3], 'critical', ['leading', 'unknown', 'unknown']],
  [0, [2, 3], 'critical', ['leading', 'down', 'down']],
])('a leader with %i synced followers and closed ports on %j is %s', async (synced, closed, status, states) => {
  const [connect] = await start((words) => ({ ...words, mntr: `zk_synced_followers\t${synced}\n` }), closed)
  const result = await check(connect)
  expect([result.status, result.members.map(({ state }) => state), result.hasQuorum]).toEqual([
    status,
    states,
    synced > 0,
  ])
  // The observation that safety checks use makes no such inference.
  const { overview } = await observeFound(await findTarget({ connect }), { signal })
  expect(overview.members.filter((member) => stateOf(member) === 'down')).toHaveLength(closed.length)
})

test('a follower that stops serving after the first sample proves no quorum', async () => {
  let queries = 0
  const looking = { srvr: 'This ZooKeeper instance is not currently serving requests\n' }
  const [, connect] = await start((words) => (++queries > 3 ? looking : words), [1, 3])
  expect(await check(connect)).toMatchObject({ status: 'critical', hasQuorum: false })
})

test('a leader that reports only the number of voters has a quorum, but an unknown membership', async () => {
  const mntr = 'zk_synced_followers\t2\nzk_quorum_size\t3\n'
  const [connect] = await start(({ srvr }) => ({ srvr: srvr!.replace('3.9.5', 'custom'), mntr }))
  expect(await check(connect)).toMatchObject({ status: 'unknown', hasQuorum: true, majorityAssumed: true })
})

test.each([
  [Infinity, 'critical'],
  [3, 'ok'],
])('one missing znode at the same zxid for %d queries is %s', async (lasting, status) => {
  let queries = 0
  const [connect] = await start((words, id) =>
    id === 3 && ++queries <= lasting ? { ...words, srvr: words.srvr!.replace('count: 5', 'count: 4') } : words,
  )
  expect((await check(connect)).status).toBe(status)
})

test('a slow response counts from the third run', async () => {
  const [connect] = await start()
  const status = async () =>
    (await check(connect, { state: join(folder, 'slow.json'), warn: ['slow-answer=0'] })).status
  expect([await status(), await status(), await status()]).toEqual(['ok', 'ok', 'warning'])
})

test('a shared window applies to a check that names another member', async () => {
  vi.stubEnv('ZKOPS_MAINTENANCE_DIR', join(folder, 'windows'))
  onTestFinished(() => void vi.unstubAllEnvs())
  const [first, second] = await start(undefined, [3])
  expect((await check(first)).status).toBe('critical')
  writeWindowFile(join(folder, 'windows/a.silence'), { why: 'new disk', addresses: [second] })
  expect(await check(first)).toMatchObject({ status: 'ok', silence: { why: 'new disk' } })
})

test('Nagios output keeps the problems within one NRPE packet, and drops metrics only on request', async () => {
  const result = await check((await start(undefined, [3]))[0])
  const property = fc.property(fc.nat(200), fc.integer({ min: 256, max: 4096 }), (count, limit) => {
    const extra = Array.from({ length: count }, (_, i) => ({ ...result.metrics.at(-1)!, name: `größe${i}` }))
    const large = { ...result, metrics: [...result.metrics, ...extra] }
    const text = healthNagios(large)
    expect(Buffer.from(text).toString('utf8', 0, 1023)).toMatch(/'up_3'=0;.*health\.member-down: [^\n]+\n/s)
    expect(text.match(/'=\S+;0;/g)).toHaveLength(large.metrics.length)
    expect(Buffer.byteLength(healthNagios(large, limit))).toBeLessThanOrEqual(limit)
    expect(healthNagios(large, limit)).toMatch(/^ZOOKEEPER CRITICAL: .*;0;\n/)
  })
  await fc.assert(property, { seed: 1 })
})

test('every command in a remedy receives the target flags', () => {
  const named = Object.entries({ ...HEALTH_FINDINGS, ...CANARY_FINDINGS }).filter(([, { remedy }]) =>
    // An offline command runs on the member, which has no inventory.
    /zkops (?!that|access|the rights|data repair|health check --local)\w/.test(remedy),
  )
  expect(named.length).toBeGreaterThan(10)
  for (const [code] of named) {
    const remedy = CANARY_REMEDIES[code] ?? RULES.find((rule) => rule.code === code)!.remedy
    expect(forProd(remedyText(remedy, {}))).toMatch(
      /: zkops [a-z /-]+ --ensemble prod$|"zkops roll restart --ensemble prod"/,
    )
  }
})

test('TLS files that cannot be used are input errors', { tags: ['slow'] }, async () => {
  const { ca, clientCert: cert, clientKey: key, server } = await createCertificates(folder)
  const [jks, p12, encrypted] = ['trust.jks', 'ops.p12', 'encrypted.key'].map((name) => join(folder, name))
  writeFileSync(jks!, Buffer.from('feedfeed0000000200000000', 'hex'))
  await run('openssl', ['pkcs12', '-export', '-in', cert, '-inkey', key, '-passout', 'pass:secret', '-out', p12!])
  await run('openssl', ['pkey', '-in', key, '-aes256', '-passout', 'pass:secret', '-out', encrypted!])
  const read = (files: object) => () => readTlsFiles({ ca, cert, key, servername: null, ...files })
  expect(read({ cert: server, key: server })).not.toThrow()
  expect(read({ ca: jks })).toThrow('found a JKS store')
  expect(read({ cert: p12 })).toThrow('found PKCS12')
  expect(read({ key: encrypted })).toThrow('the key is encrypted')
  expect(read({ ca: key })).toThrow('no valid CA certificate')
  expect(read({ key: server })).toThrow('does not match')
})

test('server entries with a TLS client address survive a round trip', async () => {
  const port = fc.integer({ min: 1, max: 65_535 })
  const property = fc.property(fc.option(port), port, (plain, secure) => {
    const line = `server.1=zk1:2888:3888:participant;${plain === null ? '' : `0.0.0.0:${plain}`};0.0.0.0:${secure}`
    expect(membershipOf([line], 'conf')?.text).toBe(line)
  })
  await fc.assert(property, { seed: 1 })
})

test('heap sizes are read from jvm.memory', () => {
  const metrics = heapMetrics({ 'jvm.memory.free': '1MB', 'jvm.memory.total': '3MB', 'jvm.memory.max': '4MB' })
  expect(Object.fromEntries(metrics)).toEqual({ heap_used: 2 << 20, heap_max: 4 << 20 })
})
