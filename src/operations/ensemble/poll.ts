/*
 * Polls an ensemble. If the membership can be read only through a session, one is opened for the first sample and then
 * once a minute, because each session is a transaction.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { assessEnsemble } from '../../ensemble/assess.ts'
import { findTarget } from '../../ensemble/inventory/target.ts'
import type { LiveOptions, ObservedTarget } from '../../ensemble/observe-target.ts'
import type { Overview } from '../../ensemble/overview.ts'
import type { ObserveOptions } from '../../net/observe/model.ts'

export interface PollOptions extends LiveOptions {
  /** The interval between the starts of two samples. A slower sample delays the next one. */
  readonly everyMs: number
  /** Stop after this many samples. */
  readonly count?: number | undefined
  readonly query?: ObserveOptions['query']
}

const MEMBERSHIP_TTL_MS = 60_000

/** Without a count, runs until the signal aborts it with an error. Throws `usage.*` and `input.*`. */
export async function* pollEnsemble(options: PollOptions, signal: AbortSignal): AsyncGenerator<ObservedTarget> {
  const found = await findTarget(options)
  let known: Pick<Overview, 'members' | 'membership'> | undefined
  let knownAt = 0
  const request = { query: options.query, polling: true, keeper: true, signal }
  for (let samples = 1; ; samples++) {
    const started = performance.now()
    if (started - knownAt > MEMBERSHIP_TTL_MS) known = undefined
    const sample = await assessEnsemble(found, { ...request, known, testLogin: samples === 1 })
    const membershipSource = sample.overview.membership?.from ?? 'config-znode'
    if (membershipSource !== 'config-znode') known = undefined
    else if (known === undefined) {
      known = sample.overview
      knownAt = started
    }
    yield sample
    if (samples === options.count) return
    await sleep(Math.max(0, options.everyMs - (performance.now() - started)), undefined, { signal })
  }
}
