import { describe, expect, test } from 'vitest'
import { assumedList, judgeRollout } from '../../../src/ensemble/preflight/rollout.ts'
import { addressChanges, listChange } from '../../../src/ensemble/preflight/server-lists.ts'
import { membershipOf } from '../../../src/net/observe/membership.ts'
import { entries, list } from '../../helpers/builders/preflight-member.ts'

/** A list from words such as `1 2 3:observer group.1=1:2`. */
function listOf(text, from = 'file') {
  const line = (word) => (word.includes('=') ? word : word.replace(/^\d+/, 'server.$&=zk$&:2888:3888'))
  return membershipOf(text.split(' ').map(line), from)
}

const GROUP = '1 2 3 group.1=1:2:3'
const TWO_ADDRESSES = 'server.1=a:2888:3888|b:2889:3889'

test.each([
  ['another order of the entries', '3 1 2', '2 3 1', 'conf', false],
  ['another order in a group', '1 2 3 group.1=3:1:2', '1 2 3 group.1=2:3:1', 'conf', false],
  ['another order of the groups', '1 2 group.2=2 group.1=1', '1 2 group.1=1 group.2=2', 'conf', false],
  ['another order of the weights', `${GROUP} weight.2=3 weight.1=2`, `${GROUP} weight.1=2 weight.2=3`, 'conf', false],
  ['another order of the addresses', TWO_ADDRESSES, 'server.1=b:2889:3889|a:2888:3888', 'conf', false],
  ['the default weight', `${GROUP} weight.1=1`, GROUP, 'conf', false],
  ['another weight', `${GROUP} weight.1=2`, `${GROUP} weight.1=3`, 'conf', true],
  ['a new group', GROUP, '1 2 3', 'conf', true],
  ['a new observer', '1 2 3 4:observer', '1 2 3', 'conf', true],
  ['an observer beside a voting view', '1 2 3 4:observer', '1 2 3', 'voting-view', false],
  ['a weight beside a voting view', `${GROUP} weight.1=2`, '1 2 3', 'voting-view', false],
  ['a new voter beside a voting view', '1 2 3 4', '1 2 3', 'voting-view', true],
  ['a demoted voter beside a voting view', '1 2 3:observer', '1 2 3', 'voting-view', true],
])('%s', (_, deployed, running, from, isChange) => {
  expect(listChange(listOf(deployed), listOf(running, from)) !== undefined).toBe(isChange)
})

test('a wildcard stands for the address that a server reports', () => {
  const [deployed, running] = ['0.0.0.0', '192.0.2.1'].map((host) => listOf(`server.1=${host}:2888:3888`, 'conf'))
  expect(listChange(deployed, running, 'certain')).toBeUndefined()
})

test.each([
  ['the file that has them', ['1 2', '1 2 3 4:observer 5', '1 2 3 4', '1 2 5 4:observer', '1 2 3 4:observer'], 'zk1'],
  ['wildcards if no file has them', ['1 2 3'], '0.0.0.0'],
])('members that report no list are assumed to use %s', (_, files, host) => {
  const members = [1, 2, 3, 4].map((id) => ({ id, role: id === 4 ? 'observer' : 'participant' }))
  const assumed = assumedList(
    members,
    files.map((text) => listOf(text)),
  )
  expect([listChange(listOf('1 2 3 4:observer'), assumed), assumed.servers.get(1n).addresses[0].host]).toEqual([
    undefined,
    host,
  ])
})

test.each([
  ['zk9:2888', 'conf', 'server.2=zk9:2888:3888 instead of zk2:2888:3888'],
  ['zk9:2888', 'voting-view', 'server.2=zk9:2888:3888 instead of zk2:2888:3888'],
  ['zk9:2888', 'file', undefined],
  ['192.0.2.2:2888', 'conf', undefined],
  ['192.0.2.2:2889', 'conf', 'server.2=192.0.2.2:2889:3888 instead of zk2:2888:3888'],
  ['0.0.0.0:2888', 'conf', undefined],
])('a deployed %s beside a list from %s', (address, from, change) => {
  const deployed = membershipOf(
    entries([1, 2]).map((entry) => entry.replace('zk2:2888', address)),
    'file',
  )
  expect(listChange(deployed, list([1, 2], from), 'certain')).toBe(change)
  expect(addressChanges(deployed, list([1, 2], from, '100'), 'certain')).toEqual([])
})

