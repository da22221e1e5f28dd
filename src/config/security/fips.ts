/* The effects of fips-mode in a release. Pure. */
import { isTrue } from '../java/values.ts'
import { defaultOf, isReadBy, keySpec } from '../keys/table.ts'
import { hasBehavior } from '../patch-releases.ts'
import type { Release } from '../release.ts'

type FipsEffects = Readonly<Record<'isFips' | 'sendsNoDigest' | 'refusesDigest' | 'skipsHosts', boolean>>

/** `value` is the member's setting of fips-mode, if it has one. */
export function fipsEffects(value: string | undefined, release: Release): FipsEffects {
  const spec = keySpec('fips-mode')!
  const isFips = isReadBy(spec, release) && isTrue(value ?? defaultOf(spec, release)!)
  return {
    isFips,
    sendsNoDigest: isFips && hasBehavior(release, 'fipsSendsNoDigest'),
    refusesDigest: isFips && hasBehavior(release, 'fipsRefusesDigest'),
    skipsHosts: isFips && !hasBehavior(release, 'verifiesHostsInFipsMode'),
  }
}
