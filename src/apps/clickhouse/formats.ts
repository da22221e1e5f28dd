/* The values that ClickHouse writes. Statements can contain passwords, so no parser returns their text. */
import { textOf } from '../../formats/txnlog/filter.ts'
import type { HostPort } from '../../support/host-port.ts'
import { textFormat } from '../format.ts'
import { hasPrefix, type TreeNode } from '../node.ts'

/** A replica's position in the log. The znode is empty until the first entry is read, which parses as 0. */
export const POINTER = textFormat('a log position', (text) => (/^\d{0,15}$/.test(text) ? Number(text) : null))

/** Precedes the number of every mutation. */
export const NO_MUTATION = -1

/** The number of the last finished mutation. */
export const MUTATION_POINTER = textFormat('the number of a mutation', (text) => {
  if (text === '') return NO_MUTATION
  return /^\d{10}$/.test(text) ? Number(text) : null
})

export const VERSION = textFormat('a version', (text) => (/^-?\d{1,10}$/.test(text) ? Number(text) : null))

export const FLAG = textFormat('0 or 1', (text) => {
  if (text === '1') return true
  return text === '0' ? false : null
})

/** The name of the part in a ReplicatedMergeTreeQuorumEntry. */
export const QUORUM_PART = textFormat(
  'the status of a quorum insert',
  (text) => /^part_name: (.+)$/m.exec(text)?.[1] ?? null,
)

/** Parses the error code in the first line of a host's DDL result. Returns 0 for a success, or if there is no code. */
export function errorCodeIn(bytes: Uint8Array | null): number {
  if (bytes === null) return 0
  const code = /^-?\d{1,9}(?=\n)/.exec(textOf(bytes))?.[0]
  return code === undefined ? 0 : Number(code)
}

/** The native address in ReplicatedMergeTreeAddress. Null for a replica that has never been active. */
export function addressIn(bytes: Uint8Array | null): HostPort | null {
  if (bytes === null) return null
  const match = /^host: (.+)\nport: \d+\ntcp_port: (\d{1,5})$/m.exec(textOf(bytes))
  return match ? { host: match[1]!, port: Number(match[2]) } : null
}

/** Returns the operation of a ReplicatedMergeTreeLogEntry if it is one that can take hours, and null otherwise. */
export function longOperationIn(bytes: Uint8Array): 'merge' | 'mutate' | null {
  // The first line that names a type decides, so the short operations have to match too.
  const type = /^(merge|mutate|get|drop|detach|alter)$/m.exec(textOf(bytes))?.[1]
  return type === 'merge' || type === 'mutate' ? type : null
}

export interface DdlEntry {
  /** The leading keywords, such as `ALTER TABLE`. */
  readonly statement: string | null
  /** The host ids, in the format used for the names of the task's znodes. */
  readonly hosts: readonly string[]
}

const VERBS = 'CREATE|ALTER|DROP|RENAME|EXCHANGE|ATTACH|DETACH|TRUNCATE|OPTIMIZE|SYSTEM|GRANT|REVOKE|KILL|DELETE|UPDATE'
const OBJECTS = 'TABLE|DATABASE|VIEW|MATERIALIZED VIEW|DICTIONARY|FUNCTION|USER|ROLE|NAMED COLLECTION'
const STATEMENT = new RegExp(`^version: \\d+\\nquery: ((?:${VERBS})(?: (?:${OBJECTS}))?)\\b`)
/** `['HOST:PORT',…]`, once the dots and hyphens of unescaped host names are replaced. */
const HOST_LIST = /^\[(?:'[\w%]+:\d{1,5}'(?:,'[\w%]+:\d{1,5}')*)?\]$/

/** DDLLogEntry. Old releases do not escape the statement, so the last list of hosts is the real one. */
export const DDL_ENTRY = textFormat<DdlEntry>('a DDL task with a list of hosts', (text) => {
  if (!/^version: \d+\nquery: /.test(text)) return null
  const hostList = text
    .split('\n')
    .findLast((line) => line.startsWith('hosts: '))
    ?.slice('hosts: '.length)
  // The tasks of a Replicated database have no hosts, so the `initiator` line identifies them as valid.
  if (hostList === undefined) return text.includes('\ninitiator: ') ? { statement: null, hosts: [] } : null
  if (!HOST_LIST.test(hostList.replaceAll(/[.-]/g, '_'))) return null
  return { statement: STATEMENT.exec(text)?.[1] ?? null, hosts: hostList.match(/[^[\]',]+/g) ?? [] }
})

/** Reverses escapeForFileName in `HOST:PORT`. */
export function parseHostId(id: string): HostPort {
  const colon = id.lastIndexOf(':')
  const decode = (run: string): string => Buffer.from(run.replaceAll('%', ''), 'hex').toString()
  return { host: id.slice(0, colon).replaceAll(/(%[0-9a-f]{2})+/gi, decode), port: Number(id.slice(colon + 1)) }
}

const SEQUENCE_DIGITS = 10
const ASCII_ZERO = 0x30

/** The sequence numbers of the children that are named `prefix` and ten digits, in ascending order. */
export function sequenceNumbers(directory: TreeNode | undefined, prefix: string): number[] {
  const numbers: number[] = []
  directory?.eachChildName((name) => {
    if (name.length !== prefix.length + SEQUENCE_DIGITS || !hasPrefix(name, prefix)) return
    let number = 0
    for (let i = prefix.length; i < name.length; i++) {
      const digit = name[i]! - ASCII_ZERO
      if (digit < 0 || digit > 9) return
      number = number * 10 + digit
    }
    numbers.push(number)
  })
  return numbers.sort((a, b) => a - b)
}

export function sequenceName(prefix: string, number: number): string {
  return prefix + String(number).padStart(SEQUENCE_DIGITS, '0')
}

export function entriesText(count: number): string {
  return `${count} ${count === 1 ? 'entry' : 'entries'}`
}
