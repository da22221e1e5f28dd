/*
 * Znodes in which known applications keep secrets. A place is a part of the path, so that any chroot is covered; where a place
 * has harmless values too (quotas, settings), the value decides.
 */
interface SecretPlace {
  /** Begins with a slash and has at least four bytes. */
  readonly part: Buffer
  readonly holds: string
  readonly value: RegExp | undefined
}

const place = (part: string, holds: string, value?: RegExp): SecretPlace => ({ part: Buffer.from(part), holds, value })

const PLACES: readonly SecretPlace[] = [
  place('/config/users/', 'SCRAM credentials of Kafka', /SCRAM-/),
  place('/config/brokers/', 'passwords of a Kafka broker', /password|jaas\.config|keystore\.key/),
  place('/delegation_token/tokens/', 'a delegation token of Kafka'),
  place('/security.json', 'the credentials of Solr'),
  place('/RMDTSecretManagerRoot/', 'delegation tokens or master keys of YARN'),
  place('/AMRMTokenSecretManagerRoot', 'master keys of YARN'),
  place('/ProxyCARoot/', 'the proxy authority of YARN'),
  place('/ledgers/', 'the password of a BookKeeper ledger', /BookieMetadataFormatVersion\t[23]/),
  place('/storm/credentials/', 'credentials of a Storm topology'),
  place('/storm/secretkeys/', 'secret keys of Storm'),
]

const SLASH = 0x2f
/** Of the three bytes behind a slash. */
const keyAt = (bytes: Uint8Array, at: number): number => (bytes[at + 1]! << 8) ^ (bytes[at + 2]! << 4) ^ bytes[at + 3]!
/** 1 where a place begins so: every path of a dump is looked at. */
const BEGINNINGS = new Uint8Array(1 << 16)
for (const { part } of PLACES) BEGINNINGS[keyAt(part, 0)] = 1

/** Whether the path in [from, to) is at a place of secrets, whatever its value; allocates nothing. */
export function isSecretPlace(bytes: Uint8Array, from: number, to: number): boolean {
  for (let at = from; at + 3 < to; at++) {
    if (bytes[at] !== SLASH || BEGINNINGS[keyAt(bytes, at)] === 0) continue
    for (const { part } of PLACES) {
      let same = 1
      while (same < part.length && at + same < to && bytes[at + same] === part[same]) same++
      if (same === part.length) return true
    }
  }
  return false
}

/** What a znode holds, in words, when it is a known secret; an empty value is none. */
export function secretIn(path: Uint8Array | null, data: Uint8Array | null | undefined): string | undefined {
  if (path === null || !data?.length || !isSecretPlace(path, 0, path.length)) return undefined
  const [name, text] = [Buffer.from(path), Buffer.from(data).toString('latin1')]
  return PLACES.find(({ part, value }) => name.includes(part) && (value?.test(text) ?? true))?.holds
}
