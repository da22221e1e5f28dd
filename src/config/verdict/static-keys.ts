/*
 * The keys that a server's parser consumes itself (QuorumPeerConfig.parseProperties); every other key becomes the
 * system property `zookeeper.<key>`. Strict booleans accept only true and false. Before 3.7, most accepted any value.
 */
import { configError, equalsIgnoreCase, isTrue, parseInt32, parseInt64 } from '../java/values.ts'
import { keySpec } from '../keys/table.ts'
import type { KeyType } from '../keys/types.ts'
import { parsePurgeInterval } from '../purge-interval.ts'
import { isSince, type Release } from '../release.ts'

type Kind = KeyType | 'directory' | 'role'

/** The parser checks these keys beyond their type. */
const SPECIAL_KINDS: Readonly<Record<string, Kind>> = {
  dataDir: 'directory',
  dataLogDir: 'directory',
  peerType: 'role',
}

/** Returns how a release parses a key, or undefined if the key becomes a system property or defines membership. */
export function consumedAs(key: string, release: Release): Kind | undefined {
  if (key.startsWith('metricsProvider.')) return release.minor >= 6 ? 'text' : undefined
  const definition = keySpec(key)
  return definition?.place === 'own' && isSince(release, definition.since)
    ? (SPECIAL_KINDS[key] ?? definition.type)
    : undefined
}

/** Parses a value as its kind, or throws the exception that the server's parser throws. */
export function readStatic(
  key: string,
  value: string,
  kind: Kind,
  release: Release,
): string | number | bigint | boolean {
  if (kind === 'int' || kind === 'port') return readInteger(key, value, release)
  if (kind === 'long') return parseInt64(value)
  if (kind === 'boolean') return release.minor < 7 ? readBooleanBefore37(key, value) : readStrictBoolean(key, value)
  if (kind === 'role') {
    const role = value.toLowerCase()
    if (role !== 'observer' && role !== 'participant') throw configError(`Unrecognised peertype: ${value}`)
    return role
  }
  return value
}

const FAST_LEADER_ELECTION = 3

function readInteger(key: string, value: string, release: Release): number {
  if (key === 'autopurge.purgeInterval' && release.minor >= 10) return parsePurgeInterval(value).effectiveMs
  const number = parseInt32(value)
  if (key === 'electionAlg' && release.minor >= 6 && number !== FAST_LEADER_ELECTION) {
    throw configError('Invalid electionAlg value. Only 3 is supported.')
  }
  return number
}

/** The booleans that are already strict in 3.5 and 3.6, with their names in the error message. */
export const EARLY_STRICT: Readonly<Record<string, string>> = {
  standaloneEnabled: 'standalone mode',
  reconfigEnabled: 'reconfigEnabled flag',
}

/** Since 3.7, every boolean must be true or false. */
function readStrictBoolean(key: string, value: string): boolean {
  if (equalsIgnoreCase(value, 'true')) return true
  if (equalsIgnoreCase(value, 'false')) return false
  throw invalidBoolean(key, value)
}

/** Only the keys in EARLY_STRICT are checked. The other keys read any value but true as false. */
function readBooleanBefore37(key: string, value: string): boolean {
  const label = EARLY_STRICT[key]
  if (label === undefined) return isTrue(value)
  // These releases use toLowerCase, which matches fewer strings than equalsIgnoreCase.
  if (value.toLowerCase() === 'true') return true
  if (value.toLowerCase() === 'false') return false
  throw invalidBoolean(label, value)
}

function invalidBoolean(label: string, value: string): Error {
  return configError(`Invalid option ${value} for ${label}. Choose 'true' or 'false.'`)
}
