/*
 * Converts the membership. It is written either to zoo.cfg or to a dynamic file, and each entry gets the client
 * address that 3.5 and later expect.
 */
import { bracketed } from '../../support/host-port.ts'
import { isEntryKey } from '../ensemble.ts'
import { formatEntry } from '../java/properties.ts'
import { type Member, memberId, type Setting } from '../member.ts'
import type { Release } from '../release.ts'
import { hostKind } from '../topology.ts'
import { type Draft, recordChange, setKey } from './changes.ts'

/** `as-is` keeps the membership in its current file. */
export type Layout = 'static' | 'dynamic' | 'as-is'

export interface MembersInput {
  readonly member: Member
  /** All members whose files are available. */
  readonly others: readonly Member[]
  readonly release: Release
  readonly layout: Layout
  readonly dynamicFile: string
}

export interface ConvertedMembers {
  /** The contents of the dynamic file, or null if none is written. */
  readonly dynamic: string | null
  /** Ids of servers whose client port was assumed to be the same as in this file. */
  readonly assumed: readonly bigint[]
}

/** Edits the membership in `draft` for the requested layout, and returns the dynamic file if one is needed. */
export function convertMembers(input: MembersInput, draft: Draft): ConvertedMembers {
  const { member, layout } = input
  // Servers adopt each other's membership by its version, so only reconfig may change a dynamic file. An existing one
  // is therefore left as it is, unless the membership moves to zoo.cfg.
  if (member.dynamic !== null && layout !== 'static') return { dynamic: null, assumed: [] }

  const entries = membershipSettings(member)
  const { values: completedEntries, assumed } = addClientAddresses(input, draft)
  const convertedValue = (setting: Setting) => completedEntries.get(setting.key) ?? setting.value

  if (layout === 'dynamic') return { dynamic: moveToDynamicFile(input, entries, convertedValue, draft), assumed }
  if (member.dynamic !== null) moveToStaticFile(member, entries, convertedValue, draft)
  else for (const [key, value] of completedEntries) draft.zooCfg.set(key, value)
  return { dynamic: null, assumed }
}

const DYNAMIC_NAME = 'zoo.cfg.dynamic'
const CLIENT_ADDRESS_REASON = 'since 3.5, the client address is part of the server entry'

function membershipSettings({ settings, dynamic }: Member): readonly Setting[] {
  return [...settings.values(), ...(dynamic?.settings ?? [])].filter(({ key }) => isEntryKey(key))
}

type ConvertValue = (setting: Setting) => string

/** Moves the membership out of zoo.cfg and returns the contents of the dynamic file. */
function moveToDynamicFile(
  { dynamicFile }: MembersInput,
  entries: readonly Setting[],
  convertedValue: ConvertValue,
  draft: Draft,
): string {
  for (const setting of entries) {
    const { key, value } = setting
    draft.zooCfg.set(key, null)
    const newValue = convertedValue(setting)
    const moveReason = 'the membership moves to the dynamic file'
    const why = newValue === value ? moveReason : `${moveReason}; ${CLIENT_ADDRESS_REASON}`
    recordChange(draft, { key, before: value, after: `${DYNAMIC_NAME}: ${key}=${newValue}`, why })
  }
  const why = 'the membership file, which servers rewrite when the membership changes'
  setKey(draft, { key: 'dynamicConfigFile', before: null, after: dynamicFile, why })
  return entries.map((setting) => `${formatEntry(setting.key, convertedValue(setting))}\n`).join('')
}

function moveToStaticFile(
  { settings }: Member,
  entries: readonly Setting[],
  convertedValue: ConvertValue,
  draft: Draft,
): void {
  const before = settings.get('dynamicConfigFile')!.value
  setKey(draft, { key: 'dynamicConfigFile', before, after: null, why: 'the membership moves to zoo.cfg' })
  for (const setting of entries) {
    const { key, value } = setting
    setKey(draft, {
      key,
      before: `${DYNAMIC_NAME}: ${value}`,
      after: convertedValue(setting),
      why: 'moved from the dynamic file',
    })
  }
}

/**
 * Adds a client address to the server entries that have none, and returns their new values by key. The port comes from
 * that server's own configuration, or else is assumed to equal this member's. Also records the changes in `draft`, and
 * removes the client keys that the member's own entry replaces.
 */
function addClientAddresses(
  { member, others, release, layout }: MembersInput,
  draft: Draft,
): { readonly values: ReadonlyMap<string, string>; readonly assumed: readonly bigint[] } {
  const completedEntries = new Map<string, string>()
  const assumed: bigint[] = []
  // 3.4 cannot parse client addresses in server entries.
  if (release.minor === 4) return { values: completedEntries, assumed }

  const serversWithoutClient = [...member.ensemble.servers.values()].filter(({ client }) => client === null)
  for (const server of serversWithoutClient) {
    const ownerConfig = others.find((other) => memberId(other) === server.id)
    const port = (ownerConfig ?? member).settings.get('clientPort')?.value
    if (port === undefined || !/^[1-9]\d*$/.test(port)) continue
    if (ownerConfig === undefined) assumed.push(server.id)
    const client = clientAddress(ownerConfig?.settings.get('clientPortAddress')?.value, port)
    const { key, value: before } = server.setting
    const after = `${before};${client}`
    completedEntries.set(key, after)
    // An entry that moves is reported only once, as part of the move.
    if (layout !== 'dynamic' && member.dynamic === null) {
      recordChange(draft, { key, before, after, why: CLIENT_ADDRESS_REASON })
    }
  }

  const ownId = memberId(member)
  if (ownId !== null && completedEntries.has(`server.${ownId}`)) dropClientKeys(member, draft)
  return { values: completedEntries, assumed }
}

function clientAddress(host: string | undefined, port: string): string {
  return host === undefined || hostKind(host) === 'wildcard' ? port : `${bracketed(host)}:${port}`
}

/** Removes the client keys. Once the member's own entry has the client address, they could only conflict with it. */
function dropClientKeys({ settings }: Member, draft: Draft): void {
  for (const key of ['clientPort', 'clientPortAddress']) {
    const before = settings.get(key)?.value
    if (before === undefined) continue
    setKey(draft, { key, before, after: null, why: 'the server entry already specifies this' })
  }
}
