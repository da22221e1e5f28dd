/* Each startup difference within a release line, predicted and observed on releases before and after the change. */
import { chmodSync, copyFileSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { isHealthyResult } from '../../../src/operations/data/doctor/doctor.ts'
import { create, record } from '../../helpers/builders/log.ts'
import { ROOT } from '../../helpers/cli/run.ts'
import { copyOf, doctor, repair, temporaryDirectory, withCode } from '../../helpers/commands/data-doctor.ts'
import { damagedCopy, ENTRIES, separateLogDir } from '../../helpers/damage/catalogue.ts'
import { type CatalogueEntry, entry } from '../../helpers/damage/catalogue-entry.ts'
import { MEMBER_ENTRIES } from '../../helpers/damage/catalogue-members.ts'
import { removeSnapshots } from '../../helpers/damage/catalogue-snapshots.ts'
import { FULL, recorded } from '../../helpers/fixtures/fixtures.ts'
import {
  type DoctorCase,
  mismatches,
  type Predicted,
  predict,
  runDoctor,
  startAll,
  UNPRIVILEGED,
} from '../../helpers/oracles/server-start.ts'
import { RELEASES } from '../../helpers/oracles/zookeeper.ts'
import { reservePorts } from '../../helpers/servers/ports.ts'
import { startServer } from '../../helpers/servers/server.ts'

/** The first run installs the releases. */
const TIMEOUT = { timeout: 600_000 }

/** Each further release costs a download and a compilation. This one differs most from the rest of its line. */
const IN_GATE: ReadonlySet<string> = new Set([...RELEASES, '3.4.11'])
const runs = (version: string): boolean => FULL || IN_GATE.has(version)

const CATALOGUE: readonly CatalogueEntry[] = [
  ...ENTRIES,
  ...MEMBER_ENTRIES,
  entry('V3', 'a record of 1.5 MB', (v) => {
    v.log().append(record(create(v.log().zxidOf(-1) + 1n, '/large', new Uint8Array(1.5e6))))
  }),
]

/** For each catalogue entry, a part of the outcome by release. */
const DIFFERENCES: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  'currentEpoch above acceptedEpoch': { '3.4.6': 'The current epoch, 5', '3.4.11': 'The accepted epoch, 2' },
  'logs in the directory of snapshots': { '3.4.6': 'serves', '3.4.11': 'serves', '3.4.14': 'has log files' },
  'snapshots in the directory of logs': { '3.4.11': 'serves', '3.4.14': 'has snapshot files' },
  'ACL vector null': { '3.4.11': 'NullPointerException', '3.4.14': 'missing acls' },
  'no snapshots': { '3.4.14': 'serves', '3.5.5': 'No snapshot found' },
  'no snapshots, trusted': { '3.5.5': 'No snapshot found', '3.5.6': 'serves 0x0', '3.5.7': 'serves 0x72' },
  'a record of 1.5 MB': { '3.5.6': 'Unreasonable length', '3.5.7': 'serves' },
  'below the data, tmp has it': { '3.5.7': 'older than the last zxid', '3.6.3': 'serves' },
  'create2 in a multi': { '3.8.1': '60 znodes', '3.9.1': '62 znodes' },
  'access lists of all znodes not there': { '3.9.1': 'serves', '3.9.7': 'Failed to fetch acls' },
  'newest log empty': { '3.9.1': 'EOFException', '3.9.7': 'serves' },
  'records cut out of the last log': { '3.9.1': 'serves', '3.9.7': 'out of order' },
}

function caseFor(version: string, what: string): DoctorCase {
  const found = CATALOGUE.find((one) => one.what === what)!
  const source = recorded(version)
  return damagedCopy(`${source}/${found.role ? 'ensemble/server.3' : 'standalone'}`, found, temporaryDirectory())
}

/** Checks the predictions and returns the real outcomes. */
async function outcomes(version: string, cases: readonly DoctorCase[], jvmFlags: string[] = []): Promise<string[]> {
  const predicted: Predicted[] = []
  for (const one of cases) predicted.push(await predict(version, one))
  const real = await startAll(version, cases, jvmFlags)
  for (const [i, one] of cases.entries()) expect.soft(mismatches(predicted[i]!, real[i]!, one), one.name).toEqual([])
  return real.map(({ serves, lastZxid, nodes, message }) => (serves ? `serves ${lastZxid}, ${nodes} znodes` : message))
}

test.each([...new Set(Object.values(DIFFERENCES).flatMap(Object.keys))].filter(runs))(
  'damaged files on %s',
  TIMEOUT,
  async (version) => {
    const rows = Object.entries(DIFFERENCES).filter(([, expected]) => version in expected)
    const cases = rows.map(([what]) => caseFor(version, what))
    expect(await outcomes(version, cases)).toEqual(
      rows.map(([, expected]) => expect.stringContaining(expected[version]!)),
    )
  },
)

