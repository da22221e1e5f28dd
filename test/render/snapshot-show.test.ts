import { join } from 'node:path'
import { expect, test } from 'vitest'
import { showSnapshot } from '../../src/operations/snapshot/show.ts'
import { createStyle } from '../../src/render/common/style.ts'
import { snapshotShowText } from '../../src/render/snapshot/show.ts'
import { noProgress } from '../../src/support/progress.ts'
import { FIXTURES } from '../helpers/fixtures/fixtures.ts'

test.each([
  [1500, '1970-01-01 00:00:01.500 UTC'],
  [2 ** 62, 'time unknown'],
])('the headline shows the time %d as "%s"', async (timeMs, text) => {
  const { signal } = new AbortController()
  const location = join(FIXTURES, 'examples')
  const tree = await showSnapshot({ location, juteMaxbuffer: 1_048_575, signal, progress: noProgress })
  const output = snapshotShowText({ ...tree, timeMs }, createStyle({ color: false, unicode: false }))
  expect(output.split('\n')[0]).toBe(`tree at 0x1ba  ${text}`)
})
