/*
 * The stages between plaintext and quorum TLS, and the stage that a member is in. Enabling TLS passes through them in
 * ascending order. `off` means that TLS is being disabled, which reverses the order.
 */

import { enables } from '../../../config/file-membership.ts'
import type { ElectionPort } from '../../../ensemble/network/election-port.ts'

export type Stage = 0 | 1 | 2 | 3

const PLAIN_ONLY = 0
/** In the two middle stages, a member accepts both protocols. */
export const SENDS_PLAIN = 1
export const SENDS_TLS = 2
const TLS_ONLY = 3

export const SETTINGS: Readonly<Record<Stage, Readonly<Record<string, string | null>>>> = {
  [PLAIN_ONLY]: { sslQuorum: null, portUnification: null },
  [SENDS_PLAIN]: { sslQuorum: 'false', portUnification: 'true' },
  [SENDS_TLS]: { sslQuorum: 'true', portUnification: 'true' },
  [TLS_ONLY]: { sslQuorum: 'true', portUnification: 'false' },
}

export const STAGE_NAMES: Readonly<Record<Stage, string>> = {
  [PLAIN_ONLY]: 'plain only',
  [SENDS_PLAIN]: 'speak plain, take both',
  [SENDS_TLS]: 'speak TLS, take both',
  [TLS_ONLY]: 'TLS only',
}

export const targetStage = ({ off }: { readonly off: boolean }): Stage => (off ? PLAIN_ONLY : TLS_ONLY)

export function acceptsTls(file: Uint8Array): boolean {
  return fileStage(file) !== PLAIN_ONLY
}

function fileStage(file: Uint8Array): Stage {
  const acceptsBoth = enables(file, 'portUnification')
  if (enables(file, 'sslQuorum')) return acceptsBoth ? SENDS_TLS : TLS_ONLY
  return acceptsBoth ? SENDS_PLAIN : PLAIN_ONLY
}

/** If the probe is inconclusive, assumes the stage with more steps left, because the file may not be in effect yet. */
export function currentStage({ protocol }: ElectionPort, file: Uint8Array, off: boolean): Stage {
  if (protocol === 'plain') return PLAIN_ONLY
  if (protocol === 'tls') return TLS_ONLY
  if (protocol === 'both') return off ? SENDS_TLS : SENDS_PLAIN
  const stage = fileStage(file)
  if (stage === targetStage({ off })) return stage
  return off ? TLS_ONLY : PLAIN_ONLY
}

/** The stages that at least one member still has to reach, in order. */
export function stagesFrom(present: readonly Stage[], off: boolean): readonly Stage[] {
  const all: readonly Stage[] = off ? [SENDS_TLS, SENDS_PLAIN, PLAIN_ONLY] : [SENDS_PLAIN, SENDS_TLS, TLS_ONLY]
  return all.filter((stage) => present.some((current) => isBefore(current, stage, off)))
}

export const isBefore = (current: Stage, stage: Stage, off: boolean): boolean =>
  off ? current > stage : current < stage
