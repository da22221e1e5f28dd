/* health forecast: predicts when resources and counters will run out at the observed rate. */

import { withRemedies } from '../../../ensemble/remedies.ts'
import { FORECAST_REMEDIES } from './findings.ts'
import { type DayThresholds, type ForecastResult, findingsOf, forecastOf, statusOf } from './forecast.ts'
import type { DirectoryOptions } from './from-directory.ts'
import type { MembersOptions } from './from-members.ts'
import type { ForecastInputs } from './inputs.ts'

export interface ForecastOptions extends DirectoryOptions, Omit<MembersOptions, 'signal' | 'live'> {
  /** Undefined selects the data directory. */
  readonly live: MembersOptions['live'] | undefined
  readonly days: DayThresholds
}

/** Uses the data directory if one is given, and otherwise the running members. Throws `usage.*` and `input.*`. */
export async function forecast(options: ForecastOptions): Promise<ForecastResult> {
  const { directory = null, live } = options
  if (live === undefined) {
    const { fromDirectory } = await import('./from-directory.ts')
    const forecastInputs = await fromDirectory(options, Date.now())
    return resultOf(
      forecastInputs,
      { ensemble: null, directory, kind: 'directory', config: options.config },
      options.days,
    )
  }
  const { fromMembers } = await import('./from-members.ts')
  const { ensemble, kind, ...inputs } = await fromMembers({ ...options, live })
  return resultOf(inputs, { ensemble, directory: null, kind }, options.days)
}

interface Subject extends Pick<ForecastResult, 'ensemble' | 'directory'> {
  /** The zoo.cfg of a directory, through which its certificates are found. */
  readonly config?: string | undefined
  readonly kind: 'state' | 'samples' | 'directory'
}

function resultOf(
  { given, unseen, basis }: ForecastInputs,
  { kind, config, ...subject }: Subject,
  days: DayThresholds,
): ForecastResult {
  const now = Date.now()
  const forecasts = given.map((input) => forecastOf(input, days, now))
  forecasts.sort((a, b) => (a.daysLeft ?? Infinity) - (b.daysLeft ?? Infinity))
  const time = (ms: number) => new Date(ms).toISOString()
  return {
    ...subject,
    status: statusOf(forecasts),
    at: time(now),
    basis: basis === null ? null : { kind, from: time(basis.fromMs), to: time(basis.toMs), points: basis.points },
    forecasts,
    unseen,
    findings: withRemedies(findingsOf(forecasts), { config }, ({ code }) => FORECAST_REMEDIES[code]),
  }
}
