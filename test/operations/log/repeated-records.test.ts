import { join } from 'node:path'
import { expect, test } from 'vitest'
import { create, creates, log, writeOldFile } from '../../helpers/builders/log.ts'
import { verify } from '../../helpers/commands/log-dump.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'

const TXNS = creates(8)
const run = (from: number, to: number) => TXNS.slice(from - 1, to)
const withDigest = (txn) => ({ ...txn, digest: { version: 2, value: 7n } })

test.each([
  ['the same records', [...run(1, 5), ...run(3, 8)], 'log.duplicate'],
  ['the same records, once with digests', [...run(1, 5), ...run(3, 8).map(withDigest)], 'log.duplicate'],
  ['another record', [...run(1, 5), ...run(3, 3), create(4n, '/other'), ...run(5, 8)], 'log.out-of-order'],
  ['a part of the records', [...run(1, 5), ...run(3, 3), ...run(6, 8)], 'log.out-of-order'],
  ['records that end early', [...run(1, 5), ...run(3, 4)], 'log.out-of-order'],
])('a step back with %s', async (_, txns, code) => {
  const file = join(scratchDirectory(), 'log.1')
  writeOldFile(file, log(txns))
  const { verdict, findings } = await verify([file])
  expect(findings.map((finding) => finding.code)).toEqual([code])
  expect(verdict).toBe(code === 'log.duplicate' ? 'clean' : 'damaged')
})
