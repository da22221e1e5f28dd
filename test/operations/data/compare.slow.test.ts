/* Directories of real members of one ensemble, whole and with what nights do to them. */
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { Ajv2020 } from 'ajv/dist/2020.js'
import { afterAll, describe, expect, test } from 'vitest'
import type { Txn } from '../../../src/formats/txnlog/types.ts'
import { compareData } from '../../../src/operations/data/compare.ts'
import { COMPARE_FINDINGS } from '../../../src/operations/data/findings.ts'
import { jsonText } from '../../../src/render/common/json.ts'
import { createStyle } from '../../../src/render/common/style.ts'
import { dataCompareText } from '../../../src/render/data/compare.ts'
import { SCHEMAS } from '../../../src/schemas/index.ts'
import { noProgress } from '../../../src/support/progress.ts'
import { closeSession, create, creates, log } from '../../helpers/builders/log.ts'
import { BASE, node, snapshot } from '../../helpers/builders/snapshot.ts'
import { writes } from '../../helpers/commands/backup.ts'
import { FIXTURE_RELEASES, FIXTURES } from '../../helpers/fixtures/fixtures.ts'
import { sampled } from '../../helpers/runner/sample.ts'

const folder = mkdtempSync(join(tmpdir(), 'zkops-compare-'))
afterAll(() => rmSync(folder, { recursive: true }))
const options = { juteMaxbuffer: 1_048_575, progress: noProgress, signal: new AbortController().signal }
const validate = new Ajv2020({ strict: false }).compile(await SCHEMAS['data-compare']!())
const PLAIN = createStyle({ color: false, unicode: false })

interface Staged {
  readonly data: string
  readonly logs: string
}

function stage(release: string): readonly Staged[] {
  const place = mkdtempSync(join(folder, 'case-'))
  return [1, 2, 3].map((id) => {
    cpSync(join(FIXTURES, release, `ensemble/server.${id}`), join(place, `${id}`), { recursive: true })
    return { data: join(place, `${id}/data`), logs: join(place, `${id}/datalog`) }
  })
}

async function compare(members: readonly Staged[], trees = false) {
  const [directories, logDirs] = [members.map(({ data }) => data), members.map(({ logs }) => logs)]
  const result = await compareData({ ...options, directories, logDirs, trees })
  expect(validate(JSON.parse(jsonText(result))), JSON.stringify(validate.errors)).toBe(true)
  const own = result.findings.map(({ code }) => code).filter((code) => code.startsWith('compare.'))
  expect(Object.keys(COMPARE_FINDINGS)).toEqual(expect.arrayContaining(own))
  return result
}

/** The member's folder, for short. */
const short = (directory: string | null) => (directory === null ? null : basename(dirname(directory)))
const codes = (result: Awaited<ReturnType<typeof compare>>) => result.findings.map(({ code }) => code)

/** Keeps the first `records` records of a log. */
function cut({ logs }: Staged, name: string, records: number): void {
  const file = join(logs, 'version-2', name)
  const bytes = readFileSync(file)
  let at = 16
  for (let i = 0; i < records; i++) at += bytes.readInt32BE(at + 8) + 13
  writeFileSync(file, bytes.subarray(0, at))
}

describe.each(sampled(FIXTURE_RELEASES, 3))('members of %s', (release) => {
  test('members that stopped together agree, and the highest id wins', async () => {
    const result = await compare(stage(release), true)
    expect(result.verdict).toBe('identical')
    expect(result.firstDifference).toBe(null)
    expect(result.findings).toEqual([])
    expect([short(result.wouldWin), short(result.truth)]).toEqual(['3', '3'])
    expect(new Set(result.trees!.map(({ digest }) => digest)).size).toBe(1)
    expect(result.trees![0]!.digest).not.toBe(null)
    for (const { agreedTo, lastZxid, sound, tail } of result.directories) {
      expect({ agreedTo, sound, tail }).toEqual({ agreedTo: lastZxid, sound: true, tail: null })
    }
    expect(dataCompareText(result, PLAIN)).toMatch(/\nidentical\n$/)
  })
})

test('reports a tail that only one member has', async () => {
  const members = stage('3.8.6')
  cut(members[1]!, 'log.200000023', 7)
  const last = readdirSync(join(members[2]!.logs, 'version-2')).find((name) => name.startsWith('log.2'))!
  cut(members[2]!, last, 0x29)
  const result = await compare(members)
  expect(result.verdict).toBe('prefix')
  expect(result.directories.map(({ tail }) => tail)).toEqual([
    { fromZxid: 0x20000002an, toZxid: 0x20000002cn },
    null,
    null,
  ])
  expect(codes(result)).toContain('compare.tail')
  expect([short(result.wouldWin), short(result.truth)]).toEqual(['1', '1'])
})

