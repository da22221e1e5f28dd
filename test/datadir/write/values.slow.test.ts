import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { afterAll, expect, test } from 'vitest'
import { startValueThread, ValueBatch } from '../../../src/datadir/write/values.ts'
import { seeded } from '../../helpers/fixtures/fixtures.ts'

const folder = mkdtempSync(join(tmpdir(), 'zkops-values-'))
const thread = startValueThread()
afterAll(async () => {
  await thread.close()
  rmSync(folder, { recursive: true })
})

const random = seeded(1)
const CONTENTS = [0, 1, 2].map(() => Buffer.alloc(300_000).map(() => random() * 256))
const FILES = ['log.1', 'snapshot.1.gz', 'log.2'].map((name) => join(folder, name))
for (const [i, file] of FILES.entries()) writeFileSync(file, i === 1 ? gzipSync(CONTENTS[i]!) : CONTENTS[i]!)
const IS_PLAIN = new Map(FILES.map((_, i) => [i, i !== 1]))
const { signal } = new AbortController()

test('a thread reads the values of several files to their offsets in the buffer', async () => {
  expect(await thread.started).toBe(true)
  const batch = new ValueBatch(1 << 20)
  for (const step of [700, 9000, 70_000]) {
    const places = CONTENTS.flatMap((_, source) =>
      Array.from({ length: 280_000 / step }, (_, i) => ({
        source,
        offset: i * step,
        length: Math.ceil(random() * step),
      })),
    ).sort((a, b) => a.length - b.length)
    let at = 0
    for (const place of places) batch.request(place, (at += place.length) - place.length)
    const filled = batch.fill(FILES, IS_PLAIN, signal, thread)
    expect(thread.load).toBe(1)
    await filled
    const expected = places.map(({ source, offset, length }) => CONTENTS[source]!.subarray(offset, offset + length))
    expect(Buffer.concat(expected).equals(batch.memory.subarray(0, at))).toBe(true)
  }
})

test.each([
  ['stopped.input-changed', FILES[0]!],
  ['input.missing', join(folder, 'purged')],
])('a failure in the thread is reported as %s', async (code, file) => {
  await thread.started
  const batch = new ValueBatch(1000)
  batch.request({ source: 0, offset: 299_990, length: 11 }, 0)
  await expect(batch.fill([file], new Map([[0, true]]), signal, thread)).rejects.toMatchObject({ code, file })
})
