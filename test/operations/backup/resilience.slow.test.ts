/* A repository that is run as root, loses its root document, disappears, or has to be read without zkops. */
import {
  appendFileSync,
  chownSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { generateHybridIdentity, generateIdentity, identityToRecipient } from 'age-encryption'
import { beforeEach, expect, test } from 'vitest'
import { requireDecryptable } from '../../../src/backup/encryption.ts'
import { decodeDocument, encodeDocument } from '../../../src/backup/format.ts'
import { backupStatus } from '../../../src/backup/status.ts'
import { log } from '../../helpers/builders/log.ts'
import { zkopsInProcess } from '../../helpers/cli/in-process.ts'
import {
  backup,
  create,
  namesOf,
  objectFiles,
  ranges,
  restored,
  startArchiver,
  writeMember,
  writes,
  zxid,
} from '../../helpers/commands/backup.ts'
import { restoreByHand } from '../../helpers/commands/manual-restore.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'
import { shouldTestWith } from '../../helpers/programs/required.ts'

const WAIT = { timeout: 60_000, interval: 100 }
const all = writes(1, 1, 9)

let root: string
let repo: string
let member: string
beforeEach(() => {
  root = scratchDirectory()
  repo = join(root, 'repo')
  member = writeMember(join(root, 'a'), { logs: [all.slice(0, 5)] })
})

const append = (from: number, to: number): void =>
  appendFileSync(join(member, 'version-2', `log.${zxid(1, from).toString(16)}`), log(writes(1, from, to)))

test.each([
  ['a new server', [[0n, []]], undefined],
  ['a restored member that has joined an epoch', [[zxid(1, 5), all.slice(0, 5)]], 7],
] as const)('%s is not backed up while its log directory is unknown', async (_, snapshots, epoch) => {
  const directory = writeMember(join(root, 'deep/data'), { logs: [], snapshots, epoch })
  expect(await backup('create', repo, directory)).toMatchObject({ exitCode: 1, codes: ['data.log-dir-unknown'] })
  expect(await backupStatus({ repo })).toBeUndefined()
  await create(repo, directory, '--log-dir', directory)
})

test.runIf(process.getuid?.() === 0)('files that root writes get the owner of the repository', async () => {
  mkdirSync(repo)
  chownSync(repo, 4711, 4712)
  await create(repo, member)
  await backup('restore', repo, '--output', join(root, 'out'), '--execute', '--server', '1=a')
  await backup('expire', repo, '--keep-for', '1s', '--execute')
  for (const name of readdirSync(repo, { recursive: true, encoding: 'utf8' })) {
    expect(statSync(join(repo, name)), name).toMatchObject({ uid: 4711, gid: 4712 })
  }
})

test('a lost repository.json is derived by readers, and rebuilt by the next backup', async () => {
  await create(repo, member)
  const file = join(repo, 'repository.json')
  const original = readFileSync(file, 'utf8')
  rmSync(file)
  expect(await restored(repo)).toEqual(namesOf(all.slice(0, 5)))
  expect((await backup('verify', repo)).stderr).toContain('repository.json is missing')
  await expect(backupStatus({ repo })).rejects.toThrow('a cleanup may have deleted backups')
  expect(existsSync(file)).toBe(false)
  await create(repo, member)
  expect(readFileSync(file, 'utf8')).toBe(original)
})

test('an encrypted repository of an earlier release is rebuilt only with its recipients', async () => {
  const identity = await generateIdentity()
  const recipient = ['--recipient', await identityToRecipient(identity)]
  writeFileSync(join(root, 'key'), identity)
  await create(repo, member, ...recipient)
  for (const file of objectFiles(repo, /^manifests/)) {
    const { repository: _, sha256: __, ...rest } = decodeDocument<Record<string, unknown>>(readFileSync(file), file)
    writeFileSync(file, encodeDocument(rest))
  }
  rmSync(join(repo, 'repository.json'))
  expect(await restored(repo, 'latest', '--identity', join(root, 'key'))).toEqual(namesOf(all.slice(0, 5)))
  append(6, 9)
  expect((await backup('create', repo, member)).code).toBe('refused.encryption')
  await create(repo, member, ...recipient)
  expect(await restored(repo, 'latest', '--identity', join(root, 'key'))).toEqual(namesOf(all))
})

test('a new repository needs a recipient that zkops can decrypt for', async () => {
  const hardware = 'age1tag1qt8lw0ual6avlwmwatk888yqnmdamm7xfd0wak53ut6elz5c4swx2yqdj4e'
  const { exitCode, json } = await backup('create', repo, member, '--recipient', hardware)
  expect({ exitCode, message: json.error.message }).toEqual({
    exitCode: 2,
    message: expect.stringContaining('cannot decrypt'),
  })
  expect(existsSync(repo)).toBe(false)
  expect(() => requireDecryptable(['age1tagpq1qqqq'])).toThrow()
  expect(() => requireDecryptable(['age1pq1qqqq'])).not.toThrow()
  // age-encryption 0.4 rejects this mix of a classic and a post-quantum key, which existing repositories may have.
  const postQuantum = await identityToRecipient(await generateHybridIdentity())
  await create(repo, member, '--recipient', hardware, '--recipient', postQuantum)
})

test('an archiver stores nothing while its repository is missing, and fails if it is still missing at exit', async () => {
  const archiver = startArchiver([member, '--repo', repo, '--interval', '100ms'])
  await expect.poll(() => backupStatus({ repo }).catch(() => undefined), WAIT).toBeDefined()
  rmSync(join(repo, 'repository.json'))
  await expect.poll(() => existsSync(join(repo, 'repository.json')), WAIT).toBe(true)
  renameSync(repo, join(root, 'away'))
  await expect.poll(archiver.output, WAIT).toContain('has disappeared')
  append(6, 9)
  expect(await archiver.stop()).toBe(6)
  expect(archiver.output()).toContain('after 0x100000005 up to 0x100000009 are not backed up')
  expect(await ranges(join(root, 'away'))).toEqual(['1: 0x0-0x100000005'])
  expect(existsSync(join(repo, 'timelines'))).toBe(false)
}, 120_000)

test.runIf(shouldTestWith('jq') && shouldTestWith('zstd'))(
  'the manual procedure restores the backups of three members without zkops',
  async () => {
    const [discarded, next] = [writes(1, 10, 11), writes(2, 1, 6)]
    await create(repo, member)
    await create(
      repo,
      writeMember(join(root, 'b'), { logs: [[...all, ...discarded]], snapshots: [[zxid(1, 3), all.slice(0, 3)]] }),
    )
    await create(repo, writeMember(join(root, 'c'), { logs: [all, next.slice(0, 3)] }))
    // Archivers store overlapping copies, as these separate repositories do.
    const other = join(root, 'other')
    await create(
      other,
      writeMember(join(root, 'a'), { logs: [all.slice(0, 7), all.slice(7), next.slice(0, 1), next.slice(1)] }),
    )
    for (const file of objectFiles(other, /^manifests|\.zst$/)) renameSync(file, join(repo, file.slice(other.length)))
    const logged = async (until?: string): Promise<string[]> => {
      const { stdout } = await zkopsInProcess(['log', 'dump', await restoreByHand(repo, until), '--format', 'jsonl'])
      return stdout
        .trim()
        .split('\n')
        .map((line) => JSON.parse(line).zxid)
    }
    expect(await logged()).toEqual(namesOf(all, next))
    expect(await logged('0x200000004')).toEqual(namesOf(all, next.slice(0, 4)))
  },
)

test('missing objects are found by one listing, and the restore uses those that are left', async () => {
  const snapshots = [1, 2, 3, 4, 5, 6, 7, 8].map((count) => [zxid(1, count), all.slice(0, count)] as const)
  await create(repo, writeMember(member, { logs: [all], snapshots: [[0n, []], ...snapshots] }))
  for (const file of objectFiles(repo, /snapshot\.1/)) rmSync(file)
  const { json } = await backup('restore', repo, '--output', join(root, 'out'), '--execute')
  const damage = json.findings.filter(({ code }) => code === 'backup.damaged-object').map(({ message }) => message)
  expect(damage).toHaveLength(4)
  expect(damage).toContainEqual(expect.stringContaining('lacks 5 more objects'))
  expect(await restored(repo)).toEqual(namesOf(all))
  for (const file of objectFiles(repo, /\.zst$/)) rmSync(file)
  expect(await restored(repo)).toBe('input.damaged-object')
})
