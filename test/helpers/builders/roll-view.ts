import { type RollView, viewOf } from '../../../src/change/restart/view.ts'
import { overviewOf } from '../../../src/ensemble/overview.ts'
import { membershipOf } from '../../../src/net/observe/membership.ts'
import type { MemberResponse, MemberState, ObservedMember } from '../../../src/net/observe/model.ts'

export interface Spec {
  /**
   * One letter per member, from id 1: `L` leading, `F` following, `O` observing, `S` synchronizing, `?` looking, `-`
   * down, `J` waiting to join, `A` standalone.
   */
  readonly states: string
  readonly observers?: readonly number[]
  /** Additional `group` and `weight` lines. */
  readonly more?: readonly string[]
  /** No member reports the membership, as on 3.4. */
  readonly silent?: boolean
  readonly metrics?: Readonly<Record<number, Readonly<Record<string, number>>>>
  /** The configuration version of each member that differs from the others. */
  readonly versions?: Readonly<Record<number, string>>
  /** The number of synced followers that the leader reports (default: the actual number). */
  readonly synced?: number
}

const STATES: Readonly<Record<string, MemberState>> = {
  L: 'leading',
  F: 'following',
  O: 'observing',
  S: 'following',
  J: 'following',
  '?': 'looking',
  '-': 'down',
  A: 'standalone',
}

/** Builds the view that a rolling restart has of these members. */
export function rollView(spec: Spec): RollView {
  const { states, observers = [], more = [], silent = false, metrics = {}, versions = {} } = spec
  const ids = [...states].map((_, i) => i + 1)
  const roleOf = (id: number) => (observers.includes(id) ? 'observer' : 'participant')
  const joins = (id: number) => states[id - 1] === 'J'
  const lines = ids.filter((id) => !joins(id)).map((id) => `server.${id}=zk${id}:2888:3888:${roleOf(id)};2181`)
  const membership = (id: number) =>
    silent ? null : membershipOf([...lines, ...more, ...`version=${versions[id] ?? '100000000'}`.split('\n')], 'conf')
  const followers = [...states].filter((state, i) => state === 'F' && !observers.includes(i + 1)).length
  const learners = [...states].filter((state) => 'FOSJ'.includes(state)).length
  const joiners = ids.filter(joins).length
  const members = ids.map((id): ObservedMember => {
    const letter = states[id - 1]!
    const address = { id, host: `zk${id}`, clientPort: 2181, securePort: null, admin: null, role: null }
    if (letter === '-') return { address: { ...address, role: silent ? null : roleOf(id) }, answer: null, failures: [] }
    const synced = { synced_followers: (spec.synced ?? followers) + joiners, synced_non_voting_followers: joiners }
    const leads = letter === 'L' ? { ...synced, learners } : {}
    const answer = {
      via: 'admin',
      state: STATES[letter] as MemberResponse['state'],
      id,
      version: '3.9.5',
      zxid: 0x100000005n,
      zabState: letter === 'S' ? 'SYNCHRONIZATION' : letter === '?' ? 'ELECTION' : 'BROADCAST',
      metrics: new Map(Object.entries({ ...leads, ...metrics[id] })),
      settings: new Map(),
      membership: membership(id),
      missingData: [],
      answerMs: 1,
      voting: null,
    } as MemberResponse
    return { address, answer, failures: [] }
  })
  const [first] = members.flatMap(({ answer }) => answer?.membership ?? [])
  return viewOf(overviewOf({ at: new Date(0), tookMs: 1, members, membership: first ?? null }))
}
