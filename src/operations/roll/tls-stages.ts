/* The stages between plaintext and quorum TLS, and the stage that a member is in. */
import { keysOf } from './file-membership.ts'
import type { MemberPort } from './tls-ports.ts'

export type Stage = 0 | 1 | 2 | 3

export const SETTINGS: Readonly<Record<Stage, readonly (readonly [string, string | null])[]>> = {
  0: [
    ['sslQuorum', null],
    ['portUnification', null],
  ],
  1: [
    ['sslQuorum', 'false'],
    ['portUnification', 'true'],
  ],
  2: [
    ['sslQuorum', 'true'],
    ['portUnification', 'true'],
  ],
  3: [
    ['sslQuorum', 'true'],
    ['portUnification', 'false'],
  ],
}

export const STAGE_NAMES: Readonly<Record<Stage, string>> = {
  0: 'plain only',
  1: 'speak plain, take both',
  2: 'speak TLS, take both',
  3: 'TLS only',
}

export const targetStage = ({ off }: { readonly off: boolean }): Stage => (off ? 0 : 3)

export function acceptsTls(file: Uint8Array): boolean {
  const keys = keysOf(file)
  return ['sslQuorum', 'portUnification'].some((key) => keys.get(key)?.toLowerCase() === 'true')
}

function fileStage(file: Uint8Array): Stage {
  const keys = keysOf(file)
  const usesTls = keys.get('sslQuorum')?.toLowerCase() === 'true'
  const both = keys.get('portUnification')?.toLowerCase() === 'true'
  return usesTls ? (both ? 2 : 3) : both ? 1 : 0
}

/** If the probe is inconclusive, assumes the stage with more steps left, because the file may not be in effect yet. */
export function currentStage({ protocol }: MemberPort, file: Uint8Array, off: boolean): Stage {
  if (protocol === 'plain') return 0
  if (protocol === 'tls') return 3
  if (protocol === 'both') return off ? 2 : 1
  const stage = fileStage(file)
  return stage === targetStage({ off }) ? stage : off ? 3 : 0
}

export function stagesFrom(present: readonly Stage[], off: boolean): readonly Stage[] {
  const all = (off ? [2, 1, 0] : [1, 2, 3]) as readonly Stage[]
  return all.filter((stage) => present.some((one) => isBefore(one, stage, off)))
}

export const isBefore = (one: Stage, stage: Stage, off: boolean): boolean => (off ? one > stage : one < stage)
