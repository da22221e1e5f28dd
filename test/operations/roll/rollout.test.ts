import { expect, test } from 'vitest'
import { inRestartOrder } from '../../../src/change/restart/order.ts'
import { refusalOf } from '../../../src/change/restart/refusals.ts'
import { rolloutObserver } from '../../../src/change/restart/rollout.ts'
import { rolloutRefusal } from '../../../src/change/restart/rollout-quorum.ts'
import { judgeRollout } from '../../../src/ensemble/preflight/rollout.ts'
import { membershipOf } from '../../../src/net/observe/membership.ts'
import { rollView } from '../../helpers/builders/roll-view.ts'

const list = (size) =>
  membershipOf(
    Array.from({ length: size }, (_, i) => `server.${i + 1}=zk${i + 1}:2888:3888`),
    'file',
  )

/** The refusal for deploying a list of `size` servers. Those in `skipped` are not restarted. */
function refusal(states, size, skipped = []) {
  const first = rollView({ states })
  const members = first.members.map(({ id, answer }) => ({
    id,
    running: answer?.membership ?? null,
    deployed: id <= size ? list(size) : undefined,
  }))
  const { rollout } = judgeRollout(members, first.membership, first.leaders[0])
  const view = rolloutObserver({ first }, rollout).first
  const ids = rollout.order.filter((id) => !skipped.includes(id))
  return (refusalOf(view, ids) ?? rolloutRefusal(view, rollout, ids))?.why
}

test.each([
  ['three to four', 'FLFJ', 4, [], undefined],
  ['three to four that zkops does not know', 'FLF', 4, [], 'adds server 4, whose state is unknown'],
  ['two to three', 'FLJ', 3, [], 'not a quorum of the list 1,2.'],
  ['four to three', 'FLFF', 3, [], undefined],
  ['four to three, without the leader', 'FFFL', 3, [], undefined],
  ['the same if the leader cannot be restarted', 'FFFL', 3, [4], 'Restart server 4 first'],
  ['four to three, with the fourth stopped too early', 'FLF-', 3, [], 'Start server 4'],
  ['five to four, with the fifth stopped', 'FLFF-', 4, [], undefined],
])('%s', (_, states, size, skipped, why) => {
  expect(refusal(states, size, skipped)).toEqual(why && expect.stringContaining(why))
})

test('the successor of a leader that leaves is restarted last', () => {
  const { members } = rollView({ states: 'FFFL' })
  const rollout = { from: list(5), to: list(4), order: [5, 4, 3, 2, 1] }
  expect(inRestartOrder(members, rollout).map(({ id }) => id)).toEqual([3, 2, 1, 4])
})
