import { AccessChanges, NewAccess } from './access-notes.ts'
import type { Conflict } from './model.ts'
import { type Tally, tally } from './tally.ts'

/** The results of planning other than the edits. Plain strings are paths. */
export class Observations {
  readonly conflicts: Tally<Conflict> = tally()
  readonly accessChanges = new AccessChanges()
  readonly newAccess = new NewAccess()
  /** Writes for which the caller lacks permission. */
  readonly denied: Tally<Conflict> = tally()
  /** Znodes whose content is needed but unreadable. */
  readonly unreadable: Tally<string> = tally()
  /** Znodes that are not deleted because they still have a child. */
  readonly notEmpty: Tally<string> = tally()
  /** Ephemerals that are deleted. */
  readonly ephemerals: Tally<string> = tally()
  /** Ephemerals that are not recreated. */
  readonly skippedEphemerals: Tally<string> = tally()
  /** ACLs that are saved or written without their digest hashes. */
  readonly masked: Tally<string> = tally()
  /** Container and TTL znodes whose type the server does not support. */
  readonly unsupported: Tally<string> = tally()
  readonly tooLarge: Tally<string> = tally()
  /** Znodes that are created with an additional ACL entry for the caller. */
  readonly provisional: Tally<string> = tally()
  /** Those of them that this entry would open to every client, because the caller has no login. */
  readonly opened: Tally<string> = tally()
  /** New znodes that get the ACL of a protected ancestor. */
  readonly inherited: Tally<string> = tally()
  /** The first new znode that needs the ACL of an ancestor, which is unreadable or masked. */
  hiddenAcl?: { readonly path: string; readonly ancestor: string }
  /** Missing parents that are created. */
  readonly parents: Tally<string> = tally()
  /** The create-and-delete pairs with which an undo would restore the counters of the deleted znodes. */
  pairsToUndo = 0
  /** The parent of the chroot, if the chroot is to be created and that parent does not exist. */
  missingAboveChroot?: string
}
