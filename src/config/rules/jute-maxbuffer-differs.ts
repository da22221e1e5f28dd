import { isFlagKnown } from '../jvm-env.ts'
import { findMismatches } from './differing.ts'
import { ensembleRule } from './rule.ts'

export const rule = ensembleRule(
  {
    id: 'L-M07',
    code: 'config.jute-maxbuffer-differs',
    level: 'HIGH',
    summary: 'jute.maxbuffer differs between servers.',
    cause: 'A write that the leader accepts can be too large for a follower, which then fails and cannot restart.',
    evidence: 'The value on each member.',
    remedy: 'Use the same value on every server and client.',
    source: 'BinaryInputArchive.checkLength, "Unreasonable length"',
  },
  function* ({ members, release }) {
    const known = members.filter(({ jvm }) => isFlagKnown(jvm, '-Djute.maxbuffer='))
    yield* findMismatches(known, 'jute.maxbuffer', release)
  },
)