describe('a deployed server list', () => {
  /** `files` has the list on the disk of each server, from server 1. */
  const verdict = (running, files, leader) => {
    const members = files.map((ids, i) => ({
      id: i + 1,
      running: running.includes(i + 1) ? list(running) : null,
      deployed: ids && list(ids, 'file'),
    }))
    const { rollout, unsafe } = judgeRollout(members, list(running), leader)
    return unsafe?.remedy.replace(/.*: /, '') ?? rollout?.order
  }
  const [three, four, five] = [3, 4, 5].map((length) => Array.from({ length }, (_, i) => i + 1))

  test.each([
    ['unchanged', three, [three, three, three], 2, undefined],
    ['on one member only', three, [four, three, three], 2, undefined],
    ['unreadable on one member', three, [four, undefined, four], 2, undefined],
    ['one more voter', three, [four, four, four, four], 2, [4, 3, 1, 2]],
    ['two more voters', three, [five, five, five], 2, '1,2,3,4 then 1,2,3,4,5'],
    ['without a follower', four, [three, three, three, four], 2, [3, 1, 2]],
    ['only one voter', three, [[1], three, undefined], 2, undefined],
    ['only servers that are not members yet', three, [[4, 5], undefined, undefined], 2, undefined],
    ['without the first member, whose file is as before', three, [three, [2, 3], [2, 3]], 2, [3, 2]],
    ['without the leader', four, [three, three, three, four], 4, [4, 3, 2, 1]],
  ])('%s', (_, running, files, leader, expected) => {
    expect(verdict(running, files, leader)).toEqual(expected)
  })

  test.each([
    ['a dead voter is replaced', [1, 2, 4], [1, 2, 4], true],
    ['a dead voter that is not in the inventory is replaced', [1, 2, 4], [1, 2], true, [1, 2, 4]],
    ['a running voter is replaced', [1, 2, 4], [1, 2, 3], false],
    ['a dead voter stays', five, [1, 2], false],
  ])('advises to take over an id only if needed: %s', (_, ids, answering, isAdvised, known = four) => {
    const members = known.map((id) => ({
      id,
      running: null,
      deployed: list(ids, 'file'),
      answers: answering.includes(id),
    }))
    const { problem, remedy } = judgeRollout(members, list(three), 2).unsafe
    expect(problem).toMatch(/servers [\d, ]+ and servers [\d, ]+ could each elect a leader/)
    expect(remedy.startsWith('If server 3 is lost for good, restore the old list and give its id')).toBe(isAdvised)
  })

  test('advises no takeover if voters only leave', () => {
    const members = three.map((id) => ({ id, running: null, deployed: list(three, 'file'), answers: true }))
    expect(judgeRollout(members, list(five), 2).unsafe.remedy).toMatch(/^Deploy these lists/)
  })

  test('advises reconfig if no sequence of lists is safe', () => {
    const [from, deployed] = [listOf(`${GROUP} weight.1=5`, 'conf'), listOf(`${GROUP} weight.2=5`)]
    const members = three.map((id) => ({ id, running: from, deployed, answers: true }))
    expect(judgeRollout(members, from, 2).unsafe.remedy).toContain('zkops reconfig')
  })

  test('restarts the leader last if only a follower deviates', () => {
    const members = three.map((id) => ({ id, running: list(id === 3 ? four : three), deployed: list(three, 'file') }))
    expect(judgeRollout(members, list(three), 1).rollout.order).toEqual([3, 2, 1])
  })

  test('a changed port needs a rollout, but a changed host does not', () => {
    const orderFor = (address) => {
      const deployed = membershipOf(
        entries(three).map((entry) => entry.replace('zk2:2888', address)),
        'file',
      )
      const members = three.map((id) => ({ id, running: list(three, 'voting-view'), deployed }))
      return judgeRollout(members, list(three, 'voting-view'), 2).rollout?.order
    }
    expect(['zk9:2888', 'zk2:2889'].map(orderFor)).toEqual([undefined, [3, 1, 2]])
  })

  test.each([
    ['a follower that uses another list goes first', [three, three, four], three, [3, 1, 2], false],
    [
      'a follower that is two voters behind',
      [four, four, [1, 2, 3, 5, 6], null],
      [1, 2, 3, 4, 7],
      [7, 4, 3, 1, 2],
      true,
    ],
  ])('%s', (_, running, ids, order, isUnsafe) => {
    const members = running.map((own, i) => ({ id: i + 1, running: own && list(own), deployed: list(ids, 'file') }))
    const { rollout, unsafe } = judgeRollout(members, list(running[1]), 2)
    expect([rollout.order.toSorted(), rollout.order.at(-1), unsafe !== undefined]).toEqual([
      order.toSorted(),
      2,
      isUnsafe,
    ])
  })

  /** Servers 1 to 3 were started from 10 s on, and their file changed at 100 s. The others were started after that. */
  function on34({
    ids = five,
    more = '',
    installedMs = 100_000,
    aheadMs = 0,
    unseen = [],
    unread = [],
    oldMyidMs = 0,
  }) {
    const deployed = listOf(`${ids.join(' ')}${more}`)
    const surveyOf = (id) => ({
      clock: id > 3 ? { minMs: aheadMs } : undefined,
      process: { startedAtMs: id > 3 ? 110_000 + aheadMs : 10_000 * id },
      files: {
        config: { modifiedMs: 100_000 },
        myid: unread.includes(id) ? undefined : { modifiedMs: id > 3 ? installedMs + aheadMs : oldMyidMs },
      },
    })
    const members = ids.map((id) => ({
      id,
      role: 'participant',
      running: null,
      deployed,
      survey: unseen.includes(id) ? undefined : surveyOf(id),
    }))
    return judgeRollout(members, assumedList(members, [deployed]), 3).unsafe?.remedy.replace(/.*: /, '')
  }

  test.each([
    ['two new members', {}, '1,2,3,4 then 1,2,3,4,5'],
    ['one new member', { ids: four }, undefined],
    ['two members that were only restarted', { installedMs: 0 }, undefined],
    ['the same with a clock that is ahead', { installedMs: 0, aheadMs: 50_000 }, undefined],
    ['two members that were set up with the first one', { installedMs: 12_000 }, undefined],
    ['two members that were set up just after it', { installedMs: 12_001 }, '1,2,3,4 then 1,2,3,4,5'],
    ['two new members, and a myid that was written again', { oldMyidMs: 100_000 }, '1,2,3,4 then 1,2,3,4,5'],
    ['two new members, of which one is out of reach', { unseen: [5] }, undefined],
    ['two new members, of which one has no myid', { unread: [5] }, undefined],
    ['two new members in groups, whose old form is unknown', { more: ' group.1=1:2:3:4:5' }, undefined],
  ])('on 3.4, with %s', (_, state, lists) => {
    expect(on34(state)).toBe(lists)
  })
})
