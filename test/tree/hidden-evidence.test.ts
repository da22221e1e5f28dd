/* Hiding evidence never gives "same": generated ensembles, of which any part of the evidence is left out. */
import { expect, test } from 'vitest'
import { judgeData, type MemberEvidence } from '../../src/tree/verdict/verdict.ts'
import { type TreeEvidence, treeTally } from '../../src/tree/verdict/znodes.ts'
import { seeded } from '../helpers/fixtures/fixtures.ts'

const FIRST_SEED = Number(process.env.ZKOPS_MODEL_SEED ?? 1)
const RUNS = Number(process.env.ZKOPS_MODEL_RUNS ?? 300)
const EPOCH = 1n << 32n

/** A lost value changes the digest, an extra znode also changes the count, and an ACL changes neither. */
type Fault = 'value' | 'znode' | 'acl'

interface State {
  readonly names: readonly string[]
  readonly zxid: bigint
  /** Server 1 leads. */
  readonly faulty: readonly string[]
  readonly fault: Fault
  readonly faultZxid: bigint
}

function generate(random: () => number, isHealthy: boolean): State {
  const below = (count: number): number => Math.floor(random() * count)
  const names = Array.from({ length: 2 + below(4) }, (_, i) => `${i + 1}`)
  const counter = [128, 256, 384, 1 + below(400)][below(4)]!
  const first = below(names.length)
  const faulty = isHealthy ? [] : [...names, ...names].slice(first, first + 1 + below(names.length - 1))
  const fault = (['value', 'znode', 'acl'] as const)[below(3)]!
  return { names, zxid: EPOCH + BigInt(counter), faulty, fault, faultZxid: EPOCH + BigInt(1 + below(counter)) }
}

/** What can be observed of the state. Each kind of evidence is hidden on all members, on some or on none. */
function observe(state: State, random: () => number, isHiding: boolean): [MemberEvidence[], TreeEvidence] {
  const { names, zxid, faulty, fault, faultZxid } = state
  const rates: Record<string, number> = {}
  const shown = <T>(kind: string, value: T): T | undefined => {
    rates[kind] ??= isHiding ? [0, 0, 0.4, 1][Math.floor(random() * 4)]! : 0
    return random() < rates[kind] ? undefined : value
  }
  const isOff = (name: string): boolean => faulty.includes(name) && fault !== 'acl'
  const members = names.map((name): MemberEvidence => {
    const recorded = [128n, 256n, 384n].map((at) => EPOCH + at).filter((at) => at <= zxid && shown('digest', true))
    const mismatches = shown('counter', isOff(name) === isOff('1') ? 0 : Number(zxid - faultZxid) + 1)
    return {
      name,
      zxid: shown('zxid', zxid) ?? null,
      counts: shown('counts', {
        znodes: isOff(name) && fault === 'znode' ? 8 : 7,
        ephemerals: shown('ephemerals', 0) ?? null,
      }),
      digests: shown('digests', new Map(recorded.map((at) => [at, isOff(name) && at >= faultZxid ? -at : at]))),
      mismatches,
      mismatchesLeader: mismatches ? shown('leader', '1') : undefined,
    }
  })
  const read = names.filter(() => shown('session', true))
  const copies = read.map((name) =>
    shown('permission', { czxid: 1n, mzxid: 1n, pzxid: 1n, aversion: 0, content: faulty.includes(name) ? fault : '' }),
  )
  const tally = treeTally(read)
  tally.add(copies)
  return [members, tally.evidence(zxid, !copies.includes(undefined))]
}

/** Equal trees of followers whose leader differs, and a majority whose digests hide an ACL. */
const REGRESSIONS = [866, 1076, 2117]
const seeds = [...Array.from({ length: RUNS }, (_, i) => FIRST_SEED + i), ...REGRESSIONS]

function judged(seed: number, isHealthy: boolean) {
  const random = seeded(seed)
  const state = generate(random, isHealthy)
  const verdicts = Array.from({ length: 8 }, (_, i) => judgeData(...observe(state, random, i > 0)))
  return { state, verdicts }
}

test('differing members are never reported as the same, except for ACLs reported as not compared', () => {
  const wrong = seeds.filter((seed) => {
    const { state, verdicts } = judged(seed, false)
    const isFalse = verdicts.some(
      ({ verdict, examined }) => verdict === 'same' && (state.fault !== 'acl' || examined.acls),
    )
    return isFalse || verdicts[0]!.verdict !== 'different'
  })
  expect(wrong).toEqual([])
})

test('only a member in the minority is reported as divergent', () => {
  const wrong = seeds.filter((seed) => {
    const { state, verdicts } = judged(seed, false)
    const sideOf = (name: string) =>
      state.names.filter((one) => state.faulty.includes(one) === state.faulty.includes(name))
    const named = verdicts.flatMap(({ divergent, outliers, replaceable }) => [
      ...divergent,
      ...outliers,
      ...replaceable,
    ])
    return named.some((name) => 2 * sideOf(name).length >= state.names.length)
  })
  expect(wrong).toEqual([])
})

test('healthy members are the same or unknown, and "same" has examined all of them', () => {
  const wrong = seeds.filter((seed) => {
    const { state, verdicts } = judged(seed, true)
    const isFalse = verdicts.some(
      ({ verdict, examined }) =>
        verdict === 'different' || (verdict === 'same' && examined.members.length < state.names.length),
    )
    return isFalse || verdicts[0]!.verdict !== 'same' || !verdicts[0]!.examined.acls
  })
  expect(wrong).toEqual([])
})
