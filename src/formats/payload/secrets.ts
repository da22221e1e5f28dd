/*
 * Znodes in which known applications keep secrets. A place is a part of the path, so that any chroot is covered; where a place
 * has harmless values too (quotas, settings), the value decides.
 */
interface SecretPlace {
  /** Begins with a slash and has at least WINDOW_BYTES. */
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

/**
 * Every path of a dump is searched, so most of its bytes are skipped (Wu and Manber): by the last two bytes of a window, SKIPS
 * tells how much further a place can begin at the earliest.
 */
const WINDOW_BYTES = 9
const SKIPS = new Uint8Array(1 << 16).fill(WINDOW_BYTES - 1)
const PARTS = PLACES.map(({ part }) => part)
for (let skip = WINDOW_BYTES - 2; skip >= 0; skip--) {
  for (const part of PARTS) SKIPS[part.readUInt16BE(WINDOW_BYTES - 2 - skip)] = skip
}

/** Whether the path in [from, to) is at a place of secrets, whatever its value; allocates nothing. */
export function isSecretPlace(bytes: Uint8Array, from: number, to: number): boolean {
  const skips = SKIPS
  for (let end = from + WINDOW_BYTES; end <= to; ) {
    const skip = skips[(bytes[end - 2]! << 8) | bytes[end - 1]!]!
    if (skip === 0 && beginsWithPlace(bytes, end - WINDOW_BYTES, to)) return true
    end += skip || 1
  }
  return false
}

function beginsWithPlace(bytes: Uint8Array, start: number, to: number): boolean {
  if (bytes[start] !== 0x2f) return false
  for (let i = 0; i < PARTS.length; i++) {
    const part = PARTS[i]!
    if (start + part.length > to) continue
    let same = 0
    while (same < part.length && bytes[start + same] === part[same]) same++
    if (same === part.length) return true
  }
  return false
}

/** What a znode holds, in words, when it is a known secret; an empty value is none. */
export function secretIn(path: Uint8Array | null, data: Uint8Array | null | undefined): string | undefined {
  if (path === null || !data?.length || !isSecretPlace(path, 0, path.length)) return undefined
  const [name, text] = [Buffer.from(path), Buffer.from(data).toString('latin1')]
  return PLACES.find(({ part, value }) => name.includes(part) && (value?.test(text) ?? true))?.holds
}