test('warns about a copy with the same myid', async () => {
  const [one, two] = stage('3.8.6')
  writeFileSync(join(two!.data, 'myid'), '1\n')
  expect((await compare([one!, two!])).findings).toMatchObject([{ code: 'compare.same-id', file: two!.data }])
})

test('a member that is behind does not win, whatever its id', async () => {
  const members = stage('3.8.6')
  const last = readdirSync(join(members[2]!.logs, 'version-2')).find((name) => name.startsWith('log.2'))!
  cut(members[2]!, last, 3)
  const result = await compare(members)
  expect(result.verdict).toBe('prefix')
  expect([short(result.wouldWin), short(result.truth)]).toEqual(['2', '2'])
  expect(result.only).toMatchObject([
    { kind: 'behind', toZxid: 0x20000002cn },
    { kind: 'behind', toZxid: 0x20000002cn },
  ])
  expect(result.only.map(({ lacking }) => short(lacking))).toEqual(['3', '3'])
})

test('a member with a gap is not chosen, and is reported as the wrong winner', async () => {
  const members = stage('3.8.6')
  const file = join(members[2]!.logs, 'version-2/log.200000001')
  const bytes = readFileSync(file)
  const ends = [16]
  for (let i = 0; i < 10; i++) ends.push(ends.at(-1)! + bytes.readInt32BE(ends.at(-1)! + 8) + 13)
  writeFileSync(file, Buffer.concat([bytes.subarray(0, ends[4]), bytes.subarray(ends[8])]))
  const result = await compare(members, true)
  expect(result.verdict).toBe('hole')
  expect([short(result.wouldWin), short(result.truth)]).toEqual(['3', '2'])
  expect(result.directories.map(({ sound }) => sound)).toEqual([true, true, false])
  expect(codes(result)).toEqual(expect.arrayContaining(['diff.hole', 'compare.wrong-winner', 'compare.trees-differ']))
  expect(result.firstDifference?.zxid).toBe(0x200000005n)
})

test('reports a wrong winner whose higher epoch file beats newer data', async () => {
  const members = stage('3.8.6')
  cut(members[0]!, 'log.20000000a', 4)
  for (const name of ['currentEpoch', 'acceptedEpoch']) writeFileSync(join(members[0]!.data, 'version-2', name), '9')
  const result = await compare(members)
  expect([short(result.wouldWin), short(result.truth)]).toEqual(['1', '3'])
  expect(codes(result)).toEqual(expect.arrayContaining(['compare.wrong-winner', 'epoch.current-ahead']))
})

test('currentEpoch.tmp replaces an epoch file that is too low', async () => {
  const members = stage('3.8.6')
  writeFileSync(join(members[2]!.data, 'version-2/currentEpoch'), '1')
  writeFileSync(join(members[2]!.data, 'version-2/currentEpoch.tmp'), '2')
  expect(short((await compare(members)).wouldWin)).toBe('3')
})

test('for two histories with their own znodes, names the divergent member but chooses none', async () => {
  const members = stage('3.8.6')
  // another value under the same zxid, with a checksum that fits
  const place = join(members[1]!.logs, 'version-2')
  rmSync(place, { recursive: true })
  cpSync(join(FIXTURES, '3.9.5/ensemble/server.2/datalog/version-2'), place, { recursive: true })
  const three = await compare(members)
  expect(three.verdict).toBe('diverged')
  expect([three.data.verdict, three.data.odd.map(short), three.truth]).toEqual(['different', ['2'], null])
  expect(codes(three)).toContain('compare.exclusive')
  expect(codes(three)).not.toContain('compare.tail')
  expect(three.findings.filter(({ code }) => code === 'diff.different-txn')).toMatchObject([
    { remedy: expect.not.stringContaining('data compare') },
  ])
  const two = await compare(members.slice(0, 2))
  expect(two.verdict).toBe('diverged')
  expect([two.data.odd, two.truth]).toEqual([[], null])
  expect(two.why).toMatch(/the trees of .* differ, and no majority shows which is right/)
})

test('a member with a damaged log is not chosen, and one directory is a usage error', async () => {
  const members = stage('3.8.6')
  const file = join(members[2]!.logs, 'version-2/log.200000001')
  const bytes = readFileSync(file)
  bytes[400]! ^= 1
  writeFileSync(file, bytes)
  const result = await compare(members)
  // nor does it start, so that it wins no election
  expect([short(result.wouldWin), short(result.truth)]).toEqual(['2', '2'])
  expect(result.directories[2]!.sound).toBe(false)
  await expect(compare(members.slice(0, 1))).rejects.toMatchObject({ code: 'usage' })
})

