/* The writes of a plan, in a safe order. They are spooled, so a plan can have millions. */

import { createHash } from 'node:crypto'
import { hex64 } from '../../support/bigint.ts'
import { type Acl, type Content, type FoundZnode, record, type Tally, tally } from './model.ts'
import type { SavedCounter } from './sequence.ts'
import { createSpool, jsonItems, type Spool } from './spool.ts'

/** The maximum number of create-and-delete pairs that one change sends. */
export const MAX_PAIRS = 2_000_000

/** A counter is not inferred from a child's name alone if the sequence number is higher than this. */
export const MAX_INFERRED_SEQUENCE = 1_000_000

export interface CounterGap {
  readonly path: string
  /** The counter after the other writes of the change. */
  readonly counter: number
  /** The value that the counter must reach. */
  readonly wanted: number
}

export interface Advance extends CounterGap {
  /** The change creates the znode. */
  readonly isNew: boolean
  /** A container or TTL znode, which a server may remove at any time while it has no children. */
  readonly expires: boolean
}

export interface Parent extends Omit<Advance, 'wanted'> {
  /** Undefined if the change does not restore the znode itself. */
  readonly saved: SavedCounter | undefined
  /** The highest sequence number in the names of its created or restored children, or -1. */
  readonly highest: number
  /** The highest such number of a restored child that is below `MAX_INFERRED_SEQUENCE`, or -1. */
  readonly trusted: number
}

export class CounterPlan {
  readonly advances: Tally<Advance> = tally()
  /** Counters that are left too low with the user's consent. */
  readonly accepted: Tally<CounterGap> = tally()
  /** Counters that are too low, under an ACL that does not let the caller advance them. */
  readonly denied: Tally<CounterGap> = tally()
  /** Restored znodes whose counter the source does not record. */
  readonly unknown: Tally<string> = tally()
  /** Parents whose counter ends at or below the number in the name of a restored child. */
  readonly collisions: Tally<{ readonly path: string; readonly counter: number; readonly highest: number }> = tally()
  pairs = 0
  /** The total length of the parent paths over all pairs. */
  pathBytes = 0
  largest: Advance | undefined
  /** Whether a counter of an existing znode is advanced, which no undo can revert. */
  isPermanent = false
  private readonly spool = createSpool()
  private readonly isAccepted: boolean

  constructor(isAccepted: boolean) {
    this.isAccepted = isAccepted
  }

  /** Examines a znode after its last child. If this returns an advance, the caller passes it to `add` or `denied`. */
  examine({ saved, highest, trusted, ...parent }: Parent): Advance | undefined {
    const { path, counter } = parent
    const known = saved?.value ?? undefined
    const wanted = known ?? trusted + 1
    const isOutsideParent = saved === undefined && trusted >= 0
    // A parent outside the restored subtree has lost its counter if it is new or a child's name has a higher number.
    const isLost = isOutsideParent && (parent.isNew || wanted > counter)
    if (saved?.value === null || isLost) record(this.unknown, path)
    if (wanted > counter && !this.isAccepted) {
      if (highest >= wanted) record(this.collisions, { path, counter: wanted, highest })
      return { ...parent, wanted }
    }
    if (wanted > counter) record(this.accepted, { path, counter, wanted })
    if (highest >= counter) record(this.collisions, { path, counter, highest })
    return undefined
  }

  add(advance: Advance): void {
    const pairs = advance.wanted - advance.counter
    record(this.advances, advance)
    this.pairs += pairs
    this.pathBytes += pairs * Buffer.byteLength(advance.path)
    this.isPermanent ||= !advance.isNew
    if (this.largest === undefined || pairs > this.largest.wanted - this.largest.counter) this.largest = advance
    this.spool.append(`${JSON.stringify(advance)},`)
  }

  read(): Generator<Advance> {
    return jsonItems(this.spool)
  }

  close(): void {
    this.spool.close()
  }
}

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

/** Values are in Base64. */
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

/** The steps that have work. Counters are advanced after the deletes have freed quota, and before the final ACLs. */
export function stepsOf({ phases, counters }: EditList): (Phase | 'advance')[] {
  const all = PHASES.flatMap((phase) => (phase === 'restrict' ? (['advance', phase] as const) : phase))
  return all.filter((step) => (step === 'advance' ? counters.advances : phases[step]).count > 0)
}

