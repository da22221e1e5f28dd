import { appendFileSync, readdirSync, readFileSync, readlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { aclSummary, OPEN, sameAcl } from '../../../src/change/znodes/acl.ts'
import { createEditList } from '../../../src/change/znodes/edit-list.ts'
import { encodeAcl } from '../../../src/change/znodes/json.ts'
import { comparePaths } from '../../../src/change/znodes/model.ts'
import { parseAcl } from '../../../src/change/znodes/parse-acl.ts'
import { readUndoFile } from '../../../src/change/znodes/read-undo-file.ts'
import { createSpool } from '../../../src/change/znodes/spool.ts'
import { openUndoFile, type UndoEntry, undoLines } from '../../../src/change/znodes/undo-file.ts'
import { attempt } from '../../../src/support/errors.ts'
import { openExport } from '../../../src/znodes/stream/export-read.ts'
import { exportChunks } from '../../../src/znodes/stream/export-write.ts'
import type { ZnodeRecord } from '../../../src/znodes/stream/record.ts'
import { expectValid } from '../../helpers/assertions/schema.ts'
import { collect } from '../../helpers/assertions/tree-source-suite.ts'
import { zkops } from '../../helpers/cli/run.ts'
import { FIXTURES, seeded } from '../../helpers/fixtures/fixtures.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'

const HASH = 'VZcZQrWkYkNlTGkq0LMY6HqnqeE='

describe('ACL entries', () => {
  test.each([
    ['world:anyone:r', 'world:anyone:r'],
    ['world:anyone:RWCDA, auth::a', 'world:anyone:cdrwa,auth::a'],
    ['auth:cdrwa', 'auth::cdrwa'],
    [`digest:app:${HASH}:cdrwa\nip:10.0.0.0/8:r\n`, 'digest:app:(hash):cdrwa,ip:10.0.0.0/8:r'],
    ['x509:CN=app,OU=ops:rw,ip:::1:r', 'x509:CN=app,OU=ops:rw,ip:::1:r'],
    ['sasl:kafka/k1@EXAMPLE.COM:', 'sasl:kafka/k1@EXAMPLE.COM:'],
  ])('accepts %j', (text, summary) => expect(aclSummary(parseAcl(text))).toBe(summary))

  test.each([
    '',
    'world:anyone',
    'world:all:r',
    'world:anyone:rx',
    'sasl::r',
    'digest:app:x:r',
    'digest:app:hunter2:r',
  ])('rejects %j without repeating a password', (text) =>
    expect(() => parseAcl(text)).toThrow(/^invalid ACL entry 1(?!.*hunter2)/),
  )

  test('a masked hash equals only a hash of the same user', () => {
    const masked = [{ perms: 1, scheme: 'digest', id: 'app:x' }]
    expect(sameAcl(masked, parseAcl(`digest:app:${HASH}:r`))).toBe(true)
    expect(sameAcl(masked, parseAcl(`digest:other:${HASH}:r`))).toBe(false)
  })
})

describe('export files', () => {
  const signal = new AbortController().signal
  const header = { path: '/r', chroot: null, source: 'test', zxid: null, exportedAt: '2026-01-01T00:00:00.000Z' }

  function randomTree(seed: number, size: number): ZnodeRecord[] {
    const random = seeded(seed)
    const pick = <T>(items: readonly T[]): T => items[Math.floor(random() * items.length)]!
    const paths = new Set(['/r'])
    while (paths.size < size)
      paths.add(`${pick([...paths])}/${pick(['a', 'a b', 'a-', 'é', '"\\', '日'])}${pick(['', '0'])}`)
    const bytes = () => Buffer.from(Array.from({ length: random() * 9 }, () => random() * 256))
    return [...paths].sort(comparePaths).map((path) => ({
      path,
      type: pick(['persistent', 'container'] as const),
      data: pick([null, Buffer.alloc(0), Buffer.from('\ufeffa\r\n\u2028😀'), bytes()]),
      acl: pick([OPEN, [{ perms: Math.floor(random() * 64), scheme: 'digest', id: `é:${HASH}` }]]),
    }))
  }

  async function written(records: readonly ZnodeRecord[]): Promise<Buffer> {
    async function* stream() {
      yield* records
    }
    return Buffer.concat(await collect(exportChunks(header, stream())))
  }

  async function read(content: Buffer | string, edited = false, file = join(scratchDirectory(), 'e.jsonl')) {
    writeFileSync(file, content)
    return collect((await openExport(file, { edited, signal })).records)
  }

  test('a file whose records were not read can be closed', async () => {
    const file = join(scratchDirectory(), 'e.jsonl')
    writeFileSync(file, await written(randomTree(1, 5)))
    const openFiles = () => readdirSync('/proc/self/fd').map((fd) => attempt(() => readlinkSync(`/proc/self/fd/${fd}`)))
    const opened = await openExport(file, { edited: false, signal })
    expect(openFiles()).toContain(file)
    opened.close()
    await expect.poll(openFiles).not.toContain(file)
  })

  test.each([1, 2, 3])(
    'random tree %i is read back exactly, also with a byte order mark and CRLF',
    { tags: ['slow'] },
    async (seed) => {
      const records = randomTree(seed, 1500)
      const content = await written(records)
      expect(await read(content)).toEqual(records)
      expect(await read(`\ufeff${content.toString().replaceAll('\n', '\r\n')}\r\n`)).toEqual(records)
    },
  )

  test('every truncation and every changed byte is rejected', { tags: ['slow'] }, async () => {
    const content = await written(randomTree(4, 2))
    const file = join(scratchDirectory(), 'e.jsonl')
    for (let at = 0; at < content.length - 1; at++) {
      const changed = Buffer.from(content)
      changed[at]! ^= 1
      for (const damaged of [content.subarray(0, at), changed]) {
        await expect(read(damaged, false, file), `byte ${at}`).rejects.toMatchObject({ code: 'input.export' })
      }
    }
  })

  const znode = (path: string, more = {}): ZnodeRecord => ({ path, type: 'persistent', data: null, acl: OPEN, ...more })
  test.each([
    ['occurs twice', [znode('/r'), znode('/r')]],
    ['is outside', [znode('/r'), znode('/rx')]],
    ['the parent of /r/a/b is missing', [znode('/r'), znode('/r/a/b')]],
    ['must come before', [znode('/r'), znode('/r/b'), znode('/r/a')]],
    ['is ephemeral', [znode('/r', { type: 'ephemeral' }), znode('/r/a')]],
    ['invalid znode path', [znode('/r'), znode('/r/..')]],
    ['"acl" must be', [znode('/r', { acl: [] })]],
    ['invalid "ttlMs"', [znode('/r', { type: 'ttl' })]],
  ])('an edited file is still validated: %s', async (message, records) => {
    await expect(read(await written(records), true)).rejects.toThrow(message)
  })

  test('a redacted znode has no value, even if one is added', async () => {
    const text = (await written([znode('/r', { data: undefined, redactedBytes: 9 })])).toString()
    const [record] = await read(text.replace('"redacted"', '"data":null,"redacted"'), true)
    expect(record).toMatchObject({ data: undefined, redactedBytes: 9 })
  })

  test('an export of a data directory equals that point in time, and differs from a later one', {
    tags: ['slow'],
  }, async () => {
    const cwd = scratchDirectory()
    const from = join(FIXTURES, 'examples')
    const at = 'before delete /app/queue/item-0000000001'
    const run = async (...args: string[]) => {
      const { exitCode, stdout } = await zkops(['znode', ...args, '--json'], { cwd })
      return { exitCode, result: JSON.parse(stdout) }
    }
    await expectValid(
      'znode-export',
      (await run('export', '/app/queue', '--from', from, '--at', at, '-o', 'e.jsonl')).result,
    )
    expect(await run('export', '/app', '--from', from, '-o', 'e.jsonl')).toMatchObject({ exitCode: 5 })
    expect(await run('diff', 'e.jsonl', from, '--at', at)).toMatchObject({ exitCode: 0 })
    const { exitCode, result } = await run('diff', 'e.jsonl', from)
    await expectValid('znode-diff', result)
    expect(exitCode).toBe(1)
    expect(result.differences).toContainEqual({ change: 'removed', path: '/app/queue/item-0000000001', fields: [] })
  })
})

test('spooled creates are read back exactly, whichever fields they share', { tags: ['slow'] }, () => {
  const random = seeded(7)
  const pick = (items) => items[random() < 0.9 ? 0 : Math.floor(random() * items.length)]
  const acls = ['world:anyone:cdrwa', 'world:anyone:r', 'sasl:anyone:r', 'sasl:app:r', 'world:anyone:cdrwa,sasl:app:r']
  const creates = Array.from({ length: 20_000 }, (_, i) => ({
    op: 'create',
    path: `/r/${i}`,
    data: pick([btoa(`value ${i}`), '', null]),
    acl: parseAcl(pick(acls)),
    provisional: pick([false, true]),
    ...pick([{ type: 'persistent' }, { type: 'container' }, { type: 'ttl', ttlMs: 1 }, { type: 'ttl', ttlMs: 2 }]),
  }))
  const edits = createEditList()
  for (const edit of creates) edits.add('create', edit)
  expect([...edits.read('create')]).toEqual(creates)
  edits.close()
})

describe('undo files', () => {
  const entry = (path: string): UndoEntry => ({
    op: 'delete',
    path,
    before: { czxid: '0x1', data: null, acl: encodeAcl(OPEN) },
  })
  const paths = async (file: string, leastBytes = 0) =>
    (await collect(readUndoFile(file, leastBytes))).flatMap(({ entries }) => entries.map((one) => one.entry.path))

  test('a torn line is dropped, an unanswered batch is kept, and skipped writes are left out', async () => {
    const file = join(scratchDirectory(), 'c.undo')
    const first = await openUndoFile(file)
    await first.begin(undoLines([entry('/unanswered')]))
    await first.close()
    appendFileSync(file, '{"op":"delete","path":"/torn')
    expect(await paths(file)).toEqual(['/unanswered'])
    const second = await openUndoFile(file)
    await second.begin(undoLines([entry('/skipped'), entry('/applied')]))
    await second.end(null, [0])
    await second.close()
    expect(await paths(file, second.bytes)).toEqual(['/unanswered', '/applied'])
    await expect(paths(file, second.bytes + 1)).rejects.toThrow('is truncated')
    writeFileSync(file, readFileSync(file, 'utf8').replace('"data":null', '"data":1'))
    await expect(paths(file)).rejects.toThrow('is damaged in line 2')
  })
})

test('a spool returns items of any size after it has spilled', () => {
  const random = seeded(5)
  const items = Array.from({ length: 40 }, (_, index) => Buffer.alloc(Math.ceil(random() ** 4 * 600_000), index))
  const spool = createSpool()
  const offsets = items.map((item) => spool.append(item))
  expect(items.every((item, index) => spool.read(offsets[index]!, item.length).equals(item))).toBe(true)
  expect(Buffer.concat([...spool.blocks()]).equals(Buffer.concat(items))).toBe(true)
  spool.close()
})