test('accepts the zoo.cfg of each member for separate log directories', async () => {
  const members = stage('3.8.6')
  const directories = members.map(({ data, logs }) => {
    const config = join(dirname(data), 'zoo.cfg')
    writeFileSync(config, `dataDir=${data}\ndataLogDir=${logs}\n`)
    return config
  })
  const expected = await compare(members)
  const told = await compareData({ ...options, directories, trees: false })
  expect(told.common).toEqual(expected.common)
  expect(told.verdict).toBe('identical')
})

test('gives no verdict on a history without logs', async () => {
  const members = stage('3.8.6')
  const directories = members.map(({ data }) => data)
  for (const { logs } of members) rmSync(logs, { recursive: true })
  await expect(compareData({ ...options, directories, trees: false })).rejects.toMatchObject({ code: 'input.no-logs' })
})

test('a directory with only snapshots is no evidence of a tail in the others', async () => {
  const [first, second, third] = stage('3.8.6')
  const none = { ...third!, logs: third!.data }
  const both = await compare([first!, second!, none])
  expect(both.verdict).toBe('prefix')
  expect(codes(both)).toEqual(['compare.no-logs'])
  const one = await compare([first!, none])
  expect(one.verdict).toBe('prefix')
  expect(one.directories.map(({ tail }) => tail)).toEqual([null, null])
})

const E1 = 0x1_0000_0000n
const E2 = 0x2_0000_0000n

/** Directories of three voters and two observers, as /zookeeper/config in their snapshots tells. */
function membersWith(history: readonly (readonly [snapshot: bigint, ...logs: (readonly Txn[])[]])[]): string[] {
  const place = mkdtempSync(join(folder, 'made-'))
  const roles = [1, 2, 3, 4, 5].map(
    (id) => `server.${id}=zk${id}:2888:3888:${id > 3 ? 'observer' : 'participant'};2181`,
  )
  const config = node('/zookeeper/config', { data: [...roles, 'version=0'].join('\n') })
  return history.map(([zxid, ...logs], i) => {
    const data = join(place, `${i + 1}`)
    mkdirSync(join(data, 'version-2'), { recursive: true })
    writeFileSync(join(data, 'myid'), `${i + 1}\n`)
    writeFileSync(join(data, 'version-2', `snapshot.${zxid.toString(16)}`), snapshot([...BASE, config]))
    for (const txns of logs) {
      writeFileSync(join(data, 'version-2', `log.${txns[0]!.header.zxid.toString(16)}`), log(txns))
    }
    return data
  })
}

test('observers count neither for commits nor in an election', async () => {
  const behind = creates(10, E1 + 1n)
  const all = creates(20, E1 + 1n)
  const directories = membersWith([all, all, behind, behind, all].map((txns) => [0n, txns]))
  const result = await compareData({ ...options, directories: directories.slice(0, 4), trees: false })
  expect(result.directories.map(({ role }) => role)).toEqual(['participant', 'participant', 'participant', 'observer'])
  // two of three voters are a majority, two of four directories are none
  expect(result.directories.map(({ tail }) => tail)).toEqual([null, null, null, null])
  expect(result.directories.map(({ agreedTo }) => agreedTo! & 0xffn)).toEqual([20n, 20n, 10n, 10n])
  const full = await compareData({ ...options, directories, trees: false })
  expect([basename(full.wouldWin!), basename(full.truth!)]).toEqual(['2', '2'])
  expect(codes(full)).toEqual(['compare.prefix'])
  expect(dataCompareText(full, PLAIN)).toContain('5 observer')
})

test('a member is intact after a snapshot sync, despite an uncommitted tail in an old log', async () => {
  const common = creates(100, E1 + 1n)
  const next = creates(50, E2 + 1n)
  const back = [...common, ...creates(3, E1 + 101n)]
  const directories = membersWith([
    [0n, common, next],
    [0n, common, next],
    [E2 + 20n, back, next.slice(20)],
  ])
  const result = await compareData({ ...options, directories, trees: false })
  expect(result.only.filter(({ kind }) => kind === 'branch').map(({ dead }) => dead)).toEqual([true, true])
  expect(result.directories.map(({ tail }) => tail)).toEqual([null, null, null])
  expect([basename(result.wouldWin!), basename(result.truth!)]).toEqual(['3', '3'])
  expect(result.findings.filter(({ severity }) => severity !== 'info')).toEqual([])
})

