import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { verifyLogs } from '../../../src/operations/log/verify.ts'
import { noProgress } from '../../../src/support/progress.ts'
import { creates, log } from '../../helpers/builders/log.ts'

test('does not report the logs of several members as read twice by one server', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'zkops-members-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const member = (name: string, ...firsts: readonly number[]) => {
    mkdirSync(join(folder, name))
    for (const [i, first] of firsts.entries()) {
      const count = (firsts[i + 1] ?? 30) - first
      writeFileSync(join(folder, name, `log.${first.toString(16)}`), log(creates(count, BigInt(first)), 32))
    }
    return join(folder, name)
  }
  const places = [member('1', 1, 12, 20), member('2', 1, 15), member('3', 8, 20)]
  const verify = (...of: readonly string[]) =>
    verifyLogs({ logPaths: of, juteMaxbuffer: 1_048_575, signal: new AbortController().signal, progress: noProgress })
  const { verdict, findings } = await verify(...places)
  expect({ verdict, findings }).toMatchObject({
    verdict: 'clean',
    findings: [{ code: 'log.overlap', severity: 'info', message: expect.stringContaining('in another directory') }],
  })

  // in one directory they are
  writeFileSync(join(places[0]!, 'log.5'), log(creates(3, 5n), 32))
  expect(await verify(places[0]!)).toMatchObject({ verdict: 'damaged', findings: [{ code: 'log.overlap' }] })
})
