/*
 * Converts a member's files for another release or layout:
 *
 * 1. Keys are renamed to what the server reads, moved to java.env if only a flag works, or removed (keys.ts).
 * 2. Server entries get client addresses, and are written to zoo.cfg or the dynamic file (members.ts).
 * 3. Everything else is preserved byte for byte, including comments, order and unknown keys.
 */

import { flagAssignment } from '../jvm-env.ts'
import type { Member } from '../member.ts'
import { rewriteProperties } from '../rewrite.ts'
import type { ConfigChange, Draft } from './changes.ts'
import { convertKeys } from './keys.ts'
import { type ConvertedMembers, convertMembers, type MembersInput } from './members.ts'

export interface ConvertInput extends MembersInput {
  /** The contents of java.env, or null if there is no such file. */
  readonly env: string | null
}

export interface ConvertedMember extends ConvertedMembers {
  readonly zooCfg: Uint8Array
  readonly env: string | null
  readonly changes: readonly ConfigChange[]
  readonly manualKeys: readonly string[]
}

export function convertMember(input: ConvertInput): ConvertedMember {
  const { member, release, env } = input
  const draft: Draft = { member, zooCfg: new Map(), flags: new Map(), changes: [], manualKeys: [] }
  convertKeys(member, release, draft)
  const { dynamic, assumed } = convertMembers(input, draft)
  const zooCfg = draft.zooCfg.size === 0 ? member.properties.bytes : rewriteProperties(member.properties, draft.zooCfg)
  const { flags, changes, manualKeys } = draft
  return { zooCfg, dynamic, env: withFlags(member, env, flags), changes, assumed, manualKeys }
}

/** Returns null if java.env needs no change. */
function withFlags({ jvm }: Member, env: string | null, flags: ReadonlyMap<string, string>): string | null {
  if (flags.size === 0) return null
  let before = env ?? ''
  if (before !== '' && !before.endsWith('\n')) before += '\n'
  const lines = [...flags].map(([flag, value]) => `${flagAssignment(jvm, flag + value)}\n`)
  return `${before}# Moved from zoo.cfg, where they have no effect.\n${lines.join('')}`
}
