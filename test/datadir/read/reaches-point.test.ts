import { expect, test } from 'vitest'
import { reachesPoint } from '../../../src/datadir/read/reaches-point.ts'

test.each([
  ['the last zxid', { zxid: 5n }, {}, 'yes'],
  ['the zxid of a snapshot without logs', { zxid: 5n }, { lacksLogs: true }, 'yes'],
  ['a later zxid', { zxid: 6n }, {}, 'no'],
  ['the time of the last transaction', { timeMs: 1000 }, {}, 'yes'],
  ['a later time', { timeMs: 1001 }, {}, 'unknown'],
  ['a time between two transactions', { timeMs: 1001 }, { continues: true }, 'yes'],
  ['a time, if the files have none', { timeMs: 1 }, { timeMs: null }, 'unknown'],
  ['the end', {}, {}, 'yes'],
  ['the end without logs', {}, { lacksLogs: true }, 'unknown'],
  ['the end before an unusable snapshot', {}, { laterZxid: 9n }, 'no'],
])('%s', (_, point, end, answer) => {
  expect(reachesPoint(point, { zxid: 5n, timeMs: 1000, ...end }).answer).toBe(answer)
})
