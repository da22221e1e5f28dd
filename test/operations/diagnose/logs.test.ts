import { execFileSync } from 'node:child_process'
import { appendFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { logNameOf } from '../../../src/operations/diagnose/collect/log-patterns.ts'
import { NOT_SERVER_LOGS } from '../../../src/operations/diagnose/collect/log-sources.ts'
import { fileSources } from '../../../src/operations/diagnose/logs/files.ts'
import { lineParser } from '../../../src/operations/diagnose/logs/lines.ts'
import { isSecondary } from '../../../src/operations/diagnose/logs/member-log.ts'
import { firstCopies, mergeByTime } from '../../../src/operations/diagnose/logs/merge.ts'
import { withoutProbes } from '../../../src/operations/diagnose/logs/probes.ts'
import { DeniedSource, LineBuffer } from '../../../src/operations/diagnose/logs/source.ts'
import { createStyle } from '../../../src/render/common/style.ts'
import { serverLinesText } from '../../../src/render/ensemble/logs.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'

const record = (n, level = 'INFO', message = `line ${n}`) =>
  `2026-01-01 10:00:00,${String(n).padStart(3, '0')} [myid:1] - ${level}  [main:QuorumPeer@1] - ${message}\n`
const parser = (isCertain = true, name = 'log') =>
  lineParser({ name, isCertain }, { member: 1, zone: () => 3_600_000, secrets: ['hunter22'] })

async function all(stream) {
  const items = []
  for await (const item of stream) items.push(item)
  return items
}

test('a stack trace has the time and level of its record, in the zone of the server', () => {
  const lines = parser()(
    `banner\n${record(5, 'WARN')}java.io.IOException: x\n\tat a.B(B.java:1)\n${record(6)}Terminating due to java.lang.OutOfMemoryError\n`,
  )
  expect(lines.map(({ level, timeMs }) => `${level} ${timeMs - Date.parse('2026-01-01T09:00Z')}`)).toEqual([
    'info 5',
    'warning 5',
    'warning 5',
    'warning 5',
    'info 6',
    'error 6',
  ])
})

test('secrets are redacted, control characters stay text, and the log of another program is dropped', () => {
  const [line] = parser()(record(1, 'INFO', '\x1b]0;title\x07\tcaf\xc3\xa9 hunter22 keyStore.password=abc'))
  expect(serverLinesText([line], createStyle({ color: false, unicode: true }))).toContain(
    '\\x1b]0;title\\x07\tcafé [redacted] keyStore.password=[redacted]\n',
  )
  expect(parser(false)('2026-01-01 10:00:00,000 INFO payment accepted\n')).toEqual([])
})

test('a line in two logs is printed once, and a repeated line of one log twice', () => {
  const lines = [...parser(true, 'a')(record(1) + record(1)), ...parser(true, 'b')(record(1) + record(2))]
  expect(lines.filter(firstCopies()).map(({ source }) => source)).toEqual(['a', 'a', 'b'])
})

test('only the notices of status queries and of own sessions are probes', () => {
  const probes = [
    'Accepted socket connection from /10.0.0.9:5001',
    'Processing srvr command from /10.0.0.9:5001',
    'Closed socket connection for client /10.0.0.9:5001 (no session established for client)',
    'Committing global session 0x1a',
    'Submitting global closeSession request for session 0x1a',
  ].map((message, i) => record(i, 'INFO', message))
  const others = [
    record(5, 'INFO', 'Accepted socket connection from /10.0.0.9:5002'),
    record(6, 'INFO', 'Committing global session 0x1ab'),
    record(7, 'INFO', 'Expiring session 0x1a, timeout of 4000ms exceeded'),
    record(8, 'INFO', 'Processing srst command from /10.0.0.9:5003'),
    record(9, 'WARN', 'Processing srvr command from /10.0.0.9:5004'),
  ]
  const keptLines = withoutProbes(parser()([...probes, ...others].join('')), new Set(['0x1a']))
  expect(keptLines.map(({ text }) => `${text}\n`)).toEqual(others)
})

test('a notice that would wrap loses its thread and class, and a warning keeps them', () => {
  const style = createStyle({ color: false, unicode: true })
  const [notice, warning] = parser()(record(1) + record(2, 'WARN'))
  expect(serverLinesText([notice], style, 60)).toBe('server.1 2026-01-01 10:00:00,001 INFO line 1\n')
  expect(serverLinesText([notice], style)).toBe(`server.1 ${record(1)}`)
  expect(serverLinesText([warning], style, 60)).toBe(`server.1 ${record(2, 'WARN')}`)
})

test.each([
  ['a journal', undefined, true],
  ['an older file', { name: 'zk.out', modifiedMs: 0 }, true],
  ['a newer file', { name: 'zk.out', modifiedMs: 9e6 }, false],
  ['a rotation of that log', { name: 'zk.log', modifiedMs: 0 }, false],
])('beside a log that was read, whether %s may be denied without an error', (_, log, expected) => {
  const denial = new DeniedSource('permission denied', log)
  expect(isSecondary(denial, [{ name: 'zk.log', modifiedMs: 1e6 }])).toBe(expected)
  expect(isSecondary(denial, [])).toBe(false)
})

test('lines do not depend on how the bytes arrive, and an endless line is cut', async () => {
  const property = fc.property(fc.array(fc.stringMatching(/^[ab\n]*$/)), (pieces) => {
    const buffer = new LineBuffer()
    const parts = [...pieces.map((piece) => buffer.add(Buffer.from(piece))), buffer.finish()]
    expect(parts.filter((part) => /[^\n]$/.test(part))).toEqual([])
    expect(parts.join('')).toBe(pieces.join('').replace(/[^\n]$/, '$&\n'))
  })
  await fc.assert(property, { seed: 1 })
  const buffer = new LineBuffer()
  expect(buffer.add(Buffer.alloc(2 << 20, 'x')).slice(-14)).toBe('x [truncated]\n')
  expect(buffer.add(Buffer.from('rest\nnext\n'))).toBe('next\n')
})

test('a merge has every line, in the order of time', async () => {
  const ascending = (times) => times.toSorted((a, b) => a - b)
  async function* batches(times) {
    for (let at = 0; at <= times.length; at += 3)
      yield ascending(times)
        .slice(at, at + 3)
        .map((timeMs) => ({ timeMs }))
  }
  const property = fc.property(fc.array(fc.array(fc.nat(20))), async (logs) => {
    expect((await all(mergeByTime(logs.map(batches)))).flat().map(({ timeMs }) => timeMs)).toEqual(
      ascending(logs.flat()),
    )
  })
  await fc.assert(property, { seed: 1 })
})

test.each(['zk-1.log', 'zk-1.log.3', 'zk-1.log.2.gz', 'zk-1.log-20260101', 'zk-1-2026-01-02.0.log.zip'])(
  '%s belongs to zk-1.log',
  (name) => {
    expect(logNameOf(`/var/log.d/${name}`)).toBe('/var/log.d/zk-1.log')
  },
)

describe('real files', { tags: ['slow'] }, () => {
  const records = (from, to) => Array.from({ length: to - from }, (_, i) => record(from + i)).join('')

  function logIn(cwd) {
    const list = fileSources({
      excluded: NOT_SERVER_LOGS,
      executor: { id: 1, host: 'localhost', exec: null },
      patterns: [`${cwd}/z*`],
      certain: new Set(),
      follow: true,
      signal: new AbortController().signal,
      onProblem: (text) => expect.fail(text),
      onDenied: ({ message }) => expect.fail(message),
    })
    return {
      file: join(cwd, 'z k.log'),
      list,
      shell: (script) => execFileSync('sh', ['-c', `f='z k.log'; ${script}`], { cwd }),
    }
  }

  test.each([
    ['renaming', 'mv "$f" "$f.1"'],
    ['copying and truncating', 'cp "$f" "$f.1"; : >"$f"'],
    ['compressing', 'mv "$f" "$f.1"; gzip "$f.1"'],
    ['a compression that has not ended', 'mv "$f" "$f.1"; gzip -k "$f.1"'],
  ])('no line is lost or repeated by %s', async (_, rotate) => {
    const { file, list, shell } = logIn(scratchDirectory())
    const read = async (window?) => (await all((await list())[0].read(window))).join('')
    writeFileSync(file, record(0) + record(1).slice(0, 30))
    expect(await read({})).toBe(record(0))
    appendFileSync(file, records(1, 10).slice(30))
    shell(rotate)
    appendFileSync(file, records(10, 20))
    expect(await read()).toBe(records(1, 20))
    expect(await read()).toBe('')
  })

  test.each([65_536, 200_001])('a file of %i bytes is read up to its listed size, and then continued', async (size) => {
    const { file, list } = logIn(scratchDirectory())
    const content = `${records(0, 3000).slice(0, size - 1)}\n`
    writeFileSync(file, content)
    const [source] = await list()
    appendFileSync(file, record(1))
    expect((await all(source.read({}))).join('')).toBe(content)
    expect((await all((await list())[0].read())).join('')).toBe(record(1))
  })

  test('rotations are read in the order of their records, whenever they were written', async () => {
    const { file, list, shell } = logIn(scratchDirectory())
    for (const [i, suffix] of ['.2', '.1', ''].entries()) writeFileSync(file + suffix, record(i))
    shell('touch -d yesterday "$f.1"')
    expect((await all((await list())[0].read({}))).join('')).toBe(records(0, 3))
  })

  test('a rotation between the listing and the read is noticed', async () => {
    const { file, list, shell } = logIn(scratchDirectory())
    writeFileSync(file, records(0, 10))
    const [source] = await list()
    shell('mv "$f" "$f.1"')
    writeFileSync(file, records(10, 30))
    expect((await all(source.read({}))).join('')).toBe(records(0, 30))
    const end = (await all(source.read({ lines: 2 }))).join('')
    expect([end, source.hasEarlier()]).toEqual([records(23, 30), true])
  })
})
