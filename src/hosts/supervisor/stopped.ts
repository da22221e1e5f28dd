/* Decides whether a server has stopped, for rolls, repairs, restores and removals alike. */
import { clock } from '../../support/clock.ts'
import { ZkopsError } from '../../support/errors.ts'
import type { Sighting } from './model.ts'

export type StoppedAnswer = 'yes' | 'no' | 'unknown'

/** Each question is asked only if those before it leave the answer open. */
export interface StopEvidence {
  /** Whether the server answers a query. */
  responds(): Promise<boolean>
  sighting(): Promise<Sighting | undefined>
  /** Null if its host does not respond. */
  isPortOpen(): Promise<boolean | null>
}

const POLL_MS = 100

/** A server that loads its data has no open port, and an open port may be that of a proxy, so the host comes first. */
export async function hasStopped(evidence: StopEvidence): Promise<StoppedAnswer> {
  if (await evidence.responds()) return 'no'
  const sighting = await evidence.sighting()
  if (sighting === 'runs') return 'no'
  if (sighting === 'absent') return 'yes'
  const isPortOpen = await evidence.isPortOpen()
  if (isPortOpen === null) return sighting === undefined ? 'unknown' : 'yes'
  return isPortOpen ? 'no' : 'yes'
}

/** Throws `stopped.not-gone` if the server still `runs` after the timeout. */
export async function waitWhile(
  name: string,
  { waitMs, signal }: { readonly waitMs: number; readonly signal: AbortSignal },
  runs: () => Promise<boolean>,
): Promise<void> {
  const deadline = clock.now() + waitMs
  while (await runs()) {
    if (clock.now() > deadline) {
      throw new ZkopsError('stopped.not-gone', `${name} did not exit within ${waitMs / 1000} s`, {
        hint: 'Find out why the process does not exit. SIGKILL does not harm its files.',
      })
    }
    await clock.sleep(POLL_MS, signal)
  }
}
