/*
 * The owners of a StatefulSet's fields (`managedFields`). A patch takes over each field that it writes, even if a later
 * one restores the value, and a server-side apply of the earlier owner then fails with a conflict. Pure.
 */

import type { FieldOwner } from './kubernetes-objects.ts'

/** The name under which a hold changes the set. */
export const FIELD_MANAGER = 'zkops'

const keyOf = ({ manager, operation, subresource = '' }: FieldOwner): string => `${manager} ${operation} ${subresource}`

/** The owners from before a hold. A manager that has written to the set since then keeps the fields that it has now. */
export function ownersAfterHold(
  recorded: readonly FieldOwner[],
  current: readonly FieldOwner[],
): readonly FieldOwner[] {
  const others = current.filter(({ manager }) => manager !== FIELD_MANAGER)
  const recordOf = (owner: FieldOwner): FieldOwner | undefined =>
    recorded.find((earlier) => keyOf(earlier) === keyOf(owner) && earlier.time === owner.time)
  const wasEdited = others.some((owner) => owner.subresource !== 'status' && recordOf(owner) === undefined)
  // An owner vanishes with its last field. After someone else's edit, it is unknown who has taken that.
  const vanished = wasEdited
    ? []
    : recorded.filter((earlier) => !others.some((owner) => keyOf(owner) === keyOf(earlier)))
  return [...others.map((owner) => recordOf(owner) ?? owner), ...vanished]
}
