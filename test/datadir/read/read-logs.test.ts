import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { openLogs } from '../../../src/datadir/read/read-logs.ts'
import { noProgress } from '../../../src/support/progress.ts'
import { create, log } from '../../helpers/builders/log.ts'
import { replaceExports } from '../../helpers/runner/replace-exports.ts'

// The real search is inconclusive on a machine that hides any process from the tests.
replaceExports(await import('../../../src/io/open-files.ts'), { isOpenElsewhere: () => false })

const folder = mkdtempSync(join(tmpdir(), 'zkops-read-logs-'))
afterAll(() => rmSync(folder, { recursive: true }))

test('a record is not torn if its writer completes it and closes the log during the read', async () => {
  const file = join(folder, 'log.1')
  const first = create(1n, '/a')
  const complete = log([first, create(2n, '/b')], 4096)
  writeFileSync(file, Buffer.from(complete).fill(0, log([first]).length + 20))
  const signal = new AbortController().signal
  const logs = await openLogs({ logPaths: [file], juteMaxbuffer: 1_048_575, signal, progress: noProgress })
  const reading = logs.read()
  expect((await reading.next()).value).toMatchObject({ kind: 'records', count: 1 })
  writeFileSync(file, complete, { flag: 'r+' })
  const rest = []
  for await (const item of reading) rest.push(item)
  expect(rest.at(-1)).toMatchObject({ kind: 'end', tail: 'padding', lastZxid: 2n, findings: [] })
})