test.each([
  ['it was behind', []],
  ['it had an uncommitted tail', creates(3, E1 + 101n)],
])('a member with no writes since a snapshot sync: %s', async (_why, tail) => {
  const [common, next] = [creates(100, E1 + 1n), creates(50, E2 + 1n)]
  const directories = membersWith([
    [0n, common, next],
    [0n, common, next],
    [E2 + 50n, [...common, ...tail]],
  ])
  const result = await compareData({ ...options, directories, trees: false })
  expect(result.directories.map(({ tail }) => tail)).toEqual([null, null, null])
  expect([basename(result.wouldWin!), basename(result.truth!)]).toEqual(['3', '2'])
  expect(result.findings.filter(({ severity }) => severity !== 'info')).toEqual([])
})

test('discarded transactions may have been committed if another member was wiped', async () => {
  const [common, next] = [creates(100, E1 + 1n), creates(50, E2 + 1n)]
  const directories = membersWith([
    [E2 + 20n, [...common, ...creates(3, E1 + 101n)], next.slice(20)],
    [E1 + 100n, next],
    [0n, common, next],
  ])
  const result = await compareData({ ...options, directories, trees: false })
  expect(result.findings.filter(({ severity }) => severity !== 'info')).toMatchObject([
    { code: 'compare.given-up', file: directories[0], evidence: { fromZxid: E1 + 101n, toZxid: E1 + 103n } },
  ])
})

test('a member synced before the first write of an epoch is neither ahead nor wrong', async () => {
  const all = creates(20, E1 + 1n)
  const directories = membersWith([[0n, all], [0n, all], [E2]])
  const result = await compareData({ ...options, directories, trees: false })
  expect(result.directories.map(({ tail }) => tail)).toEqual([null, null, null])
  expect(basename(result.wouldWin!)).toBe('3')
  expect(codes(result).filter((code) => code.startsWith('compare.'))).toEqual(['compare.no-logs'])
})

test.each([
  ['the leader', [10, 15, 20], 'compare.tail'],
  ['an observer', [10, 15, 20, 25], 'compare.tail'],
  ['two voters', [10, 20, 20], 'compare.prefix'],
])('copies of running members give a single note (%s copied last)', async (_, lengths, code) => {
  const directories = membersWith(lengths.map((length) => [0n, writes(1, 1, length)]))
  const result = await compareData({ ...options, directories, trees: false })
  expect(result.findings).toMatchObject([
    { code, severity: 'info', message: expect.stringContaining('different times') },
  ])
  expect(result.truth).toBe(directories.at(-1))
  expect(dataCompareText(result, PLAIN)).not.toMatch(/wipe|resync it|never committed|save/)
})

test('no wipe is advised for a wrong winner with the same tree, and no observer is proposed as leader', async () => {
  const directories = membersWith([10, 10, 15, 20].map((length) => [0n, writes(1, 1, length)]))
  for (const name of ['currentEpoch', 'acceptedEpoch']) writeFileSync(join(directories[0]!, 'version-2', name), '2')
  for (const count of [3, 4]) {
    const { findings } = await compareData({ ...options, directories: directories.slice(0, count), trees: false })
    const { remedy } = findings.find(({ code }) => code === 'compare.wrong-winner')!
    expect([/wipe|resync it/.test(remedy!), /is the leader/.test(remedy!)]).toEqual([false, count === 3])
  }
})

test.each([
  ['no write', closeSession(E1 + 1n), '3'],
  ['a write', create(E1 + 1n, '/new'), null],
])('an emptied majority with %s of its own', async (_, first, truth) => {
  const members = stage('3.9.5')
  for (const { data, logs } of members.slice(0, 2)) {
    for (const store of [data, logs].map((one) => join(one, 'version-2')))
      for (const name of readdirSync(store)) rmSync(join(store, name))
    cpSync(join(members[2]!.data, 'version-2/snapshot.0'), join(data, 'version-2/snapshot.0'))
    for (const name of ['currentEpoch', 'acceptedEpoch']) writeFileSync(join(data, 'version-2', name), '1')
    writeFileSync(
      join(logs, 'version-2/log.100000001'),
      log([first, ...[2n, 3n, 4n, 5n, 6n].map((n) => closeSession(E1 + n))]),
    )
  }
  const result = await compare(members)
  expect([result.data.verdict, short(result.truth)]).toEqual(['different', truth])
  expect(result.why.includes('--member 3 --remedy data.resync-others')).toBe(truth !== null)
})
