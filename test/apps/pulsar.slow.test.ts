/* zkops on what real Pulsar and BookKeeper wrote, compared with their own answers at the same zxids. */
import zlib from 'node:zlib'
import { describe, expect, test } from 'vitest'
import type { BookKeeperCluster } from '../../src/apps/pulsar/bookkeeper.ts'
import type { PulsarCluster } from '../../src/apps/pulsar/cluster.ts'
import type { Finding } from '../../src/support/finding.ts'
import { expectValid } from '../helpers/assertions/schema.ts'
import { zkopsInProcess } from '../helpers/cli/in-process.ts'
import { type RecordedPoint, recordings } from '../helpers/fixtures/applications.ts'

interface LedgerAnswer {
  readonly id: number
  readonly state: string
  readonly bookies: readonly string[]
  readonly managedLedger: string | null
  readonly hasPassword: boolean
  readonly readable: boolean | null
}

interface BookKeeperAnswer {
  readonly path: string
  readonly all: readonly string[]
  readonly writable: readonly string[]
  readonly readOnly: readonly string[]
  readonly auditor: string | null
  readonly replicationEnabled: boolean
  readonly underReplicated: readonly number[]
  readonly ledgers: readonly LedgerAnswer[]
}

interface PulsarAnswer {
  readonly path: string
  readonly brokers: readonly string[]
  readonly leader?: string
  readonly bundles?: Readonly<Record<string, string>>
  readonly topics?: readonly { name: string; ledgers: readonly number[]; cursors: readonly string[] }[]
}

const RECORDINGS = recordings()
const NAMES = ['pulsar', 'pulsar-extensible', 'bookkeeper']

function answersOf({ results }: RecordedPoint): { pulsar?: PulsarAnswer[]; bookkeeper: BookKeeperAnswer[] } {
  return results.pulsar as never
}

const momentOf = (name: string, moment: string): RecordedPoint =>
  RECORDINGS[name]!.moments.find((one) => one.name === moment)!

/** `DIR` stands for the recording's data directory. */
function run(name: string, line: string): ReturnType<typeof zkopsInProcess> {
  return zkopsInProcess(line.split(' ').map((word) => (word === 'DIR' ? RECORDINGS[name]!.directory : word)))
}

async function json(name: string, line: string) {
  const { stdout, exitCode } = await run(name, `${line} --json`)
  return { ...JSON.parse(stdout), exitCode }
}

async function lines(name: string, line: string) {
  return (await run(name, `${line} --format jsonl`)).stdout
    .trimEnd()
    .split('\n')
    .map((one) => JSON.parse(one))
}

const problemsOf = (findings: readonly Finding[]): readonly string[] =>
  findings
    .filter(({ severity }) => severity !== 'info')
    .map(({ code }) => code.replace(/^\w+\./, ''))
    .sort()

const BOOKIE_DOWN = ['bookie-down', 'too-few-bookies', 'under-replicated']
const NO_BOOKIE = ['bookie-down', 'ledgers-unavailable', 'no-auditor', 'no-writable-bookie', 'under-replicated']

/** The moments that are not listed are healthy. */
const PROBLEMS: Readonly<Record<string, readonly string[]>> = {
  initialized: ['no-brokers', 'no-writable-bookie'],
  'one of two bookies is down': BOOKIE_DOWN,
  'no broker': ['no-brokers'],
  'no bookie': [...NO_BOOKIE, 'bookie-down', 'no-brokers'],
  'a bookie is read-only': ['bookie-read-only', 'too-few-bookies'],
  'auto-recovery is disabled': ['auto-recovery-disabled'],
  "the auditor's bookie is down while auto-recovery is disabled": [
    ...BOOKIE_DOWN,
    'auto-recovery-disabled',
    'ledgers-unavailable',
  ],
  'ledgers are under-replicated': [...BOOKIE_DOWN, 'ledgers-unavailable'],
  'the only bookie of a cluster is down': NO_BOOKIE,
  'the id generator is behind': ['id-generator-behind'],
}

