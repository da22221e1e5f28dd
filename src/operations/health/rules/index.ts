/* All rules of `health check`. The ensemble-wide rules come first. */

import type { Rule } from '../rule.ts'
import { BACKUP_RULES } from './backups.ts'
import { certificateExpiry } from './certificate-expiry.ts'
import { clockOffset } from './clock-offset.ts'
import { digestMismatches } from './digest-mismatches.ts'
import { ephemeralsDiffer } from './ephemerals-differ.ts'
import { HISTORY_RULES } from './history.ts'
import { INTERRUPTION_RULES } from './interruptions.ts'
import { LATENCY_RULES } from './latency.ts'
import { learnersStuck } from './learners-stuck.ts'
import { MEMBERSHIP_RULES } from './membership.ts'
import { NEXT_START_RULES } from './next-start.ts'
import { QUORUM_RULES } from './quorum.ts'
import { REACHABILITY_RULES } from './reachability.ts'
import { REJECTION_RULES } from './rejections.ts'
import { RELEASE_RULES } from './releases.ts'
import { RESOURCE_RULES } from './resources.ts'
import { SERVING_RULES } from './serving.ts'
import { unrecoverableErrors } from './unrecoverable-errors.ts'
import { VISIBILITY_RULES } from './visibility.ts'
import { znodesDiffer } from './znodes-differ.ts'

export const RULES: readonly Rule[] = [
  ...QUORUM_RULES,
  ...REACHABILITY_RULES,
  ...SERVING_RULES,
  ...MEMBERSHIP_RULES,
  ...HISTORY_RULES,
  znodesDiffer,
  ephemeralsDiffer,
  learnersStuck,
  ...INTERRUPTION_RULES,
  ...RELEASE_RULES,
  ...LATENCY_RULES,
  ...RESOURCE_RULES,
  certificateExpiry,
  clockOffset,
  ...NEXT_START_RULES,
  ...REJECTION_RULES,
  ...BACKUP_RULES,
  digestMismatches,
  unrecoverableErrors,
  ...VISIBILITY_RULES,
]
