import { appendFileSync, cpSync, readdirSync, readFileSync, statSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import * as fc from 'fast-check'
import { Header, type HeaderData } from 'tar'
import { expect, test } from 'vitest'
import { ZipFile } from 'yazl'
import { ARCHIVE_LIMITS, extractArchive } from '../../src/cli/archive/paths.ts'
import type { ArchiveLimits } from '../../src/cli/archive/target.ts'
import type { ArchiveFormat } from '../../src/support/archive-format.ts'
import { quoted } from '../../src/support/shell-words.ts'
import { BIN, leftovers, run, zkops } from '../helpers/cli/run.ts'
import { DamagedDirectory } from '../helpers/damage/damaged-directory.ts'
import { FIXTURES } from '../helpers/fixtures/fixtures.ts'
import { createVolume, FAULTS, LAYOUTS, scratchDirectory } from '../helpers/fixtures/volumes.ts'

const MEMBER = join(FIXTURES, '3.8.6/ensemble/server.1')
const FORMATS: readonly ArchiveFormat[] = ['tar', 'tar.gz', 'zip']

async function pack(directory: string, format: ArchiveFormat, ...flags: readonly string[]): Promise<string> {
  const file = join(scratchDirectory(), `my backup.${format}`)
  if (format !== 'zip') {
    expect((await run('tar', ['-caf', file, ...flags, '-C', directory, '.'])).exitCode).toBe(0)
    return file
  }
  const zip = new ZipFile()
  for (const name of readdirSync(directory, { recursive: true, encoding: 'utf8' })) {
    if (statSync(join(directory, name)).isFile()) zip.addFile(join(directory, name), name)
  }
  zip.end()
  writeFileSync(file, await buffer(zip.outputStream))
  return file
}

async function extract(file: string, format: ArchiveFormat, limits: Partial<ArchiveLimits> = {}): Promise<string> {
  const directory = join(scratchDirectory(), 'contents')
  await extractArchive({ file, format, directory }, { ...ARCHIVE_LIMITS, ...limits }, new AbortController().signal)
  return directory
}

function tarOf(...entries: readonly HeaderData[]): string {
  const bytes = Buffer.alloc(512 * (entries.length + 2))
  for (const [i, entry] of entries.entries()) new Header({ type: 'File', size: 0, ...entry }).encode(bytes, 512 * i)
  const file = join(scratchDirectory(), 'crafted.tar')
  writeFileSync(file, bytes)
  return file
}

test.each(FORMATS)(
  'the doctor reads a %s, names paths inside it and leaves nothing behind',
  { tags: ['slow'] },
  async (format) => {
    const file = await pack(MEMBER, format)
    const TMPDIR = scratchDirectory()
    const { exitCode, stdout, stderr } = await zkops(['data', 'doctor', file, '--json'], { env: { TMPDIR } })
    expect(exitCode, stderr).toBe(0)
    expect(JSON.parse(stdout)).toMatchObject({
      prediction: { lastZxid: '0x20000002c' },
      evidence: { dataDir: { value: `${file}/data` }, dataLogDir: { value: `${file}/datalog` } },
    })
    expect(leftovers(TMPDIR)).toEqual([])
  },
)

test.each(['log dump --format jsonl', 'snapshot tree --json', 'epoch check --json'])(
  '%s prints the same for an archive as for the directory',
  async (command) => {
    const file = await pack(MEMBER, 'tar.gz')
    const expected = await zkops([...command.split(' '), MEMBER])
    const stdout = expected.stdout.replaceAll(MEMBER, file)
    expect(await zkops([...command.split(' '), file])).toMatchObject({ exitCode: 0, stdout })
  },
)

test('a path inside the archive selects one of several members', async () => {
  const file = await pack(join(MEMBER, '..'), 'tar')
  const stderr = expect.stringContaining(quoted(`${file}/server.2/data`))
  expect(await zkops(['log', 'verify', file])).toMatchObject({ exitCode: 3, stderr })
  expect((await zkops(['log', 'diff', `${file}/server.1`, `${file}/server.2/data`])).exitCode).toBe(0)
})

test('a backup repository is read from an archive of its directory', { tags: ['slow'] }, async () => {
  const file = join(scratchDirectory(), 'backups.tgz')
  await run('tar', ['-czf', file, '-C', join(FIXTURES, 'stored'), 'backup-1'])
  expect(await zkops(['snapshot', 'ls', file])).toMatchObject({ exitCode: 0, stdout: expect.stringContaining('app') })
  expect((await zkops(['backup', 'verify', '--repo', file])).stderr).toContain('extract it first')
})

test('a repair refuses an archive, and the printed remedy extracts it', { tags: ['slow'] }, async () => {
  const volume = createVolume(LAYOUTS.find(({ name }) => name === 'Debian')!, MEMBER)
  FAULTS['wrong epoch'](volume)
  const file = await pack(volume.root, 'tar.gz')
  const refused = await zkops(['data', 'repair', file, '--execute'])
  expect(refused).toMatchObject({ exitCode: 3, stderr: expect.stringContaining('is an archive') })
  const { remedies, evidence } = JSON.parse((await zkops(['data', 'doctor', file, '--json'])).stdout)
  expect(evidence).toMatchObject({ myid: { value: 1 }, config: { status: 'inferred' } })
  const script = `zkops() { ${quoted(process.execPath)} ${quoted(BIN)} "$@"; }; ${remedies[0].command}`
  expect((await run('sh', ['-c', script], { cwd: scratchDirectory() })).stdout).toContain('--remedy epoch.repair')
})

test('a preallocated log is extracted as a sparse file, from a plain or a sparse tar entry', {
  tags: ['slow'],
}, async () => {
  const directory = scratchDirectory()
  const log = join(directory, 'log.1')
  cpSync(new DamagedDirectory(join(MEMBER, 'datalog')).log().file, log)
  truncateSync(log, 64 << 20)
  appendFileSync(log, 'end')
  const extracted = join(await extract(await pack(directory, 'tar.gz'), 'tar.gz'), 'log.1')
  expect(readFileSync(extracted).equals(readFileSync(log))).toBe(true)
  expect(statSync(extracted).blocks * 512).toBeLessThan(8 << 20)
  const sparse = join(await extract(await pack(directory, 'tar', '--sparse', '--format=posix'), 'tar'), 'log.1')
  expect(readFileSync(sparse).equals(readFileSync(log))).toBe(true)
  for (const old of [['--format=gnu'], ...['0.0', '0.1'].map((one) => ['--format=posix', `--sparse-version=${one}`])]) {
    await expect(extract(await pack(directory, 'tar', '--sparse', ...old), 'tar')).rejects.toThrow(/sparse file/)
  }
})

const hasBsdtar = (await run('bsdtar', ['--version']).catch(() => undefined))?.exitCode === 0

test.skipIf(!hasBsdtar)('a default bsdtar archive of a preallocated log is read', { tags: ['slow'] }, async () => {
  const { root, dataLogDir } = createVolume(LAYOUTS[0]!, MEMBER)
  truncateSync(new DamagedDirectory(dataLogDir).log().file, 64 << 20)
  const file = join(scratchDirectory(), 'zk.tgz')
  await run('bsdtar', ['czf', file, '-C', root, '.'])
  const stdout = (await zkops(['log', 'verify', root, '--json'])).stdout.replaceAll(root, file)
  expect(await zkops(['log', 'verify', file, '--json'])).toMatchObject({ exitCode: 0, stdout })
})

test.each(FORMATS)('size and entry limits apply to a %s', async (format) => {
  const file = await pack(MEMBER, format)
  for (const limits of [{ bytes: 4096 }, { entries: 3 }]) {
    await expect(extract(file, format, limits)).rejects.toMatchObject({ code: 'input.too-long' })
  }
})

test('ZKOPS_ARCHIVE_LIMIT sets the size limit', async () => {
  const result = await zkops(['data', 'ls', await pack(MEMBER, 'zip')], { env: { ZKOPS_ARCHIVE_LIMIT: '4KiB' } })
  expect(result).toMatchObject({ exitCode: 3, stderr: expect.stringContaining('more than 4 KiB') })
})

test('no entry is written outside the temporary directory', async () => {
  const outside = scratchDirectory()
  await expect(extract(tarOf({ path: '../escaped' }), 'tar')).rejects.toThrow(/outside the archive/)
  const link: HeaderData = { path: 'link', type: 'SymbolicLink', linkpath: outside }
  await expect(extract(tarOf(link, { path: 'link/file' }), 'tar')).rejects.toMatchObject({ code: 'input.archive' })
  const directory = await extract(tarOf({ path: `${outside}/file` }, link, { ...link, path: 'link/other' }), 'tar')
  expect(readdirSync(join(directory, 'link')).sort()).toEqual(['file', 'other'])
  expect(readdirSync(outside)).toEqual([])
})

test.each(FORMATS)(
  'a truncated or damaged %s is an input error, or its data is intact',
  { tags: ['slow'] },
  async (format) => {
    const directory = scratchDirectory()
    const original = new DamagedDirectory(join(MEMBER, 'data')).snapshot().bytes
    writeFileSync(join(directory, 'snapshot.1'), original)
    const file = await pack(directory, format)
    const bytes = readFileSync(file)
    const property = fc.property(fc.nat(bytes.length - 1), fc.boolean(), async (at, isCut) => {
      // A plain tar has no checksum over file contents.
      writeFileSync(file, isCut || format === 'tar' ? bytes.subarray(0, at) : bytes.with(at, bytes[at]! ^ 0x10))
      await extract(file, format).then(
        (root) => expect(readdirSync(root).map((name) => readFileSync(join(root, name)))).toEqual([original]),
        (error) => expect(error.code).toMatch(/^input\./),
      )
    })
    await fc.assert(property, { seed: 1, numRuns: 60 })
  },
)