test.each(
  (
    [
      ['3.5.6', 2 ** 31 - 1, 'valid snapshots'],
      ['3.8.1', 2 ** 30 - 1, 'serves'],
      ['3.8.1', 2 ** 30, 'valid snapshots'],
      ['3.8.6', 2 ** 30, 'serves'],
    ] as const
  ).filter(([version]) => runs(version)),
)('%s with jute.maxbuffer=%i', TIMEOUT, async (version, bytes, expected) => {
  const flag = `jute.maxbuffer=${bytes}`
  const [real] = await outcomes(version, [{ ...caseFor(version, 'nothing'), flags: [flag] }], [`-D${flag}`])
  expect(real).toContain(expected)
})

test.each(
  (
    [
      ['3.4.6', true],
      ['3.4.11', false],
    ] as const
  ).filter(([version]) => runs(version)),
)('%s on a directory that is not writable', TIMEOUT, async (version, serves) => {
  const one = caseFor(version, 'nothing')
  chmodSync(join(one.dataDir, 'version-2'), 0o500)
  const result = await runDoctor(version, one)
  const [real] = await startAll(version, [one], [], UNPRIVILEGED)
  chmodSync(join(one.dataDir, 'version-2'), 0o700)
  expect([result.prediction.outcome === 'serves', real!.serves, isHealthyResult(result)]).toEqual([
    serves,
    serves,
    false,
  ])
  expect(withCode(result, 'data.not-writable')).toHaveLength(1)
})

test.each(['3.5.5', '3.5.6'].filter(runs))('%s loads 3.4 logs after they are seeded', TIMEOUT, async (server) => {
  const victim = copyOf('3.4.14/standalone')
  removeSnapshots(victim)
  const { dir } = victim
  const flags = ['zookeeper.snapshot.trust.empty=true']
  expect((await doctor(dir, { server, jvmFlags: flags })).remedies[0]!.code).toBe('data.seed')
  await repair(dir, { server, jvmFlags: flags })
  const real = await startAll(server, [{ name: server, role: 'standalone', dataDir: dir, logDir: dir, flags }])
  expect(real).toMatchObject([{ lastZxid: '0x67' }])
})

test.runIf(FULL)('3.4.6 loses the logs that are left in dataDir, until they are moved', TIMEOUT, async () => {
  const intact = caseFor('3.4.6', 'nothing')
  const one = { ...intact, logDir: temporaryDirectory() }
  mkdirSync(join(one.logDir, 'version-2'), { recursive: true })
  expect((await outcomes('3.4.6', [one]))[0]).toContain('serves 0x5b')
  await repair(one.dataDir, { server: '3.4.6', logDir: one.logDir })
  expect((await outcomes('3.4.6', [one]))[0]).toContain('serves 0x67')
})

test('a 3.4.11 member swaps its directories, and one repair prepares them for 3.4.14', TIMEOUT, async () => {
  const victim = copyOf('3.4.14/ensemble/server.3')
  const [dataDir, logDir] = [separateLogDir(victim), victim.dir]
  const [clientPort, ...ports] = await reservePorts(7)
  const config = join(dataDir, 'zoo.cfg')
  const lines = [
    ...[`dataDir=${dataDir}`, `dataLogDir=${logDir}`, 'initLimit=5', 'syncLimit=2'],
    ...[`clientPort=${clientPort}`, 'clientPortAddress=127.0.0.1'],
    ...[0, 1, 2].map((i) => `server.${i + 1}=127.0.0.1:${ports[i]}:${ports[i + 3]}`),
  ]
  writeFileSync(config, lines.join('\n'))
  writeFileSync(join(dataDir, 'myid'), '3')
  copyFileSync(join(ROOT, 'test/helpers/java/doctor-log4j.properties'), join(dataDir, 'log4j.properties'))
  const loads = async (version: string): Promise<void> => {
    expect(await doctor(config, { server: version })).toMatchObject({
      prediction: { lastZxid: 0x200000024n },
      remedies: [],
    })
    await using server = await startServer({ version, config, clientPort: clientPort! })
    await expect.poll(() => server.log(), { timeout: 60_000 }).toContain('proposed zxid=0x200000024')
    expect(server.log()).not.toContain('Epoch not found')
  }
  await loads('3.4.11')
  await repair(config, { server: '3.4.14' })
  expect(readdirSync(victim.version2).filter((name) => !name.startsWith('log.'))).toEqual([])
  writeFileSync(join(dataDir, 'server.log'), '')
  await loads('3.4.14')
})
