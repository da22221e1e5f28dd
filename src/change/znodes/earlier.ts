/* Reads from the undo file what the interrupted runs of a change have written, so that a new plan can continue them. */
import { PERM } from '../../formats/txnlog/perms.ts'
import { isWithin } from '../../support/znode-path.ts'
import type { Access } from './access.ts'
import { isStoredAs } from './acl.ts'
import { decodeAcl } from './json.ts'
import { type Acl, comparePaths, type FoundZnode } from './model.ts'
import { loggedBatches, type ZnodeJournal } from './records.ts'
import { dataHash, type UndoEntry } from './undo-file.ts'

/** A znode that was created without its final value or ACL. */
interface ProvisionalWrite {
  /** The hashes of all values that were written to it. */
  readonly hashes: (string | null)[]
  readonly acl: readonly Acl[]
  /** The number of value writes since the create, which is the highest data version that they can explain. */
  sets: number
}

/** Collects the writes from earlier runs of an unfinished change that a new plan cannot detect on the server. */
export async function earlierRuns(
  journal: ZnodeJournal | undefined,
  access: Access,
  signal: AbortSignal,
): Promise<EarlierRuns> {
  const runs = new EarlierRuns(access)
  if (journal !== undefined) {
    for await (const { entries } of loggedBatches(journal, signal)) {
      for (const { entry } of entries) runs.add(entry, journal.data.path)
    }
  }
  return runs
}

/** The incomplete writes of the interrupted runs of a change. */
export class EarlierRuns {
  /** The number of deletes that the runs have logged. */
  deletes = 0
  readonly #access: Access
  readonly #provisionalWrites = new Map<string, ProvisionalWrite>()
  readonly #deniedPathsByPerm = new Map<number, Set<string>>([
    [PERM.read, new Set()],
    [PERM.admin, new Set()],
  ])
  readonly #ancestors = new Set<string>()

  constructor(access: Access) {
    this.#access = access
  }

  /** `root` is the subtree of the change. A path above it is an ancestor that the change has created. */
  add(entry: UndoEntry, root: string): void {
    if (entry.op === 'delete') {
      this.deletes++
    } else if (entry.op === 'set') {
      this.#recordValueWrite(entry)
    } else {
      if (entry.path !== root && isWithin(root, entry.path)) this.#ancestors.add(entry.path)
      this.#recordCreateOrSetAcl(entry)
    }
  }

  /** The missing ancestors of the subtree that were created, in top-down order. */
  get ancestors(): readonly string[] {
    return [...this.#ancestors].sort(comparePaths)
  }

  /** Whether the znode was written with an ACL that may deny the caller `perm`, which is READ or ADMIN. */
  hasRestrictiveAcl(path: string, perm: number = PERM.read): boolean {
    return this.#deniedPathsByPerm.get(perm)!.has(path)
  }

  #recordValueWrite(entry: Extract<UndoEntry, { op: 'set' }>): void {
    const provisionalWrite = this.#provisionalWrites.get(entry.path)
    if (provisionalWrite === undefined) return
    provisionalWrite.hashes.push(entry.after.sha256)
    provisionalWrite.sets += entry.after.times ?? 1
  }

  #recordCreateOrSetAcl(entry: Extract<UndoEntry, { op: 'create' | 'setacl' }>): void {
    const acl = decodeAcl(entry.after.acl)!
    for (const [perm, paths] of this.#deniedPathsByPerm) if (!this.#access.grants(acl, perm)) paths.add(entry.path)
    if (entry.op === 'create' && entry.after.provisional) {
      this.#provisionalWrites.set(entry.path, { hashes: [entry.after.sha256], acl, sets: 0 })
    }
  }

  /** Whether an earlier run created the znode without its final value or ACL, and no other client has changed it. */
  isProvisional({ path, stat, data, acl }: FoundZnode): boolean {
    const provisionalWrite = this.#provisionalWrites.get(path)
    // Any ACL change, or more value writes than were logged, means that the znode has left its provisional state.
    if (provisionalWrite === undefined || stat.aversion !== 0 || stat.version > provisionalWrite.sets) return false
    return provisionalWrite.hashes.includes(dataHash(data ?? null)) && isStoredAs(provisionalWrite.acl, acl)
  }
}
