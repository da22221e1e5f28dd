import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { zstdDecompressSync } from 'node:zlib'
import { afterAll, expect, onTestFinished, test } from 'vitest'
import { BLOCK_BYTES, Compressor } from '../../src/backup/compressor.ts'
import { withRepository } from '../../src/backup/repository.ts'
import { Upload } from '../../src/backup/upload.ts'
import { sha256 } from '../../src/support/sha256.ts'

const repo = mkdtempSync(join(tmpdir(), 'zkops-upload-'))
afterAll(() => rmSync(repo, { recursive: true }))

async function expectStored(bytes: Buffer, compressor: Compressor): Promise<void> {
  const object = await withRepository({ repo }, { create: true }, async (repository) => {
    const upload = new Upload({ repository, timeline: 1, compressor }, 'log', 1n)
    for (let at = 0; at < bytes.length; at += 700_001) await upload.write(bytes.subarray(at, at + 700_001))
    return upload.end()
  })
  const stored = readFileSync(join(repo, object.key))
  expect(object).toMatchObject({ size: stored.length, sha256: sha256(stored), rawBytes: bytes.length })
  expect(zstdDecompressSync(stored).equals(bytes)).toBe(true)
}

function sparseBytes(length: number): Buffer {
  const bytes = Buffer.alloc(length)
  for (let at = 0; at < length - 4; at += 97) bytes.writeUInt32BE(at, at)
  return bytes
}

test.each([false, true])('a large object is an ordinary zstd file (parallel: %s)', { tags: ['slow'] }, (parallel) =>
  expectStored(sparseBytes(20 * BLOCK_BYTES + 12_345), new Compressor({ parallel })),
)

test.each([8 << 10, 64 << 10, 4 << 20])(
  "an upload leaves Node's buffer pool of %i bytes intact",
  { tags: ['slow'] },
  async (poolSize) => {
    const original = Buffer.poolSize
    onTestFinished(() => {
      Buffer.poolSize = original
    })
    Buffer.poolSize = poolSize
    const neighbour = Buffer.from('in the pool')
    await expectStored(sparseBytes(2 * BLOCK_BYTES + 100), new Compressor())
    expect(neighbour.toString()).toBe('in the pool')
  },
)
