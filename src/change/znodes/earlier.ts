import { isWithin } from '../../support/znode-path.ts'
import type { Access } from './access.ts'
import { isStoredAs, PERM } from './acl.ts'
import { decodeAcl } from './json.ts'
import { type Acl, comparePaths, type FoundZnode } from './model.ts'
import { loggedBatches, type ZnodeJournal } from './records.ts'
import { dataHash, type UndoEntry } from './undo-file.ts'

/** The incomplete writes of the interrupted runs of a change. */
export interface EarlierRuns {
  readonly deletes: number
  /** The missing ancestors of the subtree that were created, in top-down order. */
  readonly ancestors: readonly string[]
  /** Znodes that still lack their final value or ACL. */
  isProvisional(live: FoundZnode): boolean
  /** Znodes that were written with an ACL that may deny the caller `perm`, which is READ (default) or ADMIN. */
  hasRestrictiveAcl(path: string, perm?: number): boolean
}

/** A znode that was created without its final value or ACL. */
interface ProvisionalWrite {
  /** The hashes of all values that were written to it. */
  readonly hashes: (string | null)[]
  readonly acl: readonly Acl[]
  sets: number
}

/** Collects the writes from earlier runs of an unfinished change that a new plan cannot detect on the server. */
export async function earlierRuns(
  journal: ZnodeJournal | undefined,
  access: Access,
  signal: AbortSignal,
): Promise<EarlierRuns> {
  const provisional = new Map<string, ProvisionalWrite>()
  const denied = new Map<number, Set<string>>([PERM.read, PERM.admin].map((perm) => [perm, new Set()]))
  const ancestors = new Set<string>()
  let deletes = 0

  function noteSet(entry: Extract<UndoEntry, { op: 'set' }>): void {
    const provisionalWrite = provisional.get(entry.path)
    if (provisionalWrite === undefined) return
    provisionalWrite.hashes.push(entry.after.sha256)
    provisionalWrite.sets += entry.after.times ?? 1
  }

  function noteAcl(entry: Extract<UndoEntry, { op: 'create' | 'setacl' }>): void {
    const acl = decodeAcl(entry.after.acl)!
    if (entry.path !== journal!.data.path && isWithin(journal!.data.path, entry.path)) ancestors.add(entry.path)
    for (const [perm, paths] of denied) if (!access.grants(acl, perm)) paths.add(entry.path)
    if (entry.op === 'create' && entry.after.provisional) {
      provisional.set(entry.path, { hashes: [entry.after.sha256], acl, sets: 0 })
    }
  }

  const batches = journal === undefined ? [] : loggedBatches(journal, signal)
  for await (const { entries } of batches) {
    for (const { entry } of entries) {
      if (entry.op === 'delete') deletes++
      else if (entry.op === 'set') noteSet(entry)
      else noteAcl(entry)
    }
  }
  return {
    deletes,
    ancestors: [...ancestors].sort(comparePaths),
    hasRestrictiveAcl: (path, perm = PERM.read) => denied.get(perm)!.has(path),
    isProvisional({ path, stat, data, acl }) {
      const provisionalWrite = provisional.get(path)
      if (provisionalWrite === undefined || stat.aversion !== 0 || stat.version > provisionalWrite.sets) return false
      return provisionalWrite.hashes.includes(dataHash(data ?? null)) && isStoredAs(provisionalWrite.acl, acl)
    },
  }
}
