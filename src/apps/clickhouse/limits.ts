/* Thresholds that separate a normal ClickHouse backlog from a problem. */

const MINUTE_MS = 60_000

/** Both limits come from the health query in the documentation of system.replicas. */
export const MAX_QUEUE_SIZE = 20
export const MAX_LAG = 11

/** At this delay, distributed queries avoid a replica (max_replica_delay_for_distributed_queries). */
export const MAX_DELAY_MS = 5 * MINUTE_MS

/** A large merge takes hours. */
export const MAX_MERGE_MS = 24 * 60 * MINUTE_MS

/** A mutation is stalled if no part has been queued for it for this long. */
export const MUTATION_STALL_MS = 10 * MINUTE_MS

/** Upper bounds for the defaults of all releases: max_replicated_logs_to_keep and the cleanup interval. */
export const MAX_CONSUMED_ENTRIES = 10_000
export const MAX_CLEANUP_DELAY_MS = 60 * MINUTE_MS

/** The client of an ON CLUSTER statement times out at this age (distributed_ddl_task_timeout). */
export const DDL_TIMEOUT_MS = 3 * MINUTE_MS

/** Servers watch the DDL queue, so an idle one starts a task within milliseconds. */
export const DDL_START_MS = 5000

/** The client of a quorum insert times out at this age (insert_quorum_timeout). */
export const QUORUM_TIMEOUT_MS = 10 * MINUTE_MS
