import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { zkops } from '../helpers/cli/run.ts'
import { scratchDirectory } from '../helpers/fixtures/volumes.ts'

test('the JSON of a change says whether anything was changed, or would be', async () => {
  const file = join(scratchDirectory(), 'zoo.cfg')
  writeFileSync(file, 'tickTime = 2000\ndataDir=/data\nclientPort=2181\n')
  const changed = async (...flags) =>
    JSON.parse((await zkops(['config', 'fmt', file, '--json', ...flags])).stdout).changed
  expect(await changed('--dry-run')).toBe(true)
  expect(await changed()).toBe(false)
  expect(await changed('--execute')).toBe(true)
  expect(await changed('--execute')).toBe(false)
})
