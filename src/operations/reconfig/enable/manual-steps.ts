/* The instructions with which an operator enables reconfig by hand. */

import { inRestartOrder } from '../../../change/restart/order.ts'
import { formatEntry } from '../../../config/java/properties.ts'
import { SUPER_DIGEST_KEY } from '../../../config/super-digest.ts'
import type { Target } from '../../../ensemble/inventory/target.ts'
import type { Int } from '../../../support/json-types.ts'
import type { Restart } from './edits.ts'

export interface ManualStep {
  /** The member's id, or null for a step that concerns the whole ensemble. */
  readonly server: Int | null
  readonly instruction: string
  /** @description The lines to set in the member's zoo.cfg. */
  readonly lines: readonly string[]
}

/** Lists the manual edits and the restart order, for when zkops cannot edit the files or restart the members. */
export function manualSteps(restarts: readonly Restart[], { servers }: Target): readonly ManualStep[] {
  const restartsByMember = new Map(restarts.map((restart) => [restart.member, restart]))
  const steps = inRestartOrder([...restartsByMember.keys()]).flatMap((member) =>
    stepsForMember(restartsByMember.get(member)!, servers),
  )
  return [
    step(null, 'Check that each server can write to the directory of its zoo.cfg, where it will store the membership.'),
    ...steps,
    step(null, 'Verify the result: zkops reconfig enable'),
  ]
}

function stepsForMember(
  { member, edits, file, propertiesSeen }: Restart,
  servers: Target['servers'],
): readonly ManualStep[] {
  const { id, name, state, address } = member
  const config = servers.find((server) => server.id === id)?.config ?? 'zoo.cfg'
  const lines = [...edits].map(([key, value]) => formatEntry(key, value))
  const mayHaveSuperuser = edits.has(SUPER_DIGEST_KEY) && (file === null || !propertiesSeen)
  const caution = mayHaveSuperuser ? ' (omit superDigest if the file or a JVM flag already sets one)' : ''
  const myid = `Write ${id} to the file myid in ${file?.get('dataDir') ?? 'the dataDir'} of ${name}.`
  const leaderNote = state === 'leading' ? ', the leader,' : ''

  const memberSteps: ManualStep[] = []
  if (state === 'standalone') memberSteps.push(step(id, myid))
  if (lines.length > 0) {
    memberSteps.push(step(id, `On ${name} (${address.host}), set these lines in ${config}${caution}:`, lines))
  }
  memberSteps.push(step(id, `Restart ${name}${leaderNote} and wait until srvr reports a Mode.`))
  return memberSteps
}

function step(server: number | null, instruction: string, lines: readonly string[] = []): ManualStep {
  return { server, instruction, lines }
}
