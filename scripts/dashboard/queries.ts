/*
 * The PromQL of the dashboard. The verdicts come from "zkops health check", and the graphs from the servers' own endpoints.
 * The check knows an ensemble by the label `cluster`, which the rule zkops_ensemble_info in alerts.yml joins with its name.
 */

/** The value of a verdict that rests on no recent check. */
export const UNKNOWN = -1
export const SERVING = { no: 0, yes: 1, noResponse: 2 } as const

/** The job runs every minute, and its file is scraped up to a minute later. */
export const MAX_CHECK_AGE_S = 180

const ENSEMBLE = 'ensemble="$ensemble"'
const CHECK_AGE = `abs(time() - zkops_check_last_run_timestamp_seconds) and on (cluster) zkops_ensemble_info{${ENSEMBLE}}`

/** The node exporter keeps serving the last file of a job that has stopped, so the age of each check is tested. */
const recent = (samples: string): string =>
  `(${samples} and on (cluster, instance) (${CHECK_AGE}) < ${MAX_CHECK_AGE_S})`

const constant = (value: number): string => `vector(${value})`
const when = (condition: string, result: string): string => `(${result} and on () ${condition})`
/** The first of the expressions that has a result. */
const firstOf = (...expressions: readonly string[]): string => expressions.join('\nor on () ')
const orUnknown = (expression: string): string => firstOf(expression, constant(UNKNOWN))
const namedFinding = (name: string, value: number): string =>
  `label_replace(${constant(value)}, "check", "${name}", "", "")`

/** The number of serving voters is absent if the check could not query some of them. */
export const serving = firstOf(
  when(`max${recent('zkops_check_success')} == 0`, constant(SERVING.noResponse)),
  when(recent('zkops_ensemble_voters_serving < zkops_ensemble_voters_needed'), constant(SERVING.no)),
  when(recent('zkops_member_state{state=~"leading|standalone"}'), constant(SERVING.yes)),
  when(recent('zkops_ensemble_voters_serving'), constant(SERVING.no)),
  constant(UNKNOWN),
)

export const canLose = orUnknown(`clamp_min(min${recent('zkops_ensemble_can_lose')}, 0)`)

/** The status 3 marks a rule that was not checked, which is no finding. */
export const findings = firstOf(
  `sort_desc(max by (check) ${recent('zkops_check_status{check!="all"} > 0 < 3')})`,
  when(`max${recent('zkops_check_status{check="all"}')} == 0`, namedFinding('None', 0)),
  namedFinding('Unknown', UNKNOWN),
)

export const checkAge = orUnknown(`min(${CHECK_AGE})`)
export const diskSpace = orUnknown(`max${recent('zkops_check_status{check="health.disk-usage"} < 3')}`)
export const backupAge = orUnknown(`max${recent('zkops_backup_age_seconds')}`)

const ofServers = (metric: string): string => `${metric}{${ENSEMBLE}}`
const rateOf = (metric: string): string => `rate(${ofServers(metric)}[$__rate_interval])`

export const byMember = (metric: string): string => `max by (member) (${ofServers(metric)})`
export const p99 = (metric: string): string => `max by (member) (${metric}{${ENSEMBLE},quantile="0.99"})`

export const votersInSync = `max(${ofServers('synced_followers')} - ${ofServers('synced_non_voting_followers')}) + 1`
export const packets = `sum by (member) (${rateOf('packets_received')})`
export const fsyncTime = `max by (member) (${rateOf('fsynctime_sum')} / (${rateOf('fsynctime_count')} > 0))`
