import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { Ajv2020 } from 'ajv/dist/2020.js'
import { afterAll, describe, expect, test } from 'vitest'
import { logEnds } from '../../../src/datadir/log-ends.ts'
import { restore } from '../../../src/datadir/read/restore.ts'
import { payloadLimit } from '../../../src/formats/txnlog/scan.ts'
import { listData } from '../../../src/operations/data/ls.ts'
import { verifyLogs } from '../../../src/operations/log/verify.ts'
import { explain } from '../../../src/operations/meta/explain.ts'
import { jsonText } from '../../../src/render/common/json.ts'
import { createStyle } from '../../../src/render/common/style.ts'
import { dataLsText } from '../../../src/render/data/ls.ts'
import { SCHEMAS } from '../../../src/schemas/index.ts'
import { noProgress } from '../../../src/support/progress.ts'
import { writeOldFile } from '../../helpers/builders/log.ts'
import { zkopsInProcess } from '../../helpers/cli/in-process.ts'
import { FIXTURE_RELEASES, FIXTURES, seeded } from '../../helpers/fixtures/fixtures.ts'
import { sampledLogs } from '../../helpers/fixtures/sampled-logs.ts'

const folder = mkdtempSync(join(tmpdir(), 'zkops-ls-'))
afterAll(() => rmSync(folder, { recursive: true }))
const options = { juteMaxbuffer: 1_048_575, progress: noProgress, signal: new AbortController().signal, verify: false }
const validate = new Ajv2020({ strict: true, allowUnionTypes: true }).compile(await SCHEMAS['data-ls']!())
const PLAIN = createStyle({ color: false, unicode: false })

async function ls(directory: string, more: { logDir?: string; verify?: boolean; config?: string } = {}) {
  const result = await listData({ ...options, directory, ...more })
  expect(validate(JSON.parse(jsonText(result))), JSON.stringify(validate.errors)).toBe(true)
  for (const { code } of result.findings) expect(await explain(code)).toMatchObject({ code })
  return result
}

describe('finds both ends of a log without a full read', () => {
  test.each(sampledLogs())('$name', async ({ file }) => {
    const { files } = await verifyLogs({ ...options, logPaths: [file] })
    const { firstZxid, lastZxid, usedBytes, tail } = files[0]!
    expect(await logEnds(file, payloadLimit(options.juteMaxbuffer))).toEqual({ firstZxid, lastZxid, usedBytes, tail })
  })

  test('a log truncated at any offset gives the correct ends or none', { tags: ['slow'] }, async () => {
    const bytes = readFileSync(join(FIXTURES, 'examples/log.1'))
    const random = seeded(7)
    const file = join(folder, 'log.1')
    for (let i = 0; i < 60; i++) {
      const cut = Math.floor(random() * 26_136)
      writeOldFile(
        file,
        i % 2 === 0 ? bytes.subarray(0, cut) : Buffer.concat([bytes.subarray(0, cut), Buffer.alloc(4096)]),
      )
      const { files } = await verifyLogs({ ...options, logPaths: [file] })
      const ends = await logEnds(file, payloadLimit(options.juteMaxbuffer))
      if (ends !== undefined)
        expect({ ...ends, cut }).toMatchObject({ lastZxid: files[0]!.lastZxid, usedBytes: files[0]!.usedBytes })
      else expect(['torn', 'damaged']).toContain(files[0]!.tail)
    }
  })
})

describe.each(FIXTURE_RELEASES)('members of %s', (release) => {
  test.each(['server.1', 'server.2', 'server.3'])(
    '%s: the files marked as loaded are those that a restore loads',
    { tags: ['slow'] },
    async (server) => {
      const place = join(FIXTURES, release, 'ensemble', server)
      const [data, logDir] = [join(place, 'data'), join(place, 'datalog')]
      const { loads, chain, findings, files } = await ls(data, { logDir })
      // 3.4 writes no snapshot before it has something to put in it
      const fresh = loads.snapshot === null
      expect(findings.map(({ code }) => code)).toEqual(fresh ? ['data.no-snapshot'] : [])
      expect(chain).toHaveLength(1)
      const restored = await restore({ ...options, snapshots: [data], logs: [logDir], trustEmpty: true })
      expect(loads).toEqual({
        snapshot: restored.snapshot?.file ?? null,
        logs: restored.logs.map(({ file }) => file),
        lastZxid: restored.proof.toZxid,
      })
      const verified = await ls(data, { logDir, verify: true })
      expect(verified.loads).toEqual(loads)
      expect(verified.files.map(({ firstZxid, lastZxid, end }) => ({ firstZxid, lastZxid, end }))).toEqual(
        files.map(({ firstZxid, lastZxid, end }) => ({ firstZxid, lastZxid, end })),
      )
      const data2 = verified.files.filter(({ kind }) => kind === 'log' || kind === 'snapshot')
      expect(data2.map(({ usable }) => usable)).not.toContain(false)
    },
  )
})

function stage(): { data: string; folder: string } {
  const place = mkdtempSync(join(folder, 'case-'))
  const server = join(FIXTURES, '3.8.6/standalone')
  cpSync(join(server, 'data'), place, { recursive: true })
  cpSync(join(server, 'datalog/version-2'), join(place, 'version-2'), { recursive: true })
  return { data: place, folder: join(place, 'version-2') }
}

