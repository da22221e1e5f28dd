import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { flagsForAllHosts } from '../../src/ensemble/all-hosts.ts'
import { withoutForeignData, withoutOutsiderData } from '../../src/ensemble/election.ts'
import { judgeStart } from '../../src/ensemble/start-order.ts'
import { electionNotes, leaderCheck, lossOf, startOrderRefusal } from '../../src/ensemble/start-order-report.ts'

const EPOCH = 1n << 32n

function member(state, counter, { votes = true, ...data } = {}) {
  if (counter === undefined) return { state, votes, data: 'exec failed', isUnreadable: true }
  const zxid = EPOCH + BigInt(counter)
  return { state, votes, data: { loadedZxid: zxid, lastZxid: zxid, currentEpoch: 1n, acceptedEpoch: 1n, ...data } }
}

const up = (counter, more) => member('running', counter, more)
const down = (counter, more) => member('stopped', counter, more)
const EMPTY = { loadedZxid: 0n, lastZxid: 0n, currentEpoch: null }
const CUT = { lossSign: 'its log.100000001 is empty' }

function electionOf(members) {
  const voters = members.filter(({ votes }) => votes).length
  return { members: members.map((each, i) => ({ id: i + 1, ...each })), isQuorum: (ids) => 2 * ids.length > voters }
}

test.each([
  ['completes a quorum without the latest data', [up(5), up(5), down(9)], 'absent 3'],
  ['completes no quorum', [up(5), down(5), down(9)], 'yes'],
  ['completes a quorum with the latest data', [up(5), down(7), up(9)], 'yes'],
  ['has the latest data itself', [up(9), up(5), down(9)], 'yes'],
  ['may complete a quorum with a silent member', [up(5), member('silent', 5), down(9)], 'absent 3'],
  ['relies on a silent member for the latest data', [up(5), up(5), member('silent', 9)], 'absent 3'],
  ['has lost writes, and would wait for the next start', [up(5, CUT), down(5), down(9)], 'absent 3'],
  ['joins a member that has not loaded all its records', [up(5), up(5, { lastZxid: EPOCH + 9n }), down(5)], 'absent 2'],
  ['has a later epoch but older data', [up(5, { currentEpoch: 2n }), up(9), down(5)], 'outvoted 2'],
  ['is behind an observer', [up(5), up(5), down(5), up(9, { votes: false })], 'observer 4'],
  ['is an observer', [up(5, { votes: false }), up(5), up(5), down(9)], 'yes'],
  ['could elect a leader without a member that is cut off', [up(5, CUT), up(5), up(9)], 'cut-off 3'],
  ['is behind an isolated leader', [up(5), up(5), up(9)], 'yes'],
  ['may be an older image, and cannot read a stopped voter', [up(5), up(5), down()], 'unknown'],
  ['cannot read a stopped voter, but completes no quorum', [up(5), down(5), down()], 'yes'],
  ['cannot read an observer', [up(5), up(5), down(5), down(undefined, { votes: false })], 'yes'],
  ['has read a voter that has no data to compare', [up(5), up(5), { ...down(), isUnreadable: false }], 'yes'],
  ['starts a new ensemble without its last member', [up(0, EMPTY), up(0, EMPTY), down()], 'yes'],
  ['is empty, and can read no other member', [up(0, EMPTY), up(), down()], 'unknown'],
  ['has lost writes, and cannot be compared with one member', [up(5, CUT), up(7), down()], 'unknown'],
  ['joins a member that has lost writes, and cannot be compared', [up(7), up(5, CUT), down()], 'unknown'],
  ['has lost writes, and cannot read a member that votes too', [up(5, CUT), up(), down(5)], 'yes'],
])('server 1 %s', (_, members, expected) => {
  const verdict = judgeStart(electionOf(members), 1)
  expect(verdict.answer === 'no' ? `${verdict.reason} ${verdict.holder.id}` : verdict.answer).toBe(expected)
  expect(startOrderRefusal(verdict, [])?.code).toBe(expected === 'yes' ? undefined : 'refused.start-order')
  expect(startOrderRefusal(verdict, ['older-data'])).toBeNull()
  expect(lossOf(verdict) === undefined).toBe(expected === 'yes')
})

test('the refusal ends with the command that starts the member with the latest data', () => {
  const { why } = startOrderRefusal(judgeStart(electionOf([up(5), up(5), down(9)]), 1), [])
  expect(why).toMatch(/0x100000005.*0x100000009.*run: zkops data repair --member 3$/)
})

