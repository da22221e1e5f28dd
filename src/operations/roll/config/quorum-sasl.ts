/* Members with quorum SASL can connect only to those that are at most one of its three phases apart. */

import { enables } from '../../../config/file-membership.ts'
import type { Refusal } from '../../../support/change.ts'
import { type MemberDraft, memberOf, refusal } from '../drafts/draft.ts'
import type { RollEnv } from '../work.ts'

const PHASES = ['quorum.auth.enableSasl', 'quorum.auth.learnerRequireSasl', 'quorum.auth.serverRequireSasl']

/** The index of the last phase that the file enables. A file without SASL is at -1, one step before the first. */
const phaseOf = (file: Uint8Array): number => PHASES.findLastIndex((key) => enables(file, key))

/** Only serving members count, because another one may have to skip a phase to catch up with its peers. */
export function saslSwitchRefusal(drafts: readonly MemberDraft[], env: RollEnv): Refusal | null {
  const draft = drafts.find(
    (candidate) => Math.abs(phaseOf(candidate.after) - phaseOf(candidate.before)) > 1 && memberOf(candidate, env).ready,
  )
  if (draft === undefined) return null
  const from = phaseOf(draft.before)
  const to = phaseOf(draft.after)
  const keys = from < to ? PHASES.slice(from + 1, to + 1) : PHASES.slice(to + 1, from + 1).reverse()
  const rolls = keys.map((key) => `zkops roll config --set ${key}=${from < to}${env.flags}`)
  const why = `quorum SASL would skip a phase, so restarted members could not connect to the others. Run these in turn: ${rolls.join('; ')}`
  return refusal('config', why, draft)
}