function expectBookKeeper(cluster: BookKeeperCluster, answer: BookKeeperAnswer, findings: readonly Finding[]): void {
  const inState = (wanted: string): string[] =>
    cluster.bookies.filter(({ state }) => state === wanted).map(({ id }) => id)
  const count = (wanted: string): number => answer.ledgers.filter(({ state }) => state === wanted).length
  const down = answer.all.filter((id) => !answer.writable.includes(id) && !answer.readOnly.includes(id))
  expect(['writable', 'read-only', 'down'].map(inState)).toEqual([answer.writable, answer.readOnly, down])
  expect(cluster.auditor).toBe(answer.auditor)
  expect(cluster.autoRecovery !== 'disabled').toBe(answer.replicationEnabled)
  expect(cluster.underReplicated?.map(({ id }) => id)).toEqual(answer.underReplicated)
  const totals = { open: count('OPEN'), inRecovery: count('IN_RECOVERY'), closed: count('CLOSED') }
  expect(cluster.ledgers).toEqual({ total: answer.ledgers.length, ...totals })
  for (const { id, readable } of answer.ledgers.filter(({ state }) => state === 'CLOSED')) {
    expect(!cluster.unavailable.some((one) => one.id === id), `ledger ${id} is readable`).toBe(readable)
  }
  for (const id of down) {
    const expected = { code: 'bookkeeper.bookie-down', path: `${answer.path}/cookies/${id}` }
    expect(findings).toContainEqual(expect.objectContaining({ ...expected, message: expect.stringContaining(id) }))
  }
}

function expectPulsar(cluster: PulsarCluster, answer: PulsarAnswer): void {
  expect(cluster.brokers?.map(({ id }) => id)).toEqual(answer.brokers)
  expect(cluster.leader).toBe(answer.leader ?? null)
  if (cluster.loadManager === 'extensible') expect(cluster.bundles).toBeNull()
  else
    expect(Object.fromEntries(cluster.bundles!.map(({ name, owner }) => [name, owner]))).toEqual(answer.bundles ?? {})
  for (const { name, ledgers, cursors } of answer.topics ?? []) {
    const isDecoded = !name.endsWith('/zstd') || 'zstdDecompressSync' in zlib
    const expected = { ledgers: isDecoded ? ledgers : null, cursors: cursors.map((name) => ({ name })) }
    expect(
      cluster.topics?.find((topic) => topic.name === name),
      name,
    ).toMatchObject(expected)
  }
}

describe.each(NAMES)('%s', (name) => {
  test.each(RECORDINGS[name]!.moments)('$name', async (moment) => {
    const { exitCode, ...result } = await json(name, `inspect pulsar DIR --at ${moment.at}`)
    const at = (path: string) => result.clusters.find((cluster: PulsarCluster) => cluster.path === path)
    const { pulsar = [], bookkeeper } = answersOf(moment)
    for (const answer of bookkeeper) expectBookKeeper(at(answer.path), answer, result.findings)
    for (const answer of pulsar) {
      expectPulsar(at(answer.path), answer)
      expect(at(answer.path)).toMatchObject({ bookkeeper: bookkeeper[0]!.path, missingLedgers: [] })
    }
    const problems = (PROBLEMS[moment.name] ?? []).toSorted()
    expect(problemsOf(result.findings)).toEqual(problems)
    expect([exitCode, result.complete]).toEqual([problems.length > 0 ? 1 : 0, true])
    expect((await json(name, `inspect DIR --at ${moment.at}`)).findings).toEqual(
      expect.arrayContaining(result.findings),
    )
    if (problems.includes('under-replicated')) await expectValid('inspect-pulsar', result)
  })

  test('every ledger is decoded, and only those with a password are redacted', async () => {
    const moment = momentOf(name, 'healthy')
    const nodes = await lines(name, `snapshot dump DIR --at ${moment.at} --decode`)
    for (const { path: root, ledgers } of answersOf(moment).bookkeeper) {
      const found = nodes.filter(({ path }) => path?.startsWith(`${root}/`) && /\/L\d+$/.test(path))
      expect(found).toHaveLength(ledgers.length)
      for (const { id, state, bookies, managedLedger, hasPassword } of ledgers) {
        const { decoded, redacted } = found.find(
          ({ path }) => Number(path.slice(root.length).replace(/\D/g, '')) === id,
        )
        const { value } = decoded
        expect([value.state, value.bookies.toSorted(), redacted ?? false]).toEqual([state, bookies, hasPassword])
        expect(value.customMetadata['pulsar/managed-ledger'] ?? null).toBe(managedLedger)
      }
    }
    expect(JSON.stringify(nodes)).not.toContain('made-up')
  })
})

