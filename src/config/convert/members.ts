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

export function convertMembers(input: MembersInput, draft: Draft): ConvertedMembers {
  const { member, layout } = input
  // Only reconfig may change a dynamic file, because servers adopt each other's membership by its version.
  if (member.dynamic !== null && layout !== 'static') return { dynamic: null, assumed: [] }
  const lines = linesOf(member)
  const { values, assumed } = addClientAddresses(input, draft)
  const convertedValue = (setting: Setting) => values.get(setting.key) ?? setting.value
  if (layout === 'dynamic') return { dynamic: moveToDynamicFile(input, lines, convertedValue, draft), assumed }
  if (member.dynamic !== null) moveToStaticFile(member, lines, convertedValue, draft)
  else for (const [key, value] of values) draft.zooCfg.set(key, value)
  return { dynamic: null, assumed }
}

const DYNAMIC_NAME = 'zoo.cfg.dynamic'
const CLIENT_ADDRESS_REASON = 'since 3.5, the client address is part of the server entry'

function linesOf({ settings, dynamic }: Member): readonly Setting[] {
  return [...settings.values(), ...(dynamic?.settings ?? [])].filter(({ key }) => isEntryKey(key))
}

type ConvertValue = (setting: Setting) => string

/** Moves the membership out of zoo.cfg and returns the contents of the dynamic file. */
function moveToDynamicFile(
  { dynamicFile }: MembersInput,
  lines: readonly Setting[],
  convertedValue: ConvertValue,
  draft: Draft,
): string {
  for (const setting of lines) {
    const { key, value } = setting
    draft.zooCfg.set(key, null)
    const newValue = convertedValue(setting)
    const moveReason = 'the membership moves to the dynamic file'
    const why = newValue === value ? moveReason : `${moveReason}; ${CLIENT_ADDRESS_REASON}`
    recordChange(draft, { key, before: value, after: `${DYNAMIC_NAME}: ${key}=${newValue}`, why })
  }
  const why = 'the membership file, which servers rewrite when the membership changes'
  setKey(draft, { key: 'dynamicConfigFile', before: null, after: dynamicFile, why })
  return lines.map((setting) => `${formatEntry(setting.key, convertedValue(setting))}\n`).join('')
}

function moveToStaticFile(
  { settings }: Member,
  lines: readonly Setting[],
  convertedValue: ConvertValue,
  draft: Draft,
): void {
  const before = settings.get('dynamicConfigFile')!.value
  setKey(draft, { key: 'dynamicConfigFile', before, after: null, why: 'the membership moves to zoo.cfg' })
  for (const setting of lines) {
    const { key, value } = setting
    setKey(draft, {
      key,
      before: `${DYNAMIC_NAME}: ${value}`,
      after: convertedValue(setting),
      why: 'moved from the dynamic file',
    })
  }
}

/** Adds a client address to the server entries that have none. */
function addClientAddresses(
  { member, others, release, layout }: MembersInput,
  draft: Draft,
): { readonly values: ReadonlyMap<string, string>; readonly assumed: readonly bigint[] } {
  const values = new Map<string, string>()
  const assumed: bigint[] = []
  // 3.4 cannot parse client addresses in server entries.
  if (release.minor === 4) return { values, assumed }

  const serversWithoutClient = [...member.ensemble.servers.values()].filter(({ client }) => client === null)
  for (const server of serversWithoutClient) {
    const serverConfig = others.find((other) => memberId(other) === server.id)
    const port = (serverConfig ?? member).settings.get('clientPort')?.value
    if (port === undefined || !/^[1-9]\d*$/.test(port)) continue
    if (serverConfig === undefined) assumed.push(server.id)
    const client = clientAddress(serverConfig?.settings.get('clientPortAddress')?.value, port)
    const { key, value: before } = server.setting
    const after = `${before};${client}`
    values.set(key, after)
    // An entry that moves is reported only once, as part of the move.
    if (layout !== 'dynamic' && member.dynamic === null) {
      recordChange(draft, { key, before, after, why: CLIENT_ADDRESS_REASON })
    }
  }

  const ownId = memberId(member)
  if (ownId !== null && values.has(`server.${ownId}`)) dropClientKeys(member, draft)
  return { values, assumed }
}

function clientAddress(host: string | undefined, port: string): string {
  return host === undefined || hostKind(host) === 'wildcard' ? port : `${bracketed(host)}:${port}`
}

/** Once the member's own entry has the client address, a second setting could only conflict with it. */
function dropClientKeys({ settings }: Member, draft: Draft): void {
  for (const key of ['clientPort', 'clientPortAddress']) {
    const before = settings.get(key)?.value
    if (before === undefined) continue
    setKey(draft, { key, before, after: null, why: 'the server entry already specifies this' })
  }
}
