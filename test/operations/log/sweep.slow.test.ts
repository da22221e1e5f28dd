import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { LOG_FINDINGS } from '../../../src/formats/txnlog/findings.ts'
import { ZkopsError } from '../../../src/support/errors.ts'
import { usedBytes, writeOldFile } from '../../helpers/builders/log.ts'
import { dump, verify } from '../../helpers/commands/log-dump.ts'
import { FULL, fixtureLogs, seeded } from '../../helpers/fixtures/fixtures.ts'
import { covering } from '../../helpers/runner/sample.ts'

let folder: string
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'zkops-damage-'))
})
afterAll(() => rmSync(folder, { recursive: true }))

/** Writes the bytes under a log's name and reads them; anything but a result or a typed error fails. */
async function readDamaged(bytes: Uint8Array, name: string) {
  const file = join(folder, name)
  writeOldFile(file, bytes)
  try {
    const dumped = await dump([file])
    const verified = await verify([file])
    for (const { code, message, file: where } of [...dumped.findings, ...verified.findings]) {
      expect(LOG_FINDINGS[code], code).toBeDefined()
      expect(message).not.toBe('')
      expect(where).toBe(file)
    }
    return { dumped, verified }
  } catch (error) {
    expect(error).toBeInstanceOf(ZkopsError)
    return undefined
  }
}

/** All positions of a short range, a seeded sample of a long one. */
function positions(length: number, most: number, seed: number): readonly number[] {
  if (length <= most) return Array.from({ length }, (_, i) => i)
  const random = seeded(seed)
  return Array.from({ length: most }, () => Math.floor(random() * length))
}

const logs = covering(fixtureLogs(), ({ name, version }) => [version, name.split('/')[1]])

describe.each(logs.map((log) => [log.name, log] as const))('%s', (_name, log) => {
  const bytes = readFileSync(log.file)
  const end = usedBytes(bytes)
  const most = FULL ? 250 : 30

  test('every flipped byte ends in a finding or a typed error, never in more records', async () => {
    const whole = (await readDamaged(bytes, basename(log.file)))!.dumped.records.length
    for (const at of positions(end, most, 1)) {
      const damaged = Buffer.from(bytes)
      damaged[at] = damaged[at]! ^ (1 << (at % 8))
      const read = await readDamaged(damaged, basename(log.file))
      expect(read).toBeDefined()
      expect(read!.dumped.records.length).toBeLessThanOrEqual(whole)
      expect(read!.verified.files[0]!.records).toBe(read!.dumped.records.length)
      // version and dbid of the header are the only bytes that nobody checks; behind the records junk is reported
      if (at >= 16)
        expect(read!.dumped.findings.length + read!.verified.findings.length, `byte ${at}`).toBeGreaterThan(0)
    }
  })

  test('every truncation is clean, torn or damaged, and gives the records before it', async () => {
    let last = -1
    for (const length of [...positions(end, most, 2)].sort((a, b) => a - b)) {
      const read = await readDamaged(bytes.subarray(0, length), basename(log.file))
      expect(read).toBeDefined()
      const { records } = read!.dumped
      expect(records.length).toBeGreaterThanOrEqual(last)
      last = records.length
      const { verdict, files } = read!.verified
      const endOfLast = records.length === 0 ? 16 : Number(records.at(-1)!.offset) + Number(records.at(-1)!.bytes)
      const padding = bytes.subarray(endOfLast, length).every((byte) => byte === 0)
      const expected = length === 0 ? 'torn' : length < 16 ? 'damaged' : padding ? 'clean' : 'torn'
      expect(verdict, `${length} bytes`).toBe(expected)
      expect(read!.dumped.readable).toBe(verdict !== 'damaged')
      expect(files[0]!.bytes).toBe(length)
    }
  })
})
