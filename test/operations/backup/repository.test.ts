/* Repositories of real servers' files: round trips, sources, damage, encryption and a restore without zkops. */

import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { generateIdentity, identityToRecipient } from 'age-encryption'
import { beforeEach, describe, expect, test } from 'vitest'
import { Catalog } from '../../../src/backup/catalog.ts'
import { fetchPointInTime } from '../../../src/backup/fetch.ts'
import { fetchRange } from '../../../src/backup/fetch-range.ts'
import { LogPacker } from '../../../src/backup/log-packer.ts'
import { isPacked } from '../../../src/backup/packed-logs.ts'
import { withRepository } from '../../../src/backup/repository.ts'
import { backupStatus } from '../../../src/backup/status.ts'
import { isAtLeast } from '../../../src/sandbox/releases.ts'
import { expectValid } from '../../helpers/assertions/schema.ts'
import { snappy } from '../../helpers/builders/snapshot.ts'
import { zkopsInProcess } from '../../helpers/cli/in-process.ts'
import {
  backup,
  create,
  flipByte,
  hex,
  namesOf,
  objectFiles,
  READ_OPTIONS,
  ranges,
  restored,
  snapshotOf,
  writeMember,
  writes,
  zxid,
} from '../../helpers/commands/backup.ts'
import { openOfflineTree, openTree } from '../../helpers/commands/open-input.ts'
import { FIXTURES, FULL } from '../../helpers/fixtures/fixtures.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'

let root: string
let repo: string
beforeEach(() => {
  root = scratchDirectory()
  repo = join(root, 'repo')
})

const RELEASES = FULL ? ['3.4.14', '3.5.10', '3.6.4', '3.7.2', '3.8.6', '3.9.5', '3.10.0'] : ['3.4.14', '3.9.5']
const SERVER = join(FIXTURES, '3.9.5/ensemble/server.1')
const all = writes(1, 1, 30)
const SNAPSHOTS = [
  [0n, []],
  [zxid(1, 10), all.slice(0, 10)],
  [zxid(1, 20), all.slice(0, 20)],
] as const
const threeLogs = (name = 'a'): string =>
  writeMember(join(root, name), { logs: [all.slice(0, 10), all.slice(10, 20), all.slice(20)], snapshots: SNAPSHOTS })

describe.each(RELEASES)('files of ZooKeeper %s', (release) => {
  test.each([[['standalone']], [['ensemble/server.2', 'ensemble/server.3', 'ensemble/server.1']]])(
    '%s',
    { tags: ['slow'] },
    async (members) => {
      for (const name of members) await create(repo, join(FIXTURES, release, name))
      const last = join(FIXTURES, release, members.at(-1)!)
      expect((await create(repo, last)).json).toMatchObject({ added: { bytes: 0 }, gaps: [] })
      const verified = await backup('verify', repo)
      expect(verified).toMatchObject({ exitCode: 0, json: { verdict: 'valid' } })
      expect(verified.json.verified[1].ok).toBe(!isAtLeast(release, '3.6') ? null : true)
      const head = BigInt(verified.json.timelines[0].ranges[0].toZxid)
      for (const point of [head, head - 3n, head - 20n]) {
        const output = join(root, hex(point))
        expect((await backup('restore', repo, '--at', hex(point), '--output', output, '--execute')).exitCode).toBe(0)
        const [ours, theirs] = [
          await openTree({ ...READ_OPTIONS, location: output }),
          await openTree({ ...READ_OPTIONS, location: last, at: { zxid: point } }),
        ]
        expect([ours.zxid, ours.tree.digest(), ours.tree.sessions()]).toEqual([
          point,
          theirs.tree.digest(),
          theirs.tree.sessions(),
        ])
      }
    },
  )
})

