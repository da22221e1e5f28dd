/* Lists the manual edits and the restart order, for when zkops cannot edit the files or restart the members. */

import { inRestartOrder } from '../../../change/restart/gates.ts'
import { formatEntry } from '../../../config/java/properties.ts'
import { SUPER_DIGEST_KEY } from '../../../config/super-digest.ts'
import type { Target } from '../../../ensemble/inventory/target.ts'
import type { Refusal } from '../../../support/change.ts'
import type { Int } from '../../../support/json-types.ts'
import type { Restart } from './edits.ts'

export interface ManualStep {
  /** The member's id, or null for a step that concerns the whole ensemble. */
  readonly server: Int | null
  readonly instruction: string
  /** @description The lines to set in the member's zoo.cfg. */
  readonly lines: readonly string[]
}

export const NO_EXECUTOR: Refusal = {
  code: 'refused.no-executor',
  why: 'cannot edit and restart the members: zkops.yaml must list them with "restart", and with "exec" if they are remote or else "config" (see "zkops help add-a-member"). Add those fields, or follow the manual steps',
  counterexample: null,
}

export function manualSteps(restarts: readonly Restart[], { servers, flags }: Target): readonly ManualStep[] {
  const steps = inRestartOrder(restarts.map(({ member }) => member)).flatMap((member): readonly ManualStep[] => {
    const { edits, file, propertiesSeen } = restarts.find((restart) => restart.member === member)!
    const { id, name, state, address } = member
    const step = (instruction: string, lines: readonly string[] = []): ManualStep => ({
      server: id,
      instruction,
      lines,
    })
    const config = servers.find((server) => server.id === id)?.config ?? 'zoo.cfg'
    const lines = [...edits].map(([key, value]) => formatEntry(key, value))
    const unchecked = edits.has(SUPER_DIGEST_KEY) && (file === null || !propertiesSeen)
    const caution = unchecked ? ' (omit superDigest if the file or a JVM flag already sets one)' : ''
    const myid = `Write ${id} to the file myid in ${file?.get('dataDir') ?? 'the dataDir'} of ${name}.`
    return [
      ...(state === 'standalone' ? [step(myid)] : []),
      ...(lines.length === 0
        ? []
        : [step(`On ${name} (${address.host}), set these lines in ${config}${caution}:`, lines)]),
      step(`Restart ${name}${state === 'leading' ? ', the leader,' : ''} and wait until srvr reports a Mode.`),
    ]
  })
  const general = (instruction: string): ManualStep => ({ server: null, instruction, lines: [] })
  return [
    general('Check that each server can write to the directory of its zoo.cfg, where it will store the membership.'),
    ...steps,
    general(`Verify the result: zkops reconfig enable${flags}`),
  ]
}
