/*
 * Collects the writes of a plan by phase. Each phase is spooled as JSON, so a plan can have millions of writes. Most
 * creates differ from the previous one only in path and value, and are stored in a short form.
 */

import { createHash } from 'node:crypto'
import { CounterPlan } from './counter-plan.ts'
import { dataBytes, type Edit, PHASES, type Phase } from './edits.ts'
import type { Acl } from './model.ts'
import { createSpool, jsonItems, type Spool } from './spool.ts'
import { record, type Tally, tally } from './tally.ts'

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

/** The steps that have work. Counters are advanced after the deletes have freed quota, and before the final ACLs. */
export function stepsOf({ phases, counters }: EditList): (Phase | 'advance')[] {
  const steps = PHASES.flatMap((phase) => (phase === 'restrict' ? (['advance', phase] as const) : phase))
  return steps.filter((step) => (step === 'advance' ? counters.advances : phases[step]).count > 0)
}

const byPhase = <T>(factory: () => T) =>
  Object.fromEntries(PHASES.map((phase) => [phase, factory()])) as Record<Phase, T>

type Create = Extract<Edit, { op: 'create' }>

/** The compact spool format for a create whose other fields equal those of the previous create. */
type ShortCreate = readonly [path: string, data: string | null]

function differsOnlyInPathAndData(a: Create, b: Create | undefined): boolean {
  if (a.type !== b?.type || a.ttlMs !== b.ttlMs || a.provisional !== b.provisional) return false
  const isSameAclEntry = ({ perms, scheme, id }: Acl, i: number): boolean =>
    perms === b.acl[i]!.perms && scheme === b.acl[i]!.scheme && id === b.acl[i]!.id
  return a.acl.length === b.acl.length && a.acl.every(isSameAclEntry)
}

/** `keepsCounters` is false if the user has accepted that sequence counters stay too low. */
export function createEditList(keepsCounters = true): EditList {
  const counters = new CounterPlan(!keepsCounters)
  const amendedAcls = new Map<string, readonly Acl[]>()
  const spools = byPhase<Spool>(createSpool)
  const phases = byPhase<PhaseSummary>(() => ({ ...tally(), bytes: 0 }))
  const hash = createHash('sha256')
  let lastCreate: Create | undefined
  return {
    phases,
    counters,
    amend(path, acl) {
      amendedAcls.set(path, acl)
    },
    add(phase, edit) {
      const bytes = dataBytes(edit)
      const expectedVersions =
        edit.op === 'create' ? '' : `${edit.seen.czxid} ${edit.seen.version} ${edit.seen.aversion}`
      hash.update(`${phase} ${bytes} ${expectedVersions} ${edit.path}\n`)
      record(phases[phase], { path: edit.path, bytes })
      phases[phase].bytes += bytes
      const isShort = edit.op === 'create' && differsOnlyInPathAndData(edit, lastCreate)
      if (edit.op === 'create') lastCreate = edit
      // The spool holds comma-separated JSON values, which `jsonItems` reads back.
      spools[phase].append(`${JSON.stringify(isShort ? [edit.path, edit.data] : edit)},`)
    },
    *read(phase) {
      let lastFullEdit: Edit | undefined
      for (const spooledEdit of jsonItems<Edit | ShortCreate>(spools[phase])) {
        // A `ShortCreate` has no `op`, and takes its other fields from the last full edit, which is always a create.
        if ('op' in spooledEdit) lastFullEdit = spooledEdit
        const edit: Edit =
          'op' in spooledEdit
            ? spooledEdit
            : { ...(lastFullEdit as Create), path: spooledEdit[0], data: spooledEdit[1] }
        const acl = amendedAcls.size === 0 ? undefined : amendedAcls.get(edit.path)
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
