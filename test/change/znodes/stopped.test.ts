import { expect, test } from 'vitest'
import { stoppedBy } from '../../../src/change/znodes/apply.ts'
import { ZkopsError } from '../../../src/support/errors.ts'

test.each([
  ['ENOSPC', 'Free disk space.'],
  ['EDQUOT', 'Free disk space.'],
  ['EROFS', 'Make the directory writable.'],
])('the advice for an undo file that fails with %s names the cause', (code, advice) => {
  const cause = Object.assign(new Error(code), { code })
  const error = new ZkopsError('stopped.journal', 'cannot write the undo file', { cause })
  expect(stoppedBy({ error }).hint).toBe(`${advice} To resume, run the same command again.`)
})
