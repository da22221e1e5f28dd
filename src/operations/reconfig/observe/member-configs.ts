/* Reads each member's configuration, and the pending proposals that are stored on this machine. */

import { existsSync, readFileSync } from 'node:fs'
import type { Access } from '../../../ensemble/access.ts'
import type { Target } from '../../../ensemble/inventory/target.ts'
import { configZnode } from '../../../net/observe/from-client.ts'
import { type Membership, membershipOf } from '../../../net/observe/membership.ts'
import { idOf, type ObservedMember } from '../../../net/observe/model.ts'
import { listDifferences } from '../../../net/observe/server-lists.ts'

export interface MemberConfig {
  /** -1 if the id is unknown. */
  readonly id: number
  readonly member: ObservedMember
  /** Null if it could not be read. Version 0 marks a static list, which is used while reconfig is disabled. */
  readonly membership: Membership | null
}

function sessionPort({ clientPort, securePort }: ObservedMember['address'], { tls }: Access): number | null {
  if (tls === null) return clientPort
  // With TLS, the port of a member that was reached in plaintext is a guess and may lead to another server.
  return clientPort === null ? securePort : null
}

/** Uses the observed configuration if it has a version, and otherwise opens a session with this member. */
export async function configOf(member: ObservedMember, access: Access, signal: AbortSignal): Promise<MemberConfig> {
  const id = idOf(member) ?? -1
  const observedList = member.answer?.membership ?? null
  if (observedList?.version != null || member.answer === null) return { id, member, membership: observedList }
  const { address } = member
  const port = sessionPort(address, access)
  if (port === null || member.answer.version?.startsWith('3.4.') === true) return { id, member, membership: null }
  const deadline = performance.now() + access.timeoutMs
  const reply = await configZnode({ ...access, address, deadline, signal }).catch(() => null)
  signal.throwIfAborted()
  const znodeList = reply?.membership ?? null
  // Without reconfig, only followers update the znode. A server that has led since startup keeps its snapshot's value.
  const isZnodeStale = znodeList?.version === 0n && observedList !== null && member.answer.state === 'leading'
  return { id, member, membership: isZnodeStale ? { ...observedList, version: 0n } : znodeList }
}

export function newestOf(configs: readonly MemberConfig[]): Membership | null {
  const versioned = configs.flatMap(({ membership }) => (membership?.version == null ? [] : [membership]))
  return versioned.sort((a, b) => (a.version! < b.version! ? 1 : -1))[0] ?? null
}

/**
 * Lists the entries that only one configuration has. Returns null if they match, and an empty list if only the versions
 * differ. Static lists (version 0) are compared loosely, because each may have a client address only in the member's
 * own entry.
 */
export function differencesOf(memberList: Membership, committed: Membership): readonly string[] | null {
  const areStatic = memberList.version === 0n && committed.version === 0n
  const entries = areStatic ? listDifferences(memberList, committed) : entryDifferences(memberList, committed)
  return entries.length === 0 && memberList.version === committed.version ? null : entries
}

function entryDifferences(memberList: Membership, committed: Membership): readonly string[] {
  const ownEntries = memberList.text.split('\n')
  const committedEntries = committed.text.split('\n')
  return [
    ...committedEntries.filter((line) => !ownEntries.includes(line)).map((line) => `missing: ${line}`),
    ...ownEntries.filter((line) => !committedEntries.includes(line)).map((line) => `extra: ${line}`),
  ]
}

export interface Proposal {
  readonly member: number | null
  readonly file: string
  readonly version: bigint
}

/** Reads the .dynamic.next files on this machine, in which servers keep a proposed membership until its commit. */
export function proposalsOf({ source, servers }: Target): readonly Proposal[] {
  const files =
    source.kind === 'config'
      ? [{ member: null, config: source.file }]
      : servers.flatMap(({ id, config }) => (config === null ? [] : [{ member: id, config }]))
  return files.flatMap(({ member, config }) => {
    const file = `${config}.dynamic.next`
    if (!existsSync(file)) return []
    const { version } = membershipOf(readFileSync(file, 'latin1').split('\n'), 'file') ?? { version: null }
    return [{ member, file, version: version ?? 0n }]
  })
}