test('results match their schemas, and files are private', { tags: ['slow'] }, async () => {
  const output = join(root, 'out')
  const commands = [
    ['create', SERVER],
    ['ls'],
    ['verify'],
    ['expire', '--keep-for', '1s', '--execute'],
    ['restore', '--output', output, '--execute', '--server', '1=a'],
  ]
  for (const [name, ...args] of commands) await expectValid(`backup-${name}`, (await backup(name!, repo, ...args)).json)
  for (const directory of [repo, output]) {
    for (const name of ['', ...readdirSync(directory, { recursive: true, encoding: 'utf8' })]) {
      const stat = statSync(join(directory, name))
      expect(stat.mode & 0o777, name).toBe(stat.isDirectory() ? 0o700 : 0o600)
    }
  }
})

test('the stored membership of a restore names no original member', { tags: ['slow'] }, async () => {
  await create(repo, SERVER)
  const configOf = async (location: string) =>
    Buffer.from(
      (await (await openOfflineTree({ ...READ_OPTIONS, location })).data('/zookeeper/config')) as Uint8Array,
    ).toString()
  expect(await configOf(SERVER)).toContain('127.0.0.1')
  await backup('restore', repo, '--output', join(root, 'one'), '--execute')
  await backup('restore', repo, '--output', join(root, 'two'), '--execute', '--server', '7=a', '8=b')
  expect(await configOf(join(root, 'one'))).toBe('')
  expect(await configOf(join(root, 'two/8'))).toBe(
    'server.7=a:2888:3888:participant;2181\nserver.8=b:2888:3888:participant;2181\nversion=0',
  )
})

test('a restore for a standalone server says to remove the old logs', { tags: ['slow'] }, async () => {
  await create(repo, join(FIXTURES, 'examples'))
  const { stdout } = await zkopsInProcess([
    'backup',
    'restore',
    '--repo',
    repo,
    '--output',
    join(root, 'x'),
    '--execute',
  ])
  expect(stdout.replace(/\s+/g, ' ')).toContain('move version-2 out of its dataDir and out of a separate dataLogDir')
})

test('a backup says that it has not read the older objects', { tags: ['slow'] }, async () => {
  const backUp = async (count: number) =>
    (await create(repo, writeMember(join(root, 'member'), { logs: [writes(0, 1, count)] }))).json
  expect((await backUp(3)).verified[0].detail).not.toContain('not checked')
  expect((await backUp(5)).verified[0].detail).toContain('older objects were not checked')
})

test('a point is selected by a deletion', { tags: ['slow'] }, async () => {
  await create(repo, join(FIXTURES, 'examples'))
  const at = 'before delete /app/queue/item-0000000001'
  const built = await zkopsInProcess([
    'snapshot',
    'build',
    join(FIXTURES, 'examples'),
    '--at',
    at,
    '--output',
    join(root, 'x'),
    '--dry-run',
    '--json',
  ])
  const { json } = await backup('restore', repo, '--at', at, '--output', join(root, 'y'), '--dry-run')
  expect(json.plan.base.zxid).toBe(JSON.parse(built.stdout).plan.base.zxid)
  expect(await restored(repo, 'before delete /never')).toBe('refused.not-deleted')
})

