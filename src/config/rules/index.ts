/* All lint rules, in the order of the catalogue. */

import { AUTHENTICATION_RULES } from './authentication.ts'
import { DURABILITY_RULES } from './durability.ts'
import { DYNAMIC_FILE_RULES } from './dynamic-file.ts'
import { EXPOSURE_RULES } from './exposure.ts'
import { JVM_RULES } from './jvm.ts'
import { MEMBER_SETUP_RULES } from './member-setup.ts'
import { MEMORY_RULES } from './memory.ts'
import { PARSING_RULES } from './parsing.ts'
import { QUORUM_RULES } from './quorum.ts'
import { RELEASE_RULES } from './releases.ts'
import type { Rule } from './rule.ts'
import { RUNTIME_RULES } from './runtime.ts'
import { SERVER_LIST_RULES } from './server-list.ts'
import { SETTING_RULES } from './settings.ts'
import { STORAGE_RULES } from './storage.ts'
import { TIMEOUT_RULES } from './timeouts.ts'
import { TLS_RULES } from './tls.ts'
import { TRANSACTION_LOG_RULES } from './transaction-log.ts'
import { VOTER_RULES } from './voters.ts'

export const RULES: readonly Rule[] = [
  ...PARSING_RULES,
  ...SERVER_LIST_RULES,
  ...DYNAMIC_FILE_RULES,
  ...MEMBER_SETUP_RULES,
  ...SETTING_RULES,
  ...VOTER_RULES,
  ...QUORUM_RULES,
  ...STORAGE_RULES,
  ...TRANSACTION_LOG_RULES,
  ...DURABILITY_RULES,
  ...TIMEOUT_RULES,
  ...MEMORY_RULES,
  ...RUNTIME_RULES,
  ...EXPOSURE_RULES,
  ...TLS_RULES,
  ...AUTHENTICATION_RULES,
  ...RELEASE_RULES,
  ...JVM_RULES,
]