export interface PhaseSummary extends Tally<{ readonly path: string; readonly bytes: number }> {
  bytes: number
}

export interface EditList {
  readonly phases: Readonly<Record<Phase, PhaseSummary>>
  readonly counters: CounterPlan
  add(phase: Phase, edit: Edit): void
  /** Gives a create that was already added a provisional ACL. */
  amend(path: string, acl: readonly Acl[]): void
  read(phase: Phase): Generator<Edit>
  /** A hash of the paths and the versions that the edits depend on. It does not cover values, which may be secret. */
  fingerprint(): string
  close(): void
}

const byPhase = <T>(factory: () => T) =>
  Object.fromEntries(PHASES.map((phase) => [phase, factory()])) as Record<Phase, T>

type Create = Extract<Edit, { op: 'create' }>

/** The compact spool format for a create whose other fields equal those of the previous create. */
type ShortCreate = readonly [path: string, data: string | null]

function sharesFields(a: Create, b: Create | undefined): boolean {
  if (a.type !== b?.type || a.ttlMs !== b.ttlMs || a.provisional !== b.provisional) return false
  const same = ({ perms, scheme, id }: Acl, i: number): boolean =>
    perms === b.acl[i]!.perms && scheme === b.acl[i]!.scheme && id === b.acl[i]!.id
  return a.acl.length === b.acl.length && a.acl.every(same)
}

/** `keepsCounters` is false if the user has accepted that sequence counters stay too low. */
export function createEditList(keepsCounters = true): EditList {
  const counters = new CounterPlan(!keepsCounters)
  const amended = new Map<string, readonly Acl[]>()
  const spools = byPhase<Spool>(createSpool)
  const phases = byPhase<PhaseSummary>(() => ({ ...tally(), bytes: 0 }))
  const hash = createHash('sha256')
  let lastCreate: Create | undefined
  return {
    phases,
    counters,
    amend(path, acl) {
      amended.set(path, acl)
    },
    add(phase, edit) {
      const bytes = dataBytes(edit)
      const seen = edit.op === 'create' ? '' : `${edit.seen.czxid} ${edit.seen.version} ${edit.seen.aversion}`
      hash.update(`${phase} ${bytes} ${seen} ${edit.path}\n`)
      record(phases[phase], { path: edit.path, bytes })
      phases[phase].bytes += bytes
      const isShort = edit.op === 'create' && sharesFields(edit, lastCreate)
      if (edit.op === 'create') lastCreate = edit
      spools[phase].append(`${JSON.stringify(isShort ? [edit.path, edit.data] : edit)},`)
    },
    *read(phase) {
      let full: Edit | undefined
      for (const item of jsonItems<Edit | ShortCreate>(spools[phase])) {
        if ('op' in item) full = item
        const edit: Edit = 'op' in item ? item : { ...(full as Create), path: item[0], data: item[1] }
        const acl = amended.size === 0 ? undefined : amended.get(edit.path)
        yield acl !== undefined && edit.op === 'create' ? { ...edit, acl, provisional: true } : edit
      }
    },
    fingerprint: () => hash.copy().digest('hex'),
    close() {
      for (const phase of PHASES) spools[phase].close()
      counters.close()
    },
  }
}

const INT_BYTES = 4
const TTL_BYTES = 8
/** The xid and the opcode. */
const REQUEST_HEADER_BYTES = 2 * INT_BYTES
/** The permissions, and the lengths of the scheme and the id. */
const ACL_ENTRY_BYTES = 3 * INT_BYTES

/** The size of a request for one write, which must not exceed jute.maxbuffer. `acl` is given for a create. */
export function requestBytes(realPath: string, valueBytes: number, acl: readonly Acl[] = [], ttl = false): number {
  const aclBytes = acl.reduce((sum, { scheme, id }) => sum + ACL_ENTRY_BYTES + Buffer.byteLength(scheme + id), 0)
  const pathAndValueBytes = INT_BYTES + Buffer.byteLength(realPath) + INT_BYTES + valueBytes
  // A create ends with the number of ACL entries, the entries and the flags. Other writes end with a version.
  const tailBytes = aclBytes === 0 ? INT_BYTES : INT_BYTES + aclBytes + INT_BYTES
  return REQUEST_HEADER_BYTES + pathAndValueBytes + tailBytes + (ttl ? TTL_BYTES : 0)
}