describe('sources', () => {
  test('compressed snapshots and logs', { tags: ['slow'] }, async () => {
    const folder = join(threeLogs(), 'version-2')
    for (const [name, suffix, pack] of [
      ['snapshot.10000000a', '.gz', gzipSync],
      ['snapshot.100000014', '.snappy', snappy],
      ['log.100000015', '.gz', gzipSync],
    ] as const) {
      writeFileSync(join(folder, name + suffix), pack(readFileSync(join(folder, name))))
      rmSync(join(folder, name))
    }
    expect((await create(repo, folder)).json.added).toMatchObject({ snapshots: 3, txns: 30 })
    expect(await restored(repo)).toEqual(namesOf(all))
  })

  test('a directory without its logs is not reported as a complete backup', { tags: ['slow'] }, async () => {
    cpSync(join(SERVER, 'data'), join(root, 'deep/data'), { recursive: true })
    expect((await backup('create', repo, join(root, 'deep/data'))).exitCode).toBe(1)
    expect(await backupStatus({ repo })).toBeUndefined()
    await create(repo, join(root, 'deep/data'), '--log-dir', join(SERVER, 'datalog'))
  })

  test('the exec of the inventory, with a banner and an unreachable first member', { tags: ['slow'] }, async () => {
    const exec = join(root, 'ssh')
    writeFileSync(exec, '#!/bin/sh\n[ "$1" = zk1 ] && exit 255\necho Welcome\nsh -c "$2"\necho Bye\n', { mode: 0o755 })
    const places =
      `dataDir: ${FIXTURES}/3.9.5/ensemble/server.{id}/data, dataLogDir: ${FIXTURES}/3.9.5/ensemble/server.{id}/datalog`.replace(
        /: (\S+?)(,|$)/g,
        ': "$1"$2',
      )
    const servers = '[{id: 1, host: zk1}, {id: 3, host: zk3}]'
    writeFileSync(
      join(root, 'zkops.yaml'),
      `ensembles:\n  prod: {exec: "${exec} {host}", ${places}, servers: ${servers}, backup: {repo: repo}}\n`,
    )
    const args = ['backup', 'create', '--inventory', join(root, 'zkops.yaml'), '--json']
    const { exitCode, stdout, stderr } = await zkopsInProcess(args)
    expect(exitCode, stderr).toBe(0)
    expect(JSON.parse(stdout)).toMatchObject({
      repository: repo,
      source: expect.stringMatching(/^zk3:/),
      verified: [{ ok: true }, { ok: true }],
    })
    expect((await create(repo, join(FIXTURES, '3.9.5/ensemble/server.3'))).json.added.bytes).toBe(0)
    expect((await zkopsInProcess([...args, '--member', '1'])).exitCode).toBe(6)
  })

  test('invalid arguments create no repository', async () => {
    mkdirSync(join(root, 'empty'))
    expect((await backup('create', repo, join(root, 'empty'))).exitCode).toBe(3)
    expect((await backup('create', repo, SERVER, '--recipient', 'AGE-SECRET-KEY-1X')).stderr).not.toContain('1X')
    expect(await backup('ls', repo)).toMatchObject({ exitCode: 3, code: 'input.no-repository' })
    expect(existsSync(repo)).toBe(false)
    expect((await backup('create', threeLogs(), SERVER)).code).toBe('refused.not-empty')
  })
})

describe('damage', () => {
  test('verify finds a changed byte in every file, and the loss of every data object', { tags: ['slow'] }, async () => {
    await create(repo, threeLogs())
    for (const file of objectFiles(repo)) {
      const bytes = readFileSync(file)
      flipByte(file, 0.7)
      expect(await backup('verify', repo), file).toMatchObject({
        exitCode: 1,
        json: { damaged: [file.slice(repo.length + 1)] },
      })
      rmSync(file)
      if (file.endsWith('.zst')) expect((await backup('verify', repo)).exitCode, file).toBe(1)
      writeFileSync(file, bytes)
    }
    expect((await backup('verify', repo)).exitCode).toBe(0)
  })

  test('an older snapshot replaces a damaged one, and a damaged log ends the range', { tags: ['slow'] }, async () => {
    await create(repo, threeLogs())
    flipByte(objectFiles(repo, /snapshot\.100000014/)[0]!)
    expect(await restored(repo)).toEqual(namesOf(all))
    flipByte(objectFiles(repo, /log\.100000015/)[0]!)
    const failed = await backup('restore', repo, '--output', join(root, 'out'), '--execute')
    expect(failed).toMatchObject({
      exitCode: 3,
      code: 'input.damaged-object',
      stderr: expect.stringContaining('0x0 to 0x100000014'),
    })
    expect(existsSync(join(root, 'out'))).toBe(false)
    expect(await restored(repo, zxid(1, 20))).toEqual(namesOf(all.slice(0, 20)))
  })

  test('create replaces deleted objects', { tags: ['slow'] }, async () => {
    await create(repo, threeLogs())
    for (const file of objectFiles(repo, /\.10000000[ab]\.|timeline\.json/)) rmSync(file)
    expect((await create(repo, threeLogs())).json.added).toMatchObject({ snapshots: 1, txns: 10 })
    expect((await backup('verify', repo)).exitCode).toBe(0)
  })

  test('a damaged newest manifest does not make an older point the latest', { tags: ['slow'] }, async () => {
    await create(repo, writeMember(join(root, 'a'), { logs: [all.slice(0, 10)] }))
    await create(repo, threeLogs())
    flipByte(objectFiles(repo, /^manifests/).at(-1)!)
    expect(await restored(repo)).toBe('input.damaged-object')
    expect(await restored(repo, zxid(1, 10))).toEqual(namesOf(all.slice(0, 10)))
    expect((await backup('expire', repo, '--keep-for', '1s', '--execute')).exitCode).toBe(5)
  })

  test('a snapshot that does not match the logs fails the digest check', async () => {
    cpSync(join(FIXTURES, 'examples'), join(root, 'a'), { recursive: true })
    writeFileSync(join(root, 'a/snapshot.184'), snapshotOf(writes(0, 400, 400).slice(1)))
    expect(await backup('create', repo, join(root, 'a'))).toMatchObject({
      exitCode: 1,
      codes: expect.arrayContaining(['backup.digest']),
    })
    expect((await backup('verify', repo)).exitCode).toBe(1)
    expect(await restored(repo)).toBe('refused.digest')
  })
})

