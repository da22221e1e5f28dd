import {
  chmodSync,
  chownSync,
  copyFileSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { hostname, tmpdir } from 'node:os'
import { join } from 'node:path'
import { Ajv2020 } from 'ajv/dist/2020.js'
import { describe, expect, onTestFinished, test } from 'vitest'
import { CHECK_FINDINGS } from '../../../src/datadir/startup/check-findings.ts'
import { DATA_FINDINGS } from '../../../src/datadir/startup/findings.ts'
import {
  type DoctorOptions,
  type DoctorResult,
  diagnose,
  isHealthyResult,
} from '../../../src/operations/data/doctor/doctor.ts'
import { listExplanations } from '../../../src/operations/meta/explain.ts'
import { jsonText } from '../../../src/render/common/json.ts'
import { createStyle } from '../../../src/render/common/style.ts'
import { doctorText } from '../../../src/render/data/doctor.ts'
import { isAtLeast } from '../../../src/sandbox/releases.ts'
import { SCHEMAS } from '../../../src/schemas/index.ts'
import { noProgress } from '../../../src/support/progress.ts'
import { zkops } from '../../helpers/cli/run.ts'
import { ENTRIES, separateLogDir } from '../../helpers/damage/catalogue.ts'
import { MEMBER_ENTRIES } from '../../helpers/damage/catalogue-members.ts'
import { DamagedDirectory } from '../../helpers/damage/damaged-directory.ts'
import { FIXTURE_RELEASES, FIXTURES } from '../../helpers/fixtures/fixtures.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'
import { copyMerged, runDoctor } from '../../helpers/oracles/server-start.ts'

const isResult = new Ajv2020({ strict: false }).compile(await SCHEMAS['data-doctor']!())

function victim(fixture = '3.8.6/standalone'): DamagedDirectory {
  const dir = mkdtempSync(join(tmpdir(), 'zkops-doctor-'))
  onTestFinished(() => rmSync(dir, { recursive: true }))
  return new DamagedDirectory(copyMerged(fixture, dir))
}

async function doctor(dir: string, options: Partial<DoctorOptions> = {}): Promise<DoctorResult> {
  const result = await diagnose({
    dir,
    server: '3.8.6',
    jvmFlags: ['-Dzookeeper.extendedTypesEnabled=true'],
    peers: [],
    signal: new AbortController().signal,
    progress: noProgress,
    ...options,
  })
  expect(isResult(JSON.parse(jsonText(result))), JSON.stringify(isResult.errors)).toBe(true)
  return result
}

const losses = ({ loss }: DoctorResult) =>
  loss.map(({ records, firstZxid, lastZxid }) => [records, firstZxid, lastZxid])

test('an intact directory serves without loss, needs no remedy and is not changed', async () => {
  const { dir, version2 } = victim()
  const times = () =>
    readdirSync(version2).map((name) => [name, statSync(join(version2, name), { bigint: true })] as const)
  const before = times().map(([name, { atimeNs, mtimeNs, ctimeNs, size }]) => [name, atimeNs, mtimeNs, ctimeNs, size])
  const result = await doctor(dir)
  expect(result).toMatchObject({
    prediction: {
      server: '3.8.6',
      role: 'standalone',
      outcome: 'serves',
      reason: null,
      snapshot: 'snapshot.49',
      logs: ['log.29', 'log.4a'],
      lastZxid: 0x73n,
      nodes: 60,
      digestMatches: true,
    },
    loss: [],
    remedies: [],
  })
  expect(result.findings.filter(({ severity }) => severity !== 'info')).toEqual([])
  const after = times().map(([name, { atimeNs, mtimeNs, ctimeNs, size }]) => [name, atimeNs, mtimeNs, ctimeNs, size])
  expect(after).toEqual(before)
})

const WHOLE = FIXTURE_RELEASES.flatMap((version) =>
  ['standalone', 'ensemble/server.1', 'ensemble/server.2', 'ensemble/server.3'].map((name) => [version, name] as const),
)

test.each(WHOLE)(
  'the intact directory of %s %s has no loss and no digest mismatch',
  { tags: ['slow'] },
  async (version, name) => {
    const place = join(FIXTURES, version, name)
    const result = await doctor(join(place, 'data'), { logDir: join(place, 'datalog'), server: version })
    expect(result).toMatchObject({ prediction: { outcome: 'serves', reason: null }, loss: [], remedies: [] })
    expect(result.prediction.digestMatches).toBe(!isAtLeast(version, '3.6') ? null : true)
    expect(result.findings.filter(({ severity }) => severity !== 'info')).toEqual([])
  },
)

describe('losses', () => {
  test('reports intact records after a bad end mark, and the peer that has them', async () => {
    const v = victim()
    const { end } = v.log().record(5)
    v.log().flip(end - 1)
    const peer = victim().dir
    const result = await doctor(v.dir, { peers: [v.dir, peer] })
    expect(losses(result)).toEqual([[0x73 - 0x4f + 1, 0x4fn, 0x73n]])
    expect(result.loss[0]).toMatchObject({ silent: true, peer })
    expect(result.remedies.map(({ code }) => code)).toEqual(['log.mend', 'log.truncate'])
  })

  test('does not count skipped records that the snapshot has', async () => {
    const v = victim()
    v.snapshot().remove()
    // The snapshot is now that of 0x27, and this log ends with 0x28.
    const oldest = v.log(2)
    oldest.flip(oldest.record(5).end - 1)
    expect(losses(await doctor(v.dir))).toEqual([[1, 0x28n, 0x28n]])
  })

  test('finds the logs of a peer through its zoo.cfg, given or nearby', {
    tags: ['slow'],
  }, async () => {
    const v = victim()
    v.log().drop(3, 6)
    const peer = victim()
    const logDir = join(scratchDirectory(), 'logs')
    renameSync(separateLogDir(peer), logDir)
    const expectNoLogs = async () => {
      const { loss, findings } = await doctor(v.dir, { peers: [peer.dir] })
      expect(loss[0]).toMatchObject({ firstZxid: 0x4dn })
      expect(findings.filter(({ code }) => code === 'data.peer-without-logs')).toMatchObject([{ file: peer.dir }])
    }
    await expectNoLogs()
    const config = join(peer.dir, 'zoo.cfg')
    writeFileSync(config, `dataDir=${peer.dir}\ndataLogDir=${logDir}\n`)
    for (const named of [config, peer.dir, peer.version2]) {
      const { loss, remedies } = await doctor(v.dir, { peers: [named] })
      expect(loss[0], named).toMatchObject({ peer: logDir })
      expect(remedies[0]!.command).toContain(`--peer ${logDir}`)
    }
    // of another member
    writeFileSync(config, `dataDir=${peer.dir}-other\ndataLogDir=${logDir}\n`)
    await expectNoLogs()
    writeFileSync(config, 'tickTime=2000\n')
    await expect(doctor(v.dir, { peers: [config] })).rejects.toMatchObject({ code: 'input.no-data-dir' })
  })

  test('a zeroed range loses the destroyed records and those after it', async () => {
    const v = victim()
    v.log().zero(v.log().record(4).at, v.log().record(6).end)
    expect(losses(await doctor(v.dir))).toEqual([
      [3, 0x4en, 0x50n],
      [0x73 - 0x51 + 1, 0x51n, 0x73n],
    ])
  })

  test('a torn tail loses nothing', async () => {
    const v = victim()
    v.log().cut(v.log().record(-1).end - 9)
    expect((await doctor(v.dir)).loss).toEqual([])
  })

  test('a newest log that ends inside a record may have been cut', async () => {
    const v = victim()
    v.log().cut(v.log().record(-3).end - 9)
    const result = await doctor(v.dir)
    expect(isHealthyResult(result)).toBe(false)
    const text = doctorText(result, createStyle({ color: false, unicode: true }))
    expect(text).toContain('may have been cut, so later transactions are unknown')
    expect(text).not.toMatch(/never acknowledged|normal after a crash/)
  })

  test.each([
    ['0', true],
    ['1', true],
    ['64', false],
  ])('with preAllocSize=%s, that a crash explains such an end is %s', async (size, isExplained) => {
    const v = victim()
    v.log().cut(v.log().record(-1).end - 9)
    expect(
      isHealthyResult(
        await doctor(v.dir, { jvmFlags: ['zookeeper.extendedTypesEnabled=true', `zookeeper.preAllocSize=${size}`] }),
      ),
    ).toBe(isExplained)
  })

  test('a torn record before padding is normal', async () => {
    const v = victim()
    const { end } = v.log().record(-1)
    v.log().edit((bytes) => Buffer.concat([bytes.subarray(0, end - 9), Buffer.alloc(8192)]))
    const result = await doctor(v.dir)
    expect(isHealthyResult(result)).toBe(true)
    expect(result.findings).toContainEqual(expect.objectContaining({ code: 'log.torn-tail', severity: 'info' }))
  })

  test('heals or patches a damaged last record only if its checksum survives', { tags: ['slow'] }, async () => {
    const peer = victim().dir
    const codes = async ({ dir }: DamagedDirectory) => {
      const { prediction, remedies } = await doctor(dir, { peers: [peer] })
      expect(prediction.outcome).toBe('refuses')
      return remedies.map(({ code }) => code)
    }
    const flipped = victim()
    flipped.log().flip(flipped.log().record(-1).at + 40)
    expect(await codes(flipped)).toEqual(['log.heal', 'log.patch', 'log.truncate'])
    const overwritten = victim()
    const { at, end } = overwritten.log().record(-1)
    overwritten.log().edit((bytes) => Buffer.from(bytes).fill(0x9d, at, end))
    expect(await codes(overwritten)).toEqual(['log.truncate'])
  })

  test('reports a gap inside the replay, and one directly after the snapshot', async () => {
    const inside = victim()
    inside.log().drop(3, 6)
    expect(losses(await doctor(inside.dir))).toEqual([[3, 0x4dn, 0x4fn]])
    const behind = victim()
    behind.log().drop(0, 3)
    expect(losses(await doctor(behind.dir))).toEqual([[3, 0x4an, 0x4cn]])
  })

  test('reports a snapshot named above the zxid reached', async () => {
    const v = victim()
    v.snapshot().cut(300)
    v.log().remove()
    v.log().remove()
    const { prediction, loss } = await doctor(v.dir)
    expect(prediction).toMatchObject({ outcome: 'serves', snapshot: 'snapshot.27' })
    expect(loss.at(-1)).toMatchObject({ lastZxid: 0x49n, file: expect.stringContaining('snapshot.49') })
  })

  test.each([
    [4, 4 + 0x73 - 0x4f + 1, 0x4an],
    [0, 0x73 - 0x4b + 1, 0x4bn],
  ])('an unopened log with damage in record %i also loses the intact records after it', async (n, records, first) => {
    const v = victim()
    const { bytes } = v.log()
    const { at } = v.log().record(n === 0 ? 1 : 0)
    const { end } = v.log().record(-1)
    v.log().flip(v.log().record(n).at + 40)
    v.log().rename('log.1')
    const { prediction, loss } = await doctor(v.dir)
    expect(prediction).toMatchObject({ outcome: 'serves', lastZxid: 0x49n })
    expect(loss).toMatchObject([{ records, firstZxid: first, lastZxid: 0x73n, offset: at, bytes: end - at }])
    expect(bytes.readBigInt64BE(at + 24)).toBe(first)
  })

  test('reports the loss of an unopened compressed log with a damaged end mark', async () => {
    const v = victim()
    const { end } = v.log().record(0)
    v.log().flip(end - 1)
    v.log().gzip('old.gz').rename('log.1.gz')
    const { loss } = await doctor(v.dir)
    expect(loss).toMatchObject([{ records: 0x73 - 0x4a + 1, firstZxid: 0x4an, lastZxid: 0x73n }])
  })

  test('reports the loss of a log whose name no server recognizes', async () => {
    const v = victim()
    v.log().rename(`${v.logs.at(-1)}x`)
    const { loss } = await doctor(v.dir)
    expect(loss).toMatchObject([{ records: 0x73 - 0x4a + 1, firstZxid: 0x4an, lastZxid: 0x73n }])
    expect(loss[0]!.why).toBe('the file is not named like a transaction log, so no server opens it')
  })

  test('a directory named like a snapshot is not a loss', async () => {
    const v = victim()
    mkdirSync(join(v.version2, 'snapshot.99'))
    const { prediction, loss, remedies } = await doctor(v.dir)
    expect(prediction).toMatchObject({ outcome: 'serves', snapshot: 'snapshot.49', lastZxid: 0x73n })
    expect(loss).toEqual([])
    expect(remedies.map(({ code }) => code)).toEqual(['snapshot.directory'])
  })

  test('a log with a .bak suffix is lost on 3.5 and read on 3.8', async () => {
    const v = victim('3.5.10/standalone')
    v.log().rename(`${v.logs.at(-1)}.bak`)
    expect((await doctor(v.dir, { server: '3.5' })).loss).toHaveLength(1)
    expect((await doctor(v.dir, { server: '3.8' })).loss).toEqual([])
  })

  test('reports a loss for a snapshot whose name has a higher zxid than its contents', async () => {
    const v = victim()
    v.snapshot().rename('snapshot.60')
    expect(losses(await doctor(v.dir))).toContainEqual([0x60 - 0x49, 0x4an, 0x60n])
  })

  test('a directory named like the startup snapshot blocks the start, unless compression is on', async () => {
    const v = victim()
    mkdirSync(join(v.version2, 'snapshot.73'))
    const { prediction, remedies } = await doctor(v.dir)
    expect(prediction).toMatchObject({ outcome: 'refuses', reason: 'data.snapshot-blocked' })
    expect(remedies.map(({ code }) => code)).toEqual(['snapshot.directory'])
    const packing = await doctor(v.dir, { jvmFlags: ['-Dzookeeper.snapshot.compression.method=gz'] })
    expect(packing.prediction).toMatchObject({ outcome: 'serves', lastZxid: 0x73n })
  })

  test('a refused start drops nothing yet', async () => {
    const v = victim()
    v.log().flip(v.log().record(4).at + 40)
    const { prediction, loss, remedies } = await doctor(v.dir)
    expect(prediction).toMatchObject({
      outcome: 'refuses',
      reason: 'log.checksum',
      message: /CRC check failed/ as unknown,
    })
    expect(loss).toEqual([])
    expect(remedies.map(({ code }) => code)).toEqual(['log.heal', 'log.truncate'])
  })

  test('corrects a wrong byte only if digests verify the result', { tags: ['slow'] }, async () => {
    const codes = async (damage: (v: DamagedDirectory) => void, options: Parameters<typeof doctor>[1] = {}) => {
      const v = victim()
      damage(v)
      return (await doctor(v.dir, options)).remedies.map(({ code }) => code)
    }
    const byte = (v: DamagedDirectory, record: number, at: number) =>
      void v.log().flip(v.log().record(record).at + at, 5)
    expect(await codes((v) => byte(v, 4, 7))).toEqual(['log.heal', 'log.truncate'])
    expect(
      await codes((v) => {
        byte(v, 4, 60)
        byte(v, 9, 50)
      }),
    ).toEqual(['log.heal', 'log.truncate'])
    expect(await codes((v) => byte(v, 4, 60), { jvmFlags: ['-Dzookeeper.digest.enabled=false'] })).toEqual([
      'log.truncate',
    ])
    // two wrong bytes that look like one between them
    const alike = (v: DamagedDirectory) => {
      v.log().edit((bytes) => {
        const { at, end } = v.log().record(4)
        const from = bytes.indexOf('/', at + 44) + 1
        expect(from + 2).toBeLessThan(end)
        bytes[from]! += 1
        bytes[from + 2]! += 1
        return bytes
      })
    }
    expect(await codes(alike)).toEqual(['log.truncate'])
  })
})

test.each([
  { fixture: '3.9.5/standalone', server: '3.9.5', jvmFlags: ['-Dzookeeper.digest.enabled=false'] },
  { fixture: '3.8.6/standalone', server: '3.4.14', jvmFlags: [] },
])(
  'the doctor that is advised for $server finds the separate logs',
  { tags: ['slow'] },
  async ({ fixture, ...options }) => {
    const v = victim(fixture)
    const logDir = separateLogDir(v)
    // Only the first snapshot stays, so that the server must replay every record.
    for (const name of v.snapshots.slice(1)) rmSync(join(v.version2, name))
    const { prediction, remedies } = await doctor(v.dir, { ...options, logDir })
    expect(prediction.outcome).not.toBe('serves')

    const [, ...advised] = remedies[0]!.command.split(' ')
    const { stdout } = await zkops([...advised, '--json'])
    const { nodes } = (await doctor(v.dir, { server: '3.9.5', jvmFlags: [], logDir })).prediction
    expect(JSON.parse(stdout).prediction).toMatchObject({ outcome: 'serves', nodes })
  },
)

test('a built snapshot is not told to take the old logs back', { tags: ['slow'] }, async () => {
  const output = join(victim().dir, 'built')
  await zkops(['snapshot', 'build', join(output, '..'), '--at', '0x10', '--output', output, '--execute'])
  const { findings } = await doctor(output, { role: 'standalone' })
  expect(findings.find(({ code }) => code === 'data.no-logs')!.remedy).toMatch(/^If .* built .* empty dataLogDir/)
})

test('a snapshot without logs is an error if a separate log directory is expected', async () => {
  const v = victim()
  const logDir = separateLogDir(v)
  const told = async (logDir?: string, role: 'standalone' | 'quorum' = 'standalone') => {
    const result = await doctor(v.dir, { logDir, role })
    const { severity } = result.findings.find(({ code }) => code === 'data.no-logs') ?? {}
    return [result.prediction.outcome, severity, isHealthyResult(result)]
  }
  expect(await told(logDir)).toEqual(['serves', undefined, true])
  expect(await told(join(v.dir, 'unmounted'))).toEqual(['serves', 'error', false])
  mkdirSync(join(v.dir, 'fresh/version-2'), { recursive: true })
  expect(await told(join(v.dir, 'fresh'))).toEqual(['serves', 'error', false])
  expect(await told(v.dir)).toEqual(['serves', 'error', false])
  expect(await told()).toEqual(['serves', undefined, true])
  // a young server: only its first snapshot lies here
  for (const name of v.snapshots.filter((one) => one !== 'snapshot.0')) rmSync(join(v.version2, name))
  expect(await told(join(v.dir, 'unmounted'))).toEqual(['serves', 'error', false])
  expect(await told(join(v.dir, 'fresh'))).toEqual(['serves', undefined, true])
  for (const name of ['currentEpoch', 'acceptedEpoch']) v.write(name, '3')
  expect(await told(join(v.dir, 'fresh'), 'quorum')).toEqual(['serves', 'warning', true])
})

test('without a usable snapshot, builds one from complete logs, or up to the damage', async () => {
  const v = victim('3.9.5/standalone')
  for (const name of v.snapshots) writeFileSync(join(v.version2, name), 'none')
  const whole = await doctor(v.dir, { server: '3.9.5' })
  expect(whole.remedies).toMatchObject([{ code: 'data.seed', loses: 'nothing' }])
  const header = v.log(2).zero(0, 4)
  const mendable = await doctor(v.dir, { server: '3.9.5' })
  expect(mendable.remedies).toMatchObject([{ loses: 'nothing', command: expect.stringMatching(/^zkops log salvage /) }])
  // the payload of its second record
  header.flip(200)
  const { remedies } = await doctor(v.dir, { server: '3.9.5' })
  expect(remedies).toMatchObject([{ code: null, loses: expect.stringMatching(/^every transaction after 0x34$/) }])
  expect(remedies[0]!.command).toMatch(/^zkops snapshot build .* --accept-loss /)
  // however it was named: no server's directory has room for another one
  const [here] = (await doctor(`${v.version2}/.`, { server: '3.9.5' })).remedies
  expect(here!.command).toContain(` --output ${v.dir}-restored`)
})

test("a snapshot's wrong digest is no fault if the digests of later transactions match", async () => {
  const v = victim()
  ENTRIES.find(({ what }) => what.includes('a wrong digest'))!.damage(v)
  const result = await doctor(v.dir)
  expect(result.prediction).toMatchObject({ digestMatches: false, message: expect.stringContaining('not matching') })
  expect([isHealthyResult(result), result.remedies]).toEqual([true, []])
  rmSync(join(v.version2, 'log.4a'))
  const { prediction, findings } = await doctor(v.dir)
  expect(prediction.digestMatches).toBe(false)
  expect(findings).toContainEqual(expect.objectContaining({ code: 'data.digest-mismatch' }))
})

test('reports a later log without digests that follows logs with digests', async () => {
  const v = victim()
  const foreign = new DamagedDirectory(join(FIXTURES, '3.5.10/ensemble/server.1/datalog')).log().bytes
  const name = `log.${foreign.readBigInt64BE(16 + 24).toString(16)}`
  v.write(name, foreign)
  const { prediction, findings } = await doctor(v.dir)
  expect(prediction).toMatchObject({ outcome: 'serves', digestMatches: true })
  expect(findings.filter(({ code }) => code === 'data.unproven-log')).toMatchObject([{ file: join(v.version2, name) }])
})

test('moves data that no server reads into place, or names its directory', async () => {
  const first = async (dir: string, options: Parameters<typeof doctor>[1] = {}) => {
    const result = await doctor(dir, options)
    const told = result.findings.filter(({ code }) => code === 'data.elsewhere')
    return [
      result.prediction.lastZxid,
      isHealthyResult(result),
      told.map(({ severity }) => severity),
      result.remedies[0],
    ]
  }
  const v = victim()
  const below = join(v.dir, 'zk')
  mkdirSync(below)
  renameSync(v.version2, join(below, 'version-2'))
  expect(await first(v.dir)).toMatchObject([0x73n, true, [], undefined])
  expect(await first(v.dir, { logDir: v.dir })).toMatchObject([
    0n,
    false,
    ['error'],
    { command: `zkops data doctor ${below}` },
  ])
  // without a configuration or myid it may be a copy of a version-2
  const beside = join(v.dir, 'beside')
  renameSync(join(below, 'version-2'), beside)
  expect(await first(beside)).toMatchObject([0x73n, true, ['warning'], undefined])
  writeFileSync(join(beside, 'myid'), '1')
  // what lies around a copy is nothing of it
  const copy = join(beside, 'copy')
  mkdirSync(copy)
  copyFileSync(join(beside, 'snapshot.0'), join(copy, 'snapshot.0'))
  expect(await first(copy, { logDir: copy })).toMatchObject([0n, true, ['warning'], undefined])
  rmSync(copy, { recursive: true })
  const options = { role: 'standalone' } as const
  expect(await first(beside, options)).toMatchObject([0n, false, ['error'], { command: 'df -h' }])
  const made = { command: `mkdir -p ${join(beside, 'version-2')}`, why: expect.stringContaining('starts empty') }
  expect((await doctor(beside, options)).remedies[1]).toMatchObject(made)
  mkdirSync(join(beside, 'version-2'))
  expect(await first(beside, options)).toMatchObject([0n, false, ['error'], { code: 'data.elsewhere' }])
  // a server has started without it
  copyFileSync(join(beside, 'snapshot.0'), join(beside, 'version-2/snapshot.0'))
  expect(await first(beside, options)).toMatchObject([0n, false, ['error'], { code: null }])
})

test('a start that deletes znodes is unhealthy, although no transaction is dropped', async () => {
  const { dir } = victim()
  expect(isHealthyResult(await doctor(dir))).toBe(true)
  const { loss, ...result } = await doctor(dir, { jvmFlags: [] })
  expect(loss).toEqual([])
  expect(result.findings.map(({ code }) => code)).toContain('data.ttl-lost')
  expect(isHealthyResult({ loss, ...result })).toBe(false)
})

test('epoch files that would beat newer data are suspicious, unless a peer reached that epoch', {
  tags: ['slow'],
}, async () => {
  const v = victim('3.8.6/ensemble/server.3')
  const told = async (...peers: readonly string[]) => {
    const result = await doctor(v.dir, { peers })
    const codes = result.findings.map(({ code }) => code).filter((code) => code.startsWith('epoch.'))
    return [result.prediction.outcome, ...codes, isHealthyResult(result)]
  }
  const write = (to: DamagedDirectory) => {
    for (const name of ['currentEpoch', 'acceptedEpoch']) to.write(name, '50')
  }
  expect(await told()).toEqual(['serves', true])
  write(v)
  expect(await told(victim().version2)).toEqual(['serves', 'epoch.current-ahead', true])
  const stale = victim('3.8.6/ensemble/server.3')
  write(stale)
  rmSync(join(stale.version2, stale.logs.at(-1)!))
  const warned = await doctor(stale.dir, { peers: [victim('3.8.6/ensemble/server.1').dir] })
  expect(warned.findings.find(({ code }) => code === 'epoch.current-ahead')?.severity).toBe('error')
  expect([isHealthyResult(warned), warned.remedies.map(({ code }) => code)]).toEqual([false, ['data.resync']])
  const other = victim('3.8.6/ensemble/server.2')
  write(other)
  expect(await told(other.dir)).toEqual(['serves', true])
  for (const name of [...v.logs, ...v.snapshots]) rmSync(join(v.version2, name))
  expect(await told()).toEqual(['serves', 'epoch.without-data', false])
  expect((await doctor(v.dir)).remedies.map(({ code }) => code)).toEqual(['data.resync'])
})

test('detects the id of another member by its directory or host address', { tags: ['slow'] }, async () => {
  const [own, other] = [victim('3.8.6/ensemble/server.3'), victim('3.8.6/ensemble/server.2')]
  const ids = async (options: Partial<DoctorOptions>, dir = own.dir) => {
    const result = await doctor(dir, options)
    return [
      isHealthyResult(result),
      ...result.findings.flatMap((one) => (one.code === 'data.other-id' ? [one.severity] : [])),
    ]
  }
  for (const [{ dir }, id] of [[own, 3] as const, [other, 2] as const]) writeFileSync(join(dir, 'myid'), `${id}\n`)
  expect(await ids({ peers: [other.dir] })).toEqual([true])
  writeFileSync(join(own.dir, 'myid'), '2\n')
  expect(await ids({ peers: [other.dir] })).toEqual([true, 'warning'])
  const config = join(own.dir, 'zoo.cfg')
  const lines = (id: number) => [1, 2, 3].map((one) => `server.${one}=${one === id ? hostname() : `10.9.9.${one}`}:1:2`)
  const text = (id: number) =>
    [`dataDir=${own.dir}`, 'clientPort=1', 'initLimit=5', 'syncLimit=5', ...lines(id), ''].join('\n')
  writeFileSync(config, text(2))
  expect(await ids({}, config)).toEqual([true])
  writeFileSync(config, text(3))
  expect(await ids({}, config)).toEqual([false, 'error'])
  expect(await ids({ config }, own.version2)).toEqual([false, 'error'])
  // of another directory the configuration of this host says nothing
  expect(await ids({ config }, other.dir)).toEqual([true])
})

test('a missing peer is an input error, whatever the diagnosis', async () => {
  const { dir } = victim()
  await expect(doctor(dir, { peers: [`${dir}-gone`] })).rejects.toMatchObject({ code: 'input.missing' })
})

test('every case of the catalogue: a valid result, known codes, text without control characters', {
  tags: ['slow'],
}, async () => {
  const known = new Set((await listExplanations()).map(({ code }) => code))
  const seen = new Set<string>()
  for (const { damage, role, flags = [], apart } of [...ENTRIES, ...MEMBER_ENTRIES]) {
    const v = victim(role === 'quorum' ? '3.8.6/ensemble/server.3' : '3.8.6/standalone')
    const logDir = apart ? separateLogDir(v) : undefined
    damage(v)
    const result = await doctor(v.dir, { role: role ?? 'standalone', jvmFlags: flags, logDir })
    const { prediction, findings, remedies } = result
    for (const { code } of findings) seen.add(code)
    if (prediction.reason !== null) {
      seen.add(prediction.reason)
      expect(findings.map(({ code }) => code)).toContain(prediction.reason)
      expect(remedies).not.toEqual([])
    }
    const verdict = prediction.outcome === 'serves' ? 'the files load' : 'the server refuses to start'
    expect(doctorText(result, createStyle({ color: false, unicode: true }))).toContain(verdict)
  }
  expect([...seen].filter((code) => !known.has(code))).toEqual([])
  const never = [
    // These have tests of their own.
    ...Object.keys(CHECK_FINDINGS),
    'data.config',
    'data.disk-full',
    'data.not-writable',
    'data.other-id',
    'data.unlistable',
    'data.unreadable',
    'data.acl-missing',
    'data.peer-part',
    'data.peer-without-logs',
    'data.snapshot-blocked',
    'data.snapshot-oversized',
    'data.unproven-log',
  ]
  const missing = Object.keys(DATA_FINDINGS).filter((code) => !seen.has(code) && !never.includes(code))
  expect(missing).toEqual([])
})

describe('configuration', () => {
  const member = (v: DamagedDirectory, lines: readonly string[]) => {
    const file = join(v.dir, 'zoo.cfg')
    const servers = [1, 2, 3].map((id) => `server.${id}=127.0.0.1:${2000 + id}:${3000 + id};${4000 + id}`)
    writeFileSync(
      file,
      `${['tickTime=2000', `dataDir=${v.dir}`, 'initLimit=5', 'syncLimit=2', ...lines, ...servers].join('\n')}\n`,
    )
    return file
  }

  test('accepts the zoo.cfg of a member, and applies its properties', async () => {
    const v = victim('3.8.6/ensemble/server.3')
    writeFileSync(join(v.dir, 'myid'), '3\n')
    const config = member(v, ['digest.enabled=false'])
    const { prediction } = await doctor(v.dir, { config })
    expect(prediction).toMatchObject({ role: 'quorum', outcome: 'serves', nodes: null, digest: null })
  })

  test('myid is missing, not a number, or not in the server list', async () => {
    const v = victim('3.8.6/ensemble/server.3')
    const config = member(v, [])
    const say = async () => (await doctor(v.dir, { config })).prediction
    expect(await say()).toMatchObject({
      reason: 'data.config',
      message: expect.stringContaining('myid file is missing'),
    })
    writeFileSync(join(v.dir, 'myid'), 'three\n')
    expect(await say()).toMatchObject({ message: expect.stringContaining('serverid three is not a number') })
    writeFileSync(join(v.dir, 'myid'), '9\n')
    expect(await say()).toMatchObject({ message: expect.stringContaining('My id 9 not in the peer list') })
  })

  test('a lost myid is written if the member is known, unless the data is lost too', async () => {
    const v = victim('3.8.6/ensemble/server.3')
    const config = member(v, [])
    const commands = async (memberId?: number) =>
      (await doctor(v.dir, { config, memberId })).remedies.map(({ command }) => command).join('\n')
    expect(await commands(3)).toBe(`echo 3 > ${join(v.dir, 'myid')}`)
    expect(await commands()).toContain('zkops config lint')
    rmSync(v.version2, { recursive: true })
    expect(await commands(3)).not.toContain('echo')
  })

  test('dataLogDir of the configuration, and logs left in dataDir', async () => {
    const v = victim()
    const config = join(v.dir, 'zoo.cfg')
    writeFileSync(config, `clientPort=0\ntickTime=2000\ndataDir=${v.dir}\ndataLogDir=${join(v.dir, 'logs')}\n`)
    expect((await doctor(v.dir, { config, server: '3.9' })).prediction).toMatchObject({
      role: 'standalone',
      reason: 'data.mixed',
    })
  })

  test('the dynamic file is missing, empty or truncated', async () => {
    const v = victim('3.8.6/ensemble/server.3')
    writeFileSync(join(v.dir, 'myid'), '3\n')
    const dynamic = join(v.dir, 'zoo.cfg.dynamic.100000000')
    const config = join(v.dir, 'zoo.cfg')
    writeFileSync(
      config,
      `tickTime=2000\ninitLimit=5\nsyncLimit=2\ndataDir=${v.dir}\nstandaloneEnabled=false\ndynamicConfigFile=${dynamic}\n`,
    )
    const say = async () => (await doctor(v.dir, { config, role: 'quorum' })).prediction
    expect(await say()).toMatchObject({ reason: 'data.config', message: expect.stringContaining('dynamic') })
    writeFileSync(dynamic, '')
    expect(await say()).toMatchObject({ reason: 'data.config', message: expect.stringContaining('participants') })
    writeFileSync(dynamic, 'server.3=127.0.0.1\n')
    expect(await say()).toMatchObject({ reason: 'data.config', message: expect.stringContaining('server_config') })
    const lines = [1, 2, 3].map((id) => `server.${id}=127.0.0.1:${2000 + id}:${3000 + id}:participant;${4000 + id}`)
    writeFileSync(dynamic, `${lines.join('\n')}\n`)
    expect(await say()).toMatchObject({ role: 'quorum', outcome: 'serves' })
  })

  test('properties of zoo.cfg and of java.env; directories are relative to the file', { tags: ['slow'] }, async () => {
    const v = victim()
    for (const name of v.snapshots) rmSync(join(v.version2, name))
    mkdirSync(join(v.dir, 'conf'))
    const config = join(v.dir, 'conf/zoo.cfg')
    const say = async (...lines: readonly string[]) => {
      writeFileSync(config, `${['clientPort=0', 'tickTime=2000', 'dataDir=..', ...lines].join('\n')}\n`)
      return (await doctor(config)).prediction
    }
    expect(await say()).toMatchObject({ outcome: 'refuses', reason: 'data.no-snapshot' })
    expect(await say('snapshot.trust.empty=true')).toMatchObject({ outcome: 'serves', lastZxid: 0x73n })
    writeFileSync(join(v.dir, 'conf/java.env'), 'SERVER_JVMFLAGS="-Dzookeeper.snapshot.trust.empty=true"\n')
    expect(await say()).toMatchObject({ outcome: 'serves' })
    for (const name of v.logs) rmSync(join(v.version2, name))
    expect(await say('db.autocreate=false')).toMatchObject({ outcome: 'serves', lastZxid: -1n })
    writeFileSync(join(v.dir, 'initialize'), '')
    expect(await say('db.autocreate=false')).toMatchObject({ outcome: 'serves', lastZxid: 0n })
  })

  test('applies jute.maxbuffer from a JVM flag', async () => {
    const v = victim()
    const of = async (jvmFlags: readonly string[]) => (await doctor(v.dir, { jvmFlags })).prediction.outcome
    expect(await of(['-Djute.maxbuffer=40', '-Dzookeeper.jute.maxbuffer.extrasize=1024'])).toBe('refuses')
    expect(await of(['-Djute.maxbuffer=40', '-Dzookeeper.jute.maxbuffer.extrasize=1048576'])).toBe('serves')
  })
})

test('the only remedy for an unreadable snapshot is to fix its permissions', { tags: ['slow'] }, async () => {
  const v = victim()
  v.log(1).remove()
  const { file } = v.snapshot()
  const remedies = async () => {
    const asked = { name: '', role: 'standalone', dataDir: v.dir, logDir: v.dir, flags: [] } as const
    return (await runDoctor('3.8', asked)).remedies.map(({ command }) => command)
  }
  chmodSync(file, 0)
  expect(await remedies()).toEqual([`chmod u+rwX ${file}`])
  if (process.getuid?.() !== 0) return
  // the mode of a file of another user cannot be changed
  chownSync(file, 1, 1)
  expect(await remedies()).toEqual([`chown 0 ${file}`, `chmod u+rwX ${file}`])
})

test.skipIf(process.getuid?.() === 0)('predicts the start with unreadable files and directories', async () => {
  const v = victim()
  chmodSync(v.log().file, 0)
  expect((await doctor(v.dir)).prediction).toMatchObject({ outcome: 'refuses', reason: 'data.unreadable' })
  chmodSync(v.version2, 0o300)
  onTestFinished(() => chmodSync(v.version2, 0o700))
  const { prediction, loss } = await doctor(v.dir)
  expect(prediction).toMatchObject({ outcome: 'serves', lastZxid: 0n })
  expect(loss).toHaveLength(1)
})
