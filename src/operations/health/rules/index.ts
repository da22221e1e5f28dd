/* All rules of `health check`. The ensemble-wide rules come first. */

import type { Rule } from '../rule.ts'
import { BACKUP_RULES } from './backups.ts'
import { HISTORY_RULES } from './history.ts'
import { HOST_RISK_RULES } from './host-risks.ts'
import { INTERRUPTION_RULES } from './interruptions.ts'
import { LATENCY_RULES } from './latency.ts'
import { loginRejected } from './logins.ts'
import { MEMBERSHIP_RULES } from './membership.ts'
import { NEXT_START_RULES } from './next-start.ts'
import { POD_RULES } from './pods.ts'
import { QUORUM_RULES } from './quorum.ts'
import { REACHABILITY_RULES } from './reachability.ts'
import { REJECTION_RULES } from './rejections.ts'
import { RELEASE_RULES } from './releases.ts'
import { REPLICATION_RULES } from './replication.ts'
import { RESOURCE_RULES } from './resources.ts'
import { SERVER_ERROR_RULES } from './server-errors.ts'
import { STALL_RULES } from './stalls.ts'
import { TIME_RULES } from './time.ts'
import { VISIBILITY_RULES } from './visibility.ts'

export const RULES: readonly Rule[] = [
  ...QUORUM_RULES,
  ...REACHABILITY_RULES,
  ...POD_RULES,
  loginRejected,
  ...MEMBERSHIP_RULES,
  ...HISTORY_RULES,
  ...REPLICATION_RULES,
  ...INTERRUPTION_RULES,
  ...RELEASE_RULES,
  ...LATENCY_RULES,
  ...STALL_RULES,
  ...RESOURCE_RULES,
  ...TIME_RULES,
  ...NEXT_START_RULES,
  ...HOST_RISK_RULES,
  ...REJECTION_RULES,
  ...BACKUP_RULES,
  ...SERVER_ERROR_RULES,
  ...VISIBILITY_RULES,
]