test('a quorum is not completed while another target would reach a stopped voter', () => {
  const verdictOf = (members) => judgeStart(electionOf(members), 1)
  expect(verdictOf([up(5), down(), down()]).answer).toBe('yes')
  expect(verdictOf([up(5), up(), up()]).answer).toBe('yes')
  const wider = 'zkops data repair --connect ssh://zk1 --sudo --member 1'
  for (const own of [up(5), up(5, CUT)]) {
    const { why } = startOrderRefusal(verdictOf([own, up(), down()]), [], wider)
    expect(why).toContain('server 3 was not checked for later data')
    expect(why.endsWith(`run: ${wider}`)).toBe(true)
  }
})

test('the way to all hosts starts at this one, and keeps the credentials', () => {
  const servers = ['zk1', 'zk2', 'zk3'].map((host, i) => ({
    id: i + 1,
    host,
    ports: { client: 2182 },
    exec: i === 1 ? 'sh -c' : null,
  }))
  const source = { kind: 'host', address: { scheme: 'local' }, ownId: 2 }
  const target = { source, servers, given: { tlsCa: 'ca.pem' } }
  expect(flagsForAllHosts(target)).toBe(' --connect ssh://zk2 --tls-ca ca.pem --sudo')
  expect(flagsForAllHosts({ ...target, servers: servers.with(1, { ...servers[1], host: '0.0.0.0' }) })).toContain(
    '//zk1/clientPort=2182 ',
  )
  const byPort = { ...source, address: { scheme: 'local', clientPort: 2182 } }
  expect(flagsForAllHosts({ ...target, source: byPort })).toContain('//zk2/clientPort=2182 ')
  expect(flagsForAllHosts({ ...target, servers: [servers[1]] })).toBeUndefined()
  expect(flagsForAllHosts({ ...target, source: { kind: 'inventory' } })).toBeUndefined()
})

test('a member that cannot be read is named', () => {
  const election = electionOf([up(5), up(7), down()])
  expect(electionNotes(election)).toContain('not checked: whether server 3 has later data: exec failed')
  expect(leaderCheck(election, 2).ok).toBeNull()
})

test('the leader is checked against the data of all members', () => {
  const election = electionOf([up(5), up(9), down(7)])
  expect([1, 2].map((id) => leaderCheck(election, id).ok)).toEqual([false, true])
})

test('data of an epoch that no member has accepted is not compared', () => {
  const isCompared = (members) => withoutForeignData(members).map(({ data }) => typeof data !== 'string')
  const later = { lastZxid: 9n * EPOCH + 1n }
  expect(isCompared([down(5), down(5, later)])).toEqual([true, false])
  expect(isCompared([down(5), down(5, { ...later, acceptedEpoch: 9n })])).toEqual([true, true])
  expect(isCompared([down(5), down(5, { ...later, currentEpoch: null })])).toEqual([true, true])
})

test('the zxid of a member outside the quorum blocks no start, unless another member may have lost writes', () => {
  const answerFor = (first) => {
    const election = electionOf([first, up(5), down(9)])
    return judgeStart({ ...election, members: withoutOutsiderData(election.members, [3]) }, 1).answer
  }
  expect(answerFor(up(5))).toBe('yes')
  expect(answerFor(up(5, { lossSign: 'its log is cut' }))).toBe('unknown')
})

const ensembles = fc.array(
  fc.record({ counter: fc.integer({ min: 1, max: 4 }), epoch: fc.constantFrom(1n, 2n), isCut: fc.boolean() }),
  { minLength: 2, maxLength: 5 },
)

test('starts in any order that is allowed elect the latest data', async () => {
  await fc.assert(
    fc.property(ensembles, fc.array(fc.nat(4), { maxLength: 12 }), (stored, attempts) => {
      const running = new Set()
      for (const i of attempts.filter((index) => index < stored.length)) {
        const members = stored.map(({ counter, epoch, isCut }, j) =>
          (j === i || running.has(j) ? up : down)(counter, { currentEpoch: epoch, ...(isCut && CUT) }),
        )
        if (judgeStart(electionOf(members), i + 1).answer === 'yes') running.add(i)
        if (2 * running.size <= stored.length) continue
        const votes = [...running].map((j) => 10 * Number(stored[j].epoch) + stored[j].counter)
        return Math.max(...votes) % 10 === Math.max(...stored.map(({ counter }) => counter))
      }
      return true
    }),
    { seed: 1, numRuns: 500 },
  )
})

test('hiding a stopped member never allows the start of one that has lost writes', async () => {
  await fc.assert(
    fc.property(ensembles, (stored) => {
      const others = stored.map(({ counter, isCut }) => (isCut ? up(counter) : down(counter)))
      return judgeStart(electionOf([up(1, CUT), ...others, down()]), 1).answer !== 'yes'
    }),
    { seed: 1 },
  )
})

test('hiding a stopped voter never allows a quorum of older images', async () => {
  await fc.assert(
    fc.property(ensembles, (stored) => {
      const running = stored.map(({ counter }) => up(counter))
      return judgeStart(electionOf([...running, down()]), 1).answer === 'unknown'
    }),
    { seed: 1 },
  )
})