test('a truncated snapshot is skipped for an older one', async () => {
  const { data, folder } = stage()
  const file = join(folder, 'snapshot.49')
  writeFileSync(file, readFileSync(file).subarray(0, 3000))
  const { loads, findings } = await ls(data)
  expect(basename(loads.snapshot!)).toBe('snapshot.27')
  expect(loads.logs.map((log) => basename(log))).toEqual(['log.1', 'log.29', 'log.4a'])
  expect(findings.map(({ code }) => code)).toEqual(['data.snapshot-incomplete'])
})

test('a missing log is shown and reported as a gap', async () => {
  const { data, folder } = stage()
  rmSync(join(folder, 'log.29'))
  rmSync(join(folder, 'snapshot.49'))
  const result = await ls(data)
  expect(result.findings).toMatchObject([{ code: 'data.hole', zxid: 0x28n, evidence: { before: 0x4an } }])
  expect(dataLsText(result, PLAIN)).toMatch(/gap +X between 0x28 and 0x4a/)
})

test('a flipped bit shows with --verify only', { tags: ['slow'] }, async () => {
  const { data, folder } = stage()
  const file = join(folder, 'log.1')
  const bytes = readFileSync(file)
  bytes[600]! ^= 4
  writeFileSync(file, bytes)
  expect((await ls(data)).findings).toEqual([])
  const { findings, files } = await ls(data, { verify: true })
  expect(findings.map(({ code }) => code)).toContain('log.checksum')
  expect(files.find((one) => one.file === file)).toMatchObject({ usable: false, end: 'damaged' })
})

test('files in a directory that no server reads are not loaded', async () => {
  const { data, folder } = stage()
  const told = async (more: Parameters<typeof ls>[1] = {}) => {
    const { findings, loads } = await ls(data, more)
    return [findings.map(({ code }) => code), loads.lastZxid]
  }
  expect(await told()).toEqual([[], 0x73n])
  for (const name of readdirSync(folder)) renameSync(join(folder, name), join(data, name))
  rmSync(folder, { recursive: true })
  // it may be a copy of a version-2
  expect(await told()).toEqual([[], 0x73n])
  writeFileSync(join(data, 'myid'), '1')
  expect(await told()).toEqual([['data.elsewhere'], null])
  mkdirSync(join(folder, 'version-2'), { recursive: true })
  expect(await told()).toEqual([['data.elsewhere'], null])
})

test('misplaced files, copies and foreign files', async () => {
  const { data, folder } = stage()
  const logs = join(data, 'logs/version-2')
  mkdirSync(logs, { recursive: true })
  cpSync(join(folder, 'log.4a'), join(logs, 'log.4a'))
  cpSync(join(folder, 'snapshot.49'), join(logs, 'snapshot.49'))
  cpSync(join(folder, 'snapshot.49'), join(folder, 'snapshot.49.bak'))
  writeFileSync(join(folder, 'notes\u001b[31m.txt'), 'mine')
  writeFileSync(join(data, 'zoo.cfg'), `dataDir=${data}\ndataLogDir=logs\n`)
  const { directory: _, ...byConfig } = await listData({ ...options, config: join(data, 'zoo.cfg') })
  const { directory: __, ...result } = await ls(data, { logDir: join(data, 'logs') })
  expect(byConfig).toEqual(result)
  const codes = result.findings.map(({ code, file }) => [code, basename(dirname(dirname(file!))), basename(file!)])
  expect(codes).toContainEqual(['data.misplaced', 'logs', 'snapshot.49'])
  expect(codes.filter(([code]) => code === 'data.misplaced')).toHaveLength(4)
  expect(codes.filter(([code]) => code === 'data.stray-copy').map(([, , name]) => name)).toEqual(['snapshot.49.bak'])
  expect(result.files.filter(({ kind }) => kind === 'foreign')).toHaveLength(1)
  expect(dataLsText({ directory: data, ...result }, PLAIN)).toContain('notes\\x1b[31m.txt')
})

test('lists the empty directory of a member, and fails for a blank or missing one', async () => {
  const empty = join(folder, 'empty')
  mkdirSync(join(empty, 'version-2'), { recursive: true })
  await expect(ls(empty)).rejects.toMatchObject({ code: 'input.no-snapshots' })
  writeFileSync(join(empty, 'myid'), '1\n')
  const result = await ls(empty)
  expect(result).toMatchObject({ files: [], chain: [], loads: { snapshot: null, logs: [], lastZxid: null } })
  expect(dataLsText(result, PLAIN)).toContain('a server loads: nothing')
  await expect(listData({ ...options, directory: join(folder, 'none') })).rejects.toMatchObject({
    code: 'input.missing',
  })
})

test('the text has the total size, and the free space of each directory', async () => {
  const directory = join(FIXTURES, 'examples')
  expect((await zkopsInProcess(['data', 'ls', directory])).stdout).toMatch(/^total: .* on disk, [\d.]+ \w+ free$/m)
  const result = await ls(directory)
  const files = result.files.slice(0, 2).map((file) => ({ ...file, allocatedBytes: 300 }))
  expect(
    dataLsText({ ...result, files, chain: [], logDirectory: '/logs' }, PLAIN, { snapshots: 7, logs: 0 }),
  ).toContain('total: 600 B on disk, 7 B free for snapshots, 0 B free for logs\n')
})
