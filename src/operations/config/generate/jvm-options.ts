/* Validates --heap and --jvm-flag of config generate. They are spelled as for roll config. Pure. */

import { redactJvmFlag } from '../../../config/disclosure.ts'
import type { ValueInputs } from '../../../config/profiles/generated-value.ts'
import { heapExcess, memberFacts } from '../../../config/profiles/memory.ts'
import { heapBytesOf, isSecretFlag, MAX_HEAP } from '../../../hosts/launcher/flags.ts'
import { requestedFlags } from '../../../hosts/launcher/requested-flags.ts'
import { ZkopsError } from '../../../support/errors.ts'
import type { GenerateOptions } from './generate.ts'

/** The flags are written between double quotes, where a shell expands these. */
const EXPANDED_CHARACTER = /[$`]/

/** Throws `usage`. */
export function jvmOptionsOf({
  heap,
  jvmFlags = [],
}: Pick<GenerateOptions, 'heap' | 'jvmFlags'>): Pick<ValueInputs, 'heapBytes' | 'jvmFlags'> {
  const { [MAX_HEAP]: heapFlag, ...others } = requestedFlags({ heap, set: jvmFlags, unset: [] })
  const expanded = jvmFlags.find((flag) => EXPANDED_CHARACTER.test(flag))
  if (expanded !== undefined) {
    throw new ZkopsError('usage', `invalid JVM flag "${redactJvmFlag(expanded)}": $ and \` are not supported`)
  }
  const secretFlag = jvmFlags.find(isSecretFlag)
  if (secretFlag !== undefined) throw secretFlagError(secretFlag)
  return {
    heapBytes: heapBytesOf(heapFlag) ?? undefined,
    jvmFlags: Object.values(others).flatMap((flag) => flag ?? []),
  }
}

function secretFlagError(flag: string): ZkopsError {
  const key = /^-Dzookeeper\.([^=]+)=/.exec(flag)?.[1]
  const message = `invalid JVM flag "${redactJvmFlag(flag)}": every user of a host could read it in the process list`
  const hint =
    key === undefined ? 'Put the secret into a file that only the server can read.' : `Pass --set ${key}=VALUE.`
  return new ZkopsError('usage', message, { hint })
}

/** Throws `usage` if --heap exceeds --ram. Without --ram, only a container is limited to the memory of the profile. */
export function checkHeap({ heapBytes, facts, profile, members }: ValueInputs, isContainer: boolean): void {
  const membersPerHost = Math.max(...members.map(({ hostMembers }) => hostMembers))
  const ramBytes = memberFacts(facts, membersPerHost).ramBytes ?? (isContainer ? profile.ramBytes : undefined)
  if (heapBytes === undefined || ramBytes === undefined) return
  const excess = heapExcess(heapBytes, null, ramBytes)
  if (!excess?.exceedsMemory) return
  throw new ZkopsError('usage', excess.message, { hint: 'Pass a smaller --heap, or a larger --ram.' })
}
