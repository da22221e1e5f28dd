/*
 * How a standalone server or an ensemble member reacts to each problem at startup, by release. "3.4-3.9" is a range of
 * release lines, and "3.9.4+" includes all later releases. Every text starts with "serves" or "refuses".
 *
 * test/e2e/log/servers.server.test.ts checks each case against servers of all release lines.
 */

/** The behaviour for each range of releases, oldest first. */
export type Servers = Readonly<Record<string, string>>

const EOF = 'refuses (EOFException)'
const OUT_OF_ORDER = 'refuses (Committed proposal cached out of order)'
const NOT_SEEN = 'serves, does not see the file'

const UP_TO_3_9 = {
  'torn-tail': { '3.4-3.9': 'serves, ignores the incomplete record' },
  'torn-tail.before-others': {
    '3.4-3.9.3': 'serves, continues with the next log',
    '3.9.4+': 'serves, continues with the next log; refuses when that leaves a gap',
  },
  drops: { '3.4-3.9': 'serves, silently drops this record and the rest of the file' },
  'drops.before-others': {
    '3.4-3.9.3': 'serves, silently drops this record and the rest of the file',
    '3.9.4+': 'serves, silently drops this record and the rest of the file; refuses when the next log leaves a gap',
  },
  checksum: { '3.4-3.9': 'refuses (CRC check failed)' },
  length: { '3.4-3.9': 'refuses (Unreasonable length)' },
  'length.-1': { '3.4-3.9': 'refuses (NullPointerException)' },
  'inner-length': { '3.4-3.9': 'refuses (Unreasonable length)' },
  'inner-length.close-session': {
    '3.4-3.5': 'serves, does not read the body of a closeSession',
    '3.6+': 'refuses (Unreasonable length); serves with closeSessionTxn.enabled=false',
  },
  'unknown-type': { '3.4-3.9': 'refuses (Unsupported Txn)' },
  magic: { '3.4-3.9': 'refuses (invalid magic number)' },
  'header-short': { '3.4-3.9': EOF },
  empty: { '3.4-3.9.2': EOF, '3.9.3+': 'serves, deletes the file' },
  'empty.before-others': { '3.4-3.9': EOF },
  'junk-behind-end': { '3.4-3.9': 'serves, never reads it' },
  gap: { '3.4-3.9.3': 'serves, silently without them', '3.9.4+': OUT_OF_ORDER },
  'gap.behind-snapshot': { '3.4-3.9': 'serves, silently without them: they follow the newest snapshot' },
  'gap.bridged': { '3.4-3.9': 'serves, starts from the snapshot' },
  'epoch-step': { '3.4-3.9': 'serves, silently without them' },
  replayed: { '3.4-3.9': 'serves, applies it again' },
  'name-mismatch': { '3.4-3.9': 'serves, replays it in the order of its file name' },
  'stray-copy': { '3.4-3.5': NOT_SEEN, '3.6+': 'serves, replays it as a log of its own' },
  'stray-copy.compressed': { '3.4-3.5': NOT_SEEN, '3.6+': 'refuses (invalid magic number): logs are not decompressed' },
  'header-field': { '3.4-3.9': 'serves, does not check it' },
  directory: { '3.4-3.9': 'refuses (FileNotFoundException)' },
} as const satisfies Readonly<Record<string, Servers>>

export type ServerCase = keyof typeof UP_TO_3_9

export const SERVERS = Object.fromEntries(
  Object.entries(UP_TO_3_9).map(([name, servers]) => [name, withLaterReleases(servers)]),
) as Readonly<Record<ServerCase, Servers>>

/** 3.10 behaves like 3.9. It gets a separate range, because the ranges are keys in the JSON output. */
export function withLaterReleases(servers: Servers): Servers {
  const [range, behaviour] = Object.entries(servers).at(-1)!
  return range.endsWith('-3.9') ? { ...servers, '3.10+': behaviour } : servers
}

/** The maximum payload size in 3.4 to 3.5.6, which add 1024 to `jute.maxbuffer`. */
export function oldPayloadLimit(juteMaxbuffer: number): number {
  return juteMaxbuffer + 1024
}

/** Adjusts the behaviour for a record whose length exceeds only the limit of older releases. */
export function refusedByOlder(servers: Servers): Servers {
  const [oldest, ...others] = Object.entries(servers)
  const [range, behaviour] = oldest!
  return {
    '3.4-3.5.6': UP_TO_3_9.length['3.4-3.9'],
    [range.replace('3.4-', '3.5.7-')]: behaviour,
    ...Object.fromEntries(others),
  }
}