test("Pulsar's real credentials are the only secrets", async () => {
  const { findings } = await json('pulsar', 'snapshot lint DIR')
  const paths = findings.filter(({ code }: Finding) => code === 'tree.secret-readable').map(({ path }: Finding) => path)
  expect(paths.toSorted()).toEqual(['/east/admin/clusters/remote', '/east/admin/policies/public/archive'])
  expect((await run('pulsar', 'log dump DIR --format jsonl')).stdout).not.toContain('made-up')
  expect((await run('pulsar', 'log dump DIR --format jsonl --show-secrets')).stdout).toContain('made-up-token')
})

test('the text names the bookie that is down, the affected topics and the cursor that holds ledgers', async () => {
  const moment = momentOf('pulsar', 'one of two bookies is down')
  const [{ all, writable }] = answersOf(moment).bookkeeper as [BookKeeperAnswer]
  const { stdout } = await run('pulsar', `inspect pulsar DIR --at ${moment.at}`)
  expect(stdout).toContain(`bookie ${all.find((id) => !writable.includes(id))} is down`)
  expect(stdout).toMatch(/\n {2}under-replicated .*persistent:\/\/public\/default\/new customers/)
  expect(stdout).toMatch(/default\/orders: \d+, .* cursor audit holds up to \d+/)
})

test('a separate configuration store is not a cluster without brokers', async () => {
  const { clusters } = await json(
    'pulsar-extensible',
    `inspect pulsar DIR --at ${momentOf('pulsar-extensible', 'healthy').at}`,
  )
  expect(clusters).toMatchObject([
    { path: '/global', store: 'configuration', configuredClusters: ['west'], brokers: null },
    { path: '/shared-ledgers', kind: 'bookkeeper' },
    { path: '/west', store: 'metadata', loadManager: 'extensible' },
  ])
})

test('the id generator is no longer reported once it has passed the ledgers', async () => {
  const { clusters, exitCode } = await json('bookkeeper', 'inspect pulsar DIR --root /storage/long')
  expect([exitCode, clusters]).toMatchObject([
    0,
    [{ layout: 'longhierarchical', nextLedgerId: 3, ledgers: { total: 3 } }],
  ])
})

test.each(NAMES)('the history of %s matches the recorded answers at each point in time', async (name) => {
  const { events } = (await json(name, 'inspect pulsar DIR --history')).history
  for (const moment of RECORDINGS[name]!.moments) {
    const present = new Set<string>()
    for (const { zxid, path, role, who, event } of events) {
      if (BigInt(zxid) > BigInt(moment.at)) break
      present[event === 'joined' || event === 'elected' ? 'add' : 'delete'](`${path} ${role} ${who}`)
    }
    const { pulsar = [], bookkeeper } = answersOf(moment)
    const expected = [
      ...pulsar.flatMap(({ path, brokers, leader }) => [
        ...brokers.map((id) => `${path} broker ${id}`),
        ...(leader ? [`${path} leader ${leader}`] : []),
      ]),
      ...bookkeeper.flatMap(({ path, writable, readOnly, auditor }) => [
        ...writable.map((id) => `${path} bookie ${id}`),
        ...readOnly.map((id) => `${path} bookie ${id} (read-only)`),
        ...(auditor ? [`${path} auditor ${auditor}`] : []),
      ]),
    ]
    expect([...present].sort(), moment.name).toEqual(expected.sort())
  }
})
