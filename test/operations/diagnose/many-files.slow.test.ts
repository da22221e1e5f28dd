import { mkdirSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { findInputs } from '../../../src/operations/diagnose/inputs/inputs.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'

test('the log in a support bundle is found among more files than the limit', () => {
  const root = scratchDirectory()
  const log = join(root, 'srv/console')
  const others = Array.from({ length: 5100 }, (_, i) => join(root, `commands/output-${i}`))
  for (const name of ['commands', 'srv']) mkdirSync(join(root, name))
  for (const file of others) writeFileSync(file, 'total 0\n')
  writeFileSync(log, '2026-01-02 03:04:05,678 [myid:1] - INFO  [main:QuorumPeer@1] - LOOKING\n')
  expect(findInputs([root])).toMatchObject({ logs: [log], findings: [{ severity: 'info' }] })

  for (const file of others) renameSync(file, `${file}.log`)
  const { logs, findings } = findInputs([root])
  expect([logs.length, logs.includes(log)]).toEqual([5000, true])
  expect(findings).toMatchObject([{ severity: 'warning', message: expect.stringContaining('101 possible logs') }])
})
