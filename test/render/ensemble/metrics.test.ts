import { expect, test } from 'vitest'
import { createStyle } from '../../../src/render/common/style.ts'
import { fittedMetricsText } from '../../../src/render/ensemble/metrics.ts'

const display = { style: createStyle({ color: false, unicode: true }), width: 80 }
const others = Object.fromEntries(Array.from({ length: 30 }, (_, i) => [`zk_other_${i}`, i]))
const members = [1, 2, 3, 4, 5, 6, 7].map((id) => ({
  id,
  state: id === 7 ? 'leading' : 'following',
  metrics: { ...others, zk_open_file_descriptor_count: 60 + id },
}))

test('a terminal gets the main metrics, with the column of the leader, and a count of the rest', () => {
  const text = fittedMetricsText({ members }, display, false)
  expect(text).toMatch(/^METRIC .*server\.7\nzk_open_file_descriptor_count .*67\nwiden .*server\.6\n30 more metrics/)
  expect(text.split('\n').filter((line) => line.length > display.width)).toEqual([])
})

test('every metric that a pattern has selected is shown', () => {
  expect(fittedMetricsText({ members }, display, true).match(/^zk_/gm)).toHaveLength(31)
})