test('an encrypted repository needs the identity only for its data', { tags: ['slow'] }, async () => {
  const [identity, other] = [await generateIdentity(), await generateIdentity()]
  writeFileSync(join(root, 'key'), `# a comment\n${identity}\n`)
  writeFileSync(join(root, 'other'), other)
  await create(
    repo,
    writeMember(join(root, 'a'), { logs: [all.slice(0, 10)] }),
    '--recipient',
    await identityToRecipient(identity),
  )
  await create(repo, threeLogs())
  for (const file of objectFiles(repo, /\.zst/)) expect(readFileSync(file, 'latin1')).toMatch(/^age-encryption.org\/v1/)
  expect((await backup('create', repo, threeLogs(), '--recipient', await identityToRecipient(other))).code).toBe(
    'refused.encryption',
  )
  expect(await ranges(repo)).toEqual(['1: 0x0-0x10000001e'])
  expect(await backupStatus({ repo })).toMatchObject({ zxid: zxid(1, 30) })
  expect((await backup('verify', repo)).json.verified).toMatchObject([{ ok: true }, { ok: null }])
  expect(await restored(repo)).toBe('input.identity')
  expect(await restored(repo, 'latest', '--identity', join(root, 'other'))).toBe('input.identity')
  flipByte(objectFiles(repo, /snapshot\.100000014/)[0]!)
  expect(await restored(repo, zxid(1, 25), '--identity', join(root, 'key'))).toEqual(namesOf(all.slice(0, 25)))
})

test('only the needed objects are fetched', async () => {
  await create(repo, threeLogs())
  await withRepository({ repo }, {}, async (repository) => {
    const catalog = await new Catalog(repository).refresh()
    const moment = await fetchPointInTime(catalog, { ...READ_OPTIONS, at: { zxid: zxid(1, 15) } })
    const range = await fetchRange(catalog, { ...READ_OPTIONS, fromZxid: zxid(1, 22), toZxid: zxid(1, 23) })
    expect(readdirSync(join(moment.directory, 'version-2'))).toEqual(['log.10000000b', 'snapshot.10000000a'])
    const { stdout } = await zkopsInProcess(['log', 'dump', range.directory, '--format', 'jsonl'])
    expect(
      stdout
        .trim()
        .split('\n')
        .map((line) => JSON.parse(line).zxid),
    ).toEqual(namesOf(all.slice(21, 23)))
    expect([moment.objects.length, range.objects.length]).toEqual([2, 1])
    await Promise.all([moment.remove(), range.remove()])
  })
})

test('the logs that a backup writes have the layout that the catalog packs', async () => {
  await create(repo, threeLogs())
  const files = readdirSync(join(repo, 'manifests')).map((name) => join(repo, 'manifests', name))
  const logs = files.flatMap((file) => new LogPacker().decode(readFileSync(file), file).logs)
  expect(new Set(logs.map(isPacked))).toEqual(new Set([true]))
})
