/* Simulates how a starting member checks its epoch files after loading the data (QuorumPeer.loadDataBase). */
import { hasBehavior } from '../../../config/patch-releases.ts'
import { isSince, type Release } from '../../../config/release.ts'
import type { EpochFiles, EpochValue } from './files.ts'

/**
 * `tmp`: currentEpoch.tmp replaces an epoch that is too low.
 * `marker`: updatingEpoch is supported (3.4.6 to 3.4.14). `plain`: neither.
 */
export type EpochRules = 'tmp' | 'marker' | 'plain'

export function epochRulesOf(release: Release): EpochRules {
  if (hasBehavior(release, 'readsTemporaryEpoch')) return 'tmp'
  return release.line === '3.4' && isSince(release, '3.4.6') ? 'marker' : 'plain'
}

export type EpochStart =
  | {
      readonly outcome: 'serves'
      readonly current: bigint
      readonly accepted: bigint
      /** The server's log messages about values that do not come from the epoch files. */
      readonly notes: readonly string[]
    }
  | { readonly outcome: 'refuses'; readonly why: RefusedEpoch; readonly message: string; readonly file: string }

export type RefusedEpoch = 'unreadable' | 'hidden' | 'current-behind' | 'accepted-behind'

/** The last argument is the directory as the server's messages name it. */
export function simulateEpochCheck(
  files: EpochFiles,
  lastZxid: bigint,
  rules: EpochRules,
  directory: string,
): EpochStart {
  const zxidEpoch = signedEpochOf(lastZxid)
  const notes: string[] = []
  const epochIn = (name: 'currentEpoch' | 'acceptedEpoch', epoch: Exclude<EpochValue, BadEpoch>): bigint => {
    if (epoch.state === 'value') return epoch.value
    notes.push(`${name} not found! Creating with a reasonable default of ${zxidEpoch}`)
    return zxidEpoch
  }
  if (files.current.state === 'bad') return unreadable(files.current, `${directory}/currentEpoch`)
  let current = epochIn('currentEpoch', files.current)
  const tmp = rules === 'tmp' ? files.currentTmp : ({ state: 'missing' } as const)
  if (zxidEpoch > current) {
    const file = `${directory}/currentEpoch.tmp`
    if (tmp.state === 'bad') return unreadable(tmp, file)
    if (tmp.state === 'hidden') return { outcome: 'refuses', why: 'hidden', message: `${file} (${tmp.why})`, file }
    if (tmp.state === 'value') {
      current = tmp.value
      notes.push(`currentEpoch.tmp found. Setting current epoch to ${current}.`)
    } else if (rules === 'marker' && files.updating) {
      current = zxidEpoch
    } else {
      const message = `The current epoch, ${javaHex(current)}, is older than the last zxid, ${BigInt.asIntN(64, lastZxid)}`
      return { outcome: 'refuses', why: 'current-behind', message, file: `${directory}/currentEpoch` }
    }
  }
  if (files.accepted.state === 'bad') return unreadable(files.accepted, `${directory}/acceptedEpoch`)
  const accepted = epochIn('acceptedEpoch', files.accepted)
  if (accepted >= current) return { outcome: 'serves', current, accepted, notes }
  const message = `The accepted epoch, ${javaHex(accepted)} is less than the current epoch, ${javaHex(current)}`
  return { outcome: 'refuses', why: 'accepted-behind', message, file: `${directory}/acceptedEpoch` }
}

/** The epoch of a zxid, signed as in the server. */
export function signedEpochOf(zxid: bigint): bigint {
  return BigInt.asIntN(64, zxid) >> 32n
}

type BadEpoch = EpochValue & { readonly state: 'bad' }

function unreadable({ text }: BadEpoch, file: string): EpochStart {
  return { outcome: 'refuses', why: 'unreadable', message: `Found ${text ?? 'null'} in ${file}`, file }
}

/** Long.toHexString. */
function javaHex(value: bigint): string {
  return BigInt.asUintN(64, value).toString(16)
}
