/* Tests the names of znodes as raw bytes and without allocating, because the survey does so for every znode. */

/** The names that an application's layout is recognized by. */
export const MARKERS = [
  'ActiveBreadCrumb',
  'ActiveStandbyElectorLock',
  'hadoop-ha',
  'yarn-leader-election',
  'ZKRMStateRoot',
  'ZKDTSMRoot',
  'brokers',
  'rs',
  'workers',
  'providers',
  'consumers',
  'live_nodes',
  'overseer_elect',
  'members',
  'LAYOUT',
  'INSTANCEID',
  'cookies',
  'bookies',
  'partitioned-topics',
  'managed-ledgers',
  'block_numbers',
  'nonincrement_block_numbers',
  'max_log_ptr',
  'ddl',
  'finished',
  'initialize',
] as const

export type Marker = (typeof MARKERS)[number]

const SEQUENCE_LENGTH = 10
const KAZOO_ID_LENGTH = 32
const KAZOO_LOCK_LENGTH = KAZOO_ID_LENGTH + '__lock__'.length + SEQUENCE_LENGTH
const ZERO = 0x30
const NINE = 0x39
const UNDERSCORE = 0x5f

const ITEM_PREFIXES = ['queue-', 'qn-', 'entry-'].map((prefix) => Buffer.from(prefix))
const MARKERS_BY_LENGTH: { readonly marker: Marker; readonly bytes: Uint8Array }[][] = []
for (const marker of MARKERS) {
  MARKERS_BY_LENGTH[marker.length] ??= []
  MARKERS_BY_LENGTH[marker.length]!.push({ marker, bytes: Buffer.from(marker) })
}

export function markerOf(name: Uint8Array): Marker | undefined {
  const candidates = MARKERS_BY_LENGTH[name.length]
  if (candidates === undefined) return undefined
  for (const candidate of candidates) if (startsWith(name, candidate.bytes)) return candidate.marker
  return undefined
}

export function isItemName(name: Uint8Array): boolean {
  if (!hasSequenceSuffix(name)) return false
  for (const prefix of ITEM_PREFIXES) if (startsWith(name, prefix)) return true
  return false
}

/** A negative sequence number can have only nine digits, so only the last nine characters are tested. */
function hasSequenceSuffix(name: Uint8Array): boolean {
  if (name.length < SEQUENCE_LENGTH) return false
  for (let i = name.length - SEQUENCE_LENGTH + 1; i < name.length; i++) {
    if (name[i]! < ZERO || name[i]! > NINE) return false
  }
  return true
}

/** The leases and party members of kazoo have no sequence number. */
export function isRecipeName(name: Uint8Array): boolean {
  return hasSequenceSuffix(name) || name.length === KAZOO_ID_LENGTH || hasKazooSeparator(name)
}

export function isNamed(name: Uint8Array, expected: Uint8Array): boolean {
  return name.length === expected.length && startsWith(name, expected)
}

/** Matches the prefix of a kazoo name: 32 hexadecimal digits followed by two underscores. */
export function isKazooName(name: Uint8Array): boolean {
  return name.length >= KAZOO_LOCK_LENGTH && hasKazooSeparator(name)
}

function hasKazooSeparator(name: Uint8Array): boolean {
  return name[KAZOO_ID_LENGTH] === UNDERSCORE && name[KAZOO_ID_LENGTH + 1] === UNDERSCORE
}

function startsWith(bytes: Uint8Array, prefix: Uint8Array): boolean {
  for (let i = 0; i < prefix.length; i++) if (bytes[i] !== prefix[i]) return false
  return true
}
