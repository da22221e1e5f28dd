/* Derives from a member's settings what it verifies in the certificate of a peer. Pure. */

import { isReadBy, keySpec } from '../keys/table.ts'
import { isOn, type Member, settingOf } from '../member.ts'
import type { Release } from '../release.ts'
import type { Side } from './certificate.ts'
import type { StorePrefix } from './configured-stores.ts'
import { fipsEffects } from './fips.ts'

export interface TlsPolicy {
  readonly clientAuth: string
  /** The sides of a connection whose host names are verified. */
  readonly verifiesNames: readonly Side[]
  /** In fips-mode, Java verifies the names instead of ZooKeeper. */
  readonly isFips: boolean
  readonly usesReverseDns: boolean
}

/** What can be assumed about a client, or about a member whose configuration is unknown. */
export const BASIC_POLICY: TlsPolicy = { clientAuth: 'need', verifiesNames: [], isFips: false, usesReverseDns: false }

/** Returns the lower-case value of a key that the release reads. The key is given without its `ssl.` or `ssl.quorum.` prefix. */
type TlsSetting = (key: string) => string | undefined

export function tlsPolicy(config: Member, release: Release, prefix: StorePrefix = 'ssl.quorum.'): TlsPolicy {
  const setting: TlsSetting = (key) =>
    isReadBy(keySpec(prefix + key)!, release) ? settingOf(config, prefix + key)?.value.toLowerCase() : undefined
  const { isFips, skipsHosts } = fipsEffects(settingOf(config, 'fips-mode')?.value, release)
  const usesQuorumTls = prefix !== 'ssl.' && ['sslQuorum', 'portUnification'].some((key) => isOn(config, key, release))
  return {
    clientAuth: setting('clientAuth') ?? 'need',
    verifiesNames: usesQuorumTls && !skipsHosts ? verifiedSides(setting) : [],
    isFips,
    usesReverseDns: !isFips && allowsReverseDns(setting, release),
  }
}

function verifiedSides(setting: TlsSetting): readonly Side[] {
  // A custom SSL context replaces the trust manager that verifies the names.
  if (setting('context.supplier.class') !== undefined) return []
  if (setting('hostnameVerification') === 'false') return []
  const skipsClients = setting('clientHostnameVerification') === 'false'
  return skipsClients ? ['server'] : ['server', 'client']
}

/** Without the setting, reverse lookups are allowed before 3.10. */
function allowsReverseDns(setting: TlsSetting, release: Release): boolean {
  const value = setting('allowReverseDnsLookup')
  return value === undefined ? release.minor < 10 : value === 'true'
}
