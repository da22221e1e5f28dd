/* Recognizes a member that was started without its server list, and so writes a history of its own. */

import { type Ensemble, votersOf } from '../config/ensemble.ts'

/**
 * The voters of the ensemble that a standalone server has left, from its /zookeeper/config. Empty if it has left none.
 * The commands that give a standalone server the data of an ensemble clear that znode.
 */
export function formerVoters(stored: Ensemble | null): readonly number[] {
  const voters = stored === null ? [] : votersOf(stored)
  return voters.length > 1 ? voters.map(({ id }) => Number(id)) : []
}

export const splitOffText = (server: string, voters: readonly number[]): string =>
  `${server} runs standalone, but its data is that of an ensemble with the voters ${voters.join(', ')}`
