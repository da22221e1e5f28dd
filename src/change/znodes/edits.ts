/* An edit is one planned write to a znode. Edits are grouped into phases, which run in a safe order. */

import { hex64 } from '../../support/bigint.ts'
import type { Acl, Content, FoundZnode } from './model.ts'

/** The state of a znode in the plan. The write is conditional on it. */
export interface ExpectedState {
  /** In hexadecimal. Null for a znode that the same change creates. */
  readonly czxid: string | null
  readonly version: number
  readonly aversion: number
  readonly acl: readonly Acl[]
  readonly bytes: number
}

export function expectedStateOf({ stat, acl }: FoundZnode): ExpectedState {
  return { czxid: hex64(stat.czxid), version: stat.version, aversion: stat.aversion, acl, bytes: stat.dataLength }
}

export const expectedStateOfNew = (acl: readonly Acl[]): ExpectedState => ({
  czxid: null,
  version: 0,
  aversion: 0,
  acl,
  bytes: 0,
})

/** One planned write. `data` is in Base64, and `seen` is the state that the znode must still have. */
export type Edit = { readonly path: string } & (
  | ({
      readonly op: 'create'
      readonly data: string | null
      /** Later edits give the znode its final value or ACL. */
      readonly provisional: boolean
    } & Omit<Content, 'data' | 'counter' | 'version'>)
  | {
      readonly op: 'set'
      readonly data: string | null
      readonly seen: ExpectedState
      /** How many times one transaction writes the value, to raise the data version (default: 1). */
      readonly times?: number
      /** A later edit writes the znode again. */
      readonly isInterim?: boolean
    }
  | { readonly op: 'setacl'; readonly acl: readonly Acl[]; readonly seen: ExpectedState }
  | {
      readonly op: 'delete'
      readonly seen: ExpectedState
      readonly hadChildren: boolean
      /** The sequence counter in the undo file, once the entry is written. */
      readonly savedCounter?: number
    }
)

export const writeCountOf = (edit: Edit): number => (edit.op === 'set' ? (edit.times ?? 1) : 1)

export const dataToBase64 = (data: Uint8Array | null): string | null =>
  data === null ? null : Buffer.from(data.buffer, data.byteOffset, data.byteLength).toString('base64')

export const dataFromBase64 = (data: string | null): Buffer | null =>
  data === null ? null : Buffer.from(data, 'base64')

/** The size of the value that an edit writes or deletes. */
export function dataBytes(edit: Edit): number {
  if (edit.op === 'setacl') return 0
  return edit.op === 'delete' ? edit.seen.bytes : Buffer.byteLength(edit.data ?? '', 'base64')
}

/** ACLs that grant the caller access are set first, and all others last, so that no ACL blocks a later write. */
export const PHASES = ['grant', 'create', 'set', 'delete', 'restrict'] as const
export type Phase = (typeof PHASES)[number]
