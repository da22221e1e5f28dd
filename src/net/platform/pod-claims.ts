/* Finds the claims that are being deleted, before zkops deletes a pod. */

import { scriptTimeoutMs } from '../remote/time-limit.ts'
import { runWithin } from './ask.ts'
import type { Container } from './container.ts'
import type { Pod } from './kubernetes-objects.ts'
import { checkNeeds, claimsOf, deletedClaimText } from './pod-needs.ts'

/** Returns why these pods must not be deleted. Claims that this user may not read are no obstacle. */
export async function deletedClaimOf(
  pods: readonly Pod[],
  kubectl: Container['command'],
  signal: AbortSignal,
): Promise<string | undefined> {
  const claims = await checkNeeds(pods.flatMap(claimsOf), kubectl, runWithin({ timeoutMs: scriptTimeoutMs(), signal }))
  const deleted = claims.values().find(({ state }) => state === 'deleted')
  return deleted && deletedClaimText(deleted)
}
