import { chownSync, cpSync, mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { resolveLayout } from '../../../src/datadir/resolve/layout.ts'
import { resolveServer } from '../../../src/datadir/resolve/server.ts'
import { openInput } from '../../../src/input/open.ts'
import {
  type DoctorOptions,
  type DoctorResult,
  diagnose,
  isHealthyResult,
} from '../../../src/operations/data/doctor/doctor.ts'
import { listData } from '../../../src/operations/data/ls.ts'
import { verifyLogs } from '../../../src/operations/log/verify.ts'
import { noProgress } from '../../../src/support/progress.ts'
import { expectValid } from '../../helpers/assertions/schema.ts'
import { BIN, run } from '../../helpers/cli/run.ts'
import { openTree, resolveLogPaths } from '../../helpers/commands/open-input.ts'
import { DamagedDirectory } from '../../helpers/damage/damaged-directory.ts'
import { FIXTURES } from '../../helpers/fixtures/fixtures.ts'
import { createVolume, FAULTS, isolatedCopy, LAYOUTS, scratchDirectory } from '../../helpers/fixtures/volumes.ts'

const MEMBER = join(FIXTURES, '3.8.6/ensemble/server.1')
const LAST_ZXID = 0x20000002cn
const SPLIT = { dataDir: 'data', dataLogDir: 'log' }
const JOINED = { dataDir: '.' }
const READ = { juteMaxbuffer: 0xfffff, signal: new AbortController().signal, progress: noProgress }

async function doctor(dir: string, options: Partial<DoctorOptions> = {}): Promise<DoctorResult> {
  const result = await diagnose({ ...READ, dir, server: undefined, jvmFlags: [], peers: [], ...options })
  await expectValid('data-doctor', result)
  return result
}

test.each([
  [{ installedVersion: '3.9.3' }, 'inferred', '3.9.3'],
  [{ installedVersion: '3.9.3', server: '3.7' }, 'given', '3.7'],
  [{ installedVersion: '9.0.0' }, 'inferred', '3.8'],
])('with %j, the release is %s as %s', async (options, status, newest) => {
  const { releases } = await resolveServer(resolveLayout({ directory: MEMBER }), options)
  expect([releases.status, releases.value[0]]).toEqual([status, newest])
})

/** Creates empty files, which is enough for the layout. */
function tree(...files: readonly string[]): string {
  const root = scratchDirectory()
  for (const file of files) {
    mkdirSync(dirname(join(root, file)), { recursive: true })
    writeFileSync(join(root, file), '')
  }
  return root
}

const snapshotsIn = (directory: string): string => `${directory}/version-2/snapshot.0`
const logsIn = (directory: string): string => `${directory}/version-2/log.1`

describe('directories', () => {
  test('the volume, its dataDir and its dataLogDir resolve to the same server', { tags: ['slow'] }, async () => {
    const { root, dataDir, dataLogDir } = createVolume(SPLIT, MEMBER)
    for (const location of [root, dataDir, dataLogDir, join(dataLogDir, 'version-2')]) {
      expect(await doctor(location)).toMatchObject({ prediction: { lastZxid: LAST_ZXID }, remedies: [] })
      expect((await openTree({ ...READ, location })).zxid).toBe(LAST_ZXID)
      expect((await listData({ ...READ, directory: location, verify: false })).loads.lastZxid).toBe(LAST_ZXID)
      expect((await verifyLogs({ ...READ, logPaths: await resolveLogPaths([location]) })).files).toHaveLength(2)
    }
    expect((await verifyLogs({ ...READ, logPaths: await resolveLogPaths([dataDir, dataLogDir]) })).files).toHaveLength(
      2,
    )
    expect((await doctor(new DamagedDirectory(dataLogDir).log().file)).prediction.lastZxid).toBe(LAST_ZXID)
  })

  test.each([
    ['data', 'fast', []],
    ['zookeeper', 'zookeeper/txlog', []],
    ['zookeeper', 'zookeeper-txlog', []],
    ['data1', 'log1', [snapshotsIn('data2'), logsIn('log2')]],
    ['data/1', 'log/1', [snapshotsIn('data/2'), logsIn('log/2')]],
    ['data', 'log', ['restored/version-2/snapshot.5', logsIn('log.bak')]],
  ])('%s is paired with %s', (data, log, others) => {
    const root = tree(snapshotsIn(data), logsIn(log), ...others)
    const expected = { dataDir: { value: join(root, data) }, dataLogDir: { value: join(root, log) }, unknowns: [] }
    for (const half of [data, log]) expect(resolveLayout({ directory: join(root, half) })).toMatchObject(expected)
  })

  test.each([
    ['no logs anywhere', 'data', [snapshotsIn('data')], 'dataLogDir'],
    ['two log directories', 'data', [snapshotsIn('data'), logsIn('log'), logsIn('datalog')], 'dataLogDir'],
    ["another member's logs", 'data1', [snapshotsIn('data1'), logsIn('log2')], 'dataLogDir'],
    ['logs in both halves', 'data', [snapshotsIn('data'), logsIn('data'), logsIn('log')], 'dataLogDir'],
    ['a restore next to its source', 'out', ['out/version-2/snapshot.5', logsIn('log')], 'dataLogDir'],
    ['a log half alone', 'datalog', [logsIn('datalog')], 'dataDir'],
    ['a volume with only a log half', '.', [logsIn('datalog')], 'dataDir'],
    [
      'logs in both halves, named by the log half',
      'log',
      [snapshotsIn('data'), logsIn('data'), logsIn('log')],
      'dataDir',
    ],
    ['two servers', '.', [snapshotsIn('a'), snapshotsIn('b')], 'dataDir'],
    ['unrelated files', '.', ['notes/todo.txt'], 'dataDir'],
  ])('%s: the doctor reports an unknown fact and proposes no change', async (_name, named, files, fact) => {
    const result = await doctor(join(tree(...files), named))
    expect(result.unknowns).toMatchObject([{ fact }])
    expect(isHealthyResult(result)).toBe(false)
    expect(result.remedies.filter(({ command }) => !command.startsWith('zkops data doctor '))).toEqual([])
  })

  test('--log-dir resolves a directory without logs', { tags: ['slow'] }, async () => {
    const directory = isolatedCopy(join(MEMBER, 'data'))
    const { findings } = await listData({ ...READ, directory, verify: false })
    expect(findings).toMatchObject([{ code: 'data.log-dir-unknown' }])
    expect(isHealthyResult(await doctor(directory))).toBe(false)
    expect(isHealthyResult(await doctor(directory, { logDir: directory }))).toBe(true)
  })

  test('an empty directory is a new server, and a renamed version-2 is not', { tags: ['slow'] }, async () => {
    expect(isHealthyResult(await doctor(scratchDirectory()))).toBe(true)
    const { root } = createVolume(JOINED, MEMBER)
    const file = join(root, 'version-2.bak')
    renameSync(join(root, 'version-2'), file)
    const result = await doctor(root)
    expect(isHealthyResult(result)).toBe(false)
    expect(result.findings).toContainEqual(expect.objectContaining({ code: 'data.elsewhere', file }))
  })

  test.each([
    ['snapshots/snapshot_100000.bin.zstd', 'ClickHouse Keeper'],
    ['log/changelog_1_100000.bin', 'ClickHouse Keeper'],
    ['__cluster_metadata-0/00000000000000000000.log', 'Kafka'],
    ['member/wal/0000000000000000-0000000000000000.wal', 'etcd'],
  ])('%s is identified as a file of %s', async (file, product) => {
    const root = tree(file)
    const error = { code: 'input.foreign', message: expect.stringContaining(product) }
    for (const location of [root, join(root, file)]) {
      await expect(doctor(location)).rejects.toMatchObject(error)
      await expect(resolveLogPaths([location])).rejects.toMatchObject(error)
      await expect(openTree({ ...READ, location })).rejects.toMatchObject(error)
    }
  })
})

describe('configurations', () => {
  test.each(LAYOUTS.filter(({ name }) => ['Pravega', 'Debian', 'Kafka', 'Pulsar'].includes(name)))(
    'the configuration in a $name volume is found, and leads back to the data',
    async (layout) => {
      const { root } = createVolume(layout, MEMBER)
      const config = resolveLayout({ directory: root }).config.value!
      expect((await doctor(config)).prediction).toMatchObject({ role: 'quorum', lastZxid: LAST_ZXID })
      expect((await verifyLogs({ ...READ, logPaths: await resolveLogPaths([config]) })).files).toHaveLength(2)
    },
  )

  test('myid and the dynamic file are read from the relocated volume', async () => {
    const { root } = createVolume(LAYOUTS.find(({ name }) => name === 'Pravega')!, MEMBER)
    writeFileSync(join(root, 'myid'), '7\n')
    for (const config of [undefined, join(root, 'conf/zoo.cfg')]) {
      expect((await doctor(root, { config })).prediction.message).toContain('My id 7 not in the peer list')
    }
  })

  test("a copy of a volume uses its own logs, never the original's", async () => {
    const { root, dataDir, dataLogDir } = createVolume({ dataDir: 'a', dataLogDir: 'b/c' }, MEMBER)
    writeFileSync(join(root, 'zoo.cfg'), `dataDir=${dataDir}\ndataLogDir=${dataLogDir}\n`)
    const copy = isolatedCopy(root)
    for (const config of [undefined, join(copy, 'zoo.cfg')]) {
      expect((await openInput({ directory: join(copy, 'a'), config }, 'server')).logs).toBe(join(copy, 'b/c/version-2'))
    }
    rmSync(join(copy, 'b'), { recursive: true })
    expect(resolveLayout({ directory: join(copy, 'a') }).unknowns).toMatchObject([{ fact: 'dataLogDir' }])
  })

  test('a configuration that omits dataLogDir is reported when the logs are next to the data', async () => {
    const { root, dataDir, dataLogDir } = createVolume(SPLIT, MEMBER)
    writeFileSync(join(root, 'zoo.cfg'), `clientPort=2181\ndataDir=${dataDir}\n`)
    const result = await doctor(join(root, 'zoo.cfg'))
    expect(isHealthyResult(result)).toBe(false)
    expect(result.remedies[0]!.command).toContain(`--log-dir '${dataLogDir}'`)
  })
})

describe('role and release', () => {
  test('no resync is proposed for a standalone server with a myid', async () => {
    const { root } = createVolume(JOINED, join(FIXTURES, '3.8.6/standalone'))
    const log = new DamagedDirectory(root).log()
    const { at } = log.record(4)
    log.edit((bytes) => bytes.fill('X', at + 14, at + 22))
    expect(await doctor(root)).toMatchObject({
      prediction: { role: 'standalone' },
      remedies: [{ code: 'log.truncate' }],
    })
  })

  test.each([
    ['3.4.14/standalone', ['3.4']],
    ['3.5.10/standalone', ['3.5']],
    ['3.6.4/standalone', ['3.8', '3.7', '3.6']],
    ['3.8.6/gzip', ['3.8', '3.7', '3.6']],
    ['3.9.5/standalone', ['3.10', '3.9']],
    ['3.9.5/snappy', ['3.10', '3.9']],
  ])('%s could have been written by %j', async (fixture, value) => {
    const { releases } = await resolveServer(resolveLayout({ directory: join(FIXTURES, fixture) }))
    expect(releases).toMatchObject({ status: 'inferred', value })
  })

  test('disabled digests widen the possible releases', async () => {
    const layout = resolveLayout({ directory: join(FIXTURES, '3.8.6/digest-off') })
    const { releases } = await resolveServer(layout, { jvmFlags: ['-Dzookeeper.digest.enabled=false'] })
    expect(releases.value).toContain('3.8')
  })

  test('a fault under only some patch releases is reported with the alternatives', { tags: ['slow'] }, async () => {
    const volume = createVolume(SPLIT, join(FIXTURES, '3.9.5/ensemble/server.1'))
    FAULTS['empty last log'](volume)
    expect(await doctor(volume.root)).toMatchObject({
      prediction: { server: '3.9.2', outcome: 'refuses' },
      alternatives: [{ outcome: 'serves' }, { outcome: 'refuses', servers: ['3.9.0', '3.9.1', '3.9.2'] }],
      unknowns: [{ flag: '--zookeeper' }],
      remedies: [{ code: 'log.empty' }],
    })
    expect(isHealthyResult(await doctor(volume.root, { server: '3.9.5' }))).toBe(true)
  })

  test('no change is proposed for directories that are healthy under 3.4', { tags: ['slow'] }, async () => {
    const volume = createVolume(JOINED, join(FIXTURES, '3.4.14/ensemble/server.1'))
    FAULTS['no snapshot'](volume)
    const asks = { unknowns: [{ flag: '--zookeeper' }], remedies: [] }
    expect(await doctor(volume.root)).toMatchObject(asks)
    expect((await doctor(volume.root, { server: '3.8' })).remedies[0]).toMatchObject({ code: 'data.seed' })
    const { dataDir, dataLogDir } = createVolume(SPLIT, join(FIXTURES, '3.4.14/ensemble/server.1'))
    cpSync(join(dataDir, 'myid'), join(dataLogDir, 'myid'))
    expect(await doctor(dataLogDir, { logDir: dataDir, role: 'quorum' })).toMatchObject(asks)
  })
})

const canMount = (await run('unshare', ['-rm', 'true']).catch(() => undefined))?.exitCode === 0

describe('rescue environments', { tags: ['slow'] }, () => {
  test.skipIf(process.getuid?.() !== 0)(
    'root is warned about files that the owner of the dataDir cannot use',
    async () => {
      const { root } = createVolume(JOINED, MEMBER)
      chownSync(root, 1001, 1001)
      const { findings } = await doctor(root)
      const { remedy } = findings.find(({ code }) => code === 'data.owner-mismatch')!
      await run('sh', ['-c', remedy!.slice(remedy!.indexOf('chown'))])
      expect((await doctor(root)).findings).toEqual([])
    },
  )

  test.skipIf(!canMount)('data on a read-only mount is still checked', async () => {
    const volume = createVolume(SPLIT, MEMBER)
    const bind = 'mount --bind -o ro "$FROM" "$TO"'
    const disk = 'mount -t tmpfs none "$TO" && cp -r "$FROM/." "$TO" && mount -o remount,ro "$TO"'
    const inspect = async (mount: string, ...flags: readonly string[]): Promise<unknown> => {
      const env = { FROM: volume.root, TO: scratchDirectory() }
      const command = [process.execPath, BIN, 'data', 'doctor', env.TO, '--json', ...flags]
      const { exitCode, stdout } = await run('unshare', ['-rm', 'sh', '-c', `${mount} && "$@"`, '-', ...command], {
        env,
      })
      return { exitCode, ...JSON.parse(stdout) }
    }
    const healthy = { prediction: { lastZxid: '0x20000002c' }, findings: [{ code: 'data.read-only' }], remedies: [] }
    expect(await inspect(bind)).toMatchObject({ ...healthy, exitCode: 0 })
    expect(await inspect(disk)).toMatchObject({ ...healthy, exitCode: 1 })
    expect(await inspect(disk, '--assume-writable')).toMatchObject({ ...healthy, exitCode: 0 })
    FAULTS['empty last log'](volume)
    const rebind = { command: expect.stringMatching(/^mount -o remount,bind,rw .*zkops-volume-\w+$/) }
    expect(await inspect(bind)).toMatchObject({ remedies: [rebind, { code: 'log.empty' }] })
    const remedies = [{ command: expect.stringMatching(/^mount /) }, { code: 'log.empty' }]
    expect(await inspect(disk)).toMatchObject({ exitCode: 1, prediction: { reason: 'log.empty' }, remedies })
    expect((await inspect(disk)).findings).toContainEqual(
      expect.objectContaining({ code: 'log.empty', severity: 'error' }),
    )
  })
})
