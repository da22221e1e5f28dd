import { type Conflict, type Tally, tally } from './model.ts'

/** The results of planning other than the edits. Plain strings are paths. */
export interface Observations {
  readonly conflicts: Tally<Conflict>
  /** Writes for which the caller lacks permission. */
  readonly denied: Tally<Conflict>
  /** Znodes whose content is needed but unreadable. */
  readonly unreadable: Tally<string>
  /** Znodes that are not deleted because they still have a child. */
  readonly notEmpty: Tally<string>
  /** Ephemerals that are deleted. */
  readonly ephemerals: Tally<string>
  /** Ephemerals that are not recreated. */
  readonly skippedEphemerals: Tally<string>
  /** ACLs that are saved or written without their digest hashes. */
  readonly masked: Tally<string>
  /** Container and TTL znodes whose type the server does not support. */
  readonly unsupported: Tally<string>
  readonly tooLarge: Tally<string>
  /** Znodes that are created with an additional ACL entry for the caller. */
  readonly provisional: Tally<string>
  /** Missing parents that are created. */
  readonly parents: Tally<string>
  /** The create-and-delete pairs with which an undo would restore the counters of the deleted znodes. */
  pairsToUndo: number
  /** The parent of the chroot, if the chroot is to be created and that parent does not exist. */
  missingAboveChroot?: string
}

export function createObservations(): Observations {
  return {
    conflicts: tally(),
    denied: tally(),
    unreadable: tally(),
    notEmpty: tally(),
    ephemerals: tally(),
    skippedEphemerals: tally(),
    masked: tally(),
    unsupported: tally(),
    tooLarge: tally(),
    provisional: tally(),
    parents: tally(),
    pairsToUndo: 0,
  }
}
