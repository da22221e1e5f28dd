/* Members with quorum SASL can connect only to those that are at most one of its three phases apart. */
import { loadMember } from '../../config/files/load.ts'
import { isOn, type Member, settingOf } from '../../config/member.ts'
import { isSince, type Release } from '../../config/release.ts'
import type { Refusal } from '../../support/change.ts'
import type { Finding } from '../../support/finding.ts'
import { type MemberDraft, memberOf, refusal } from './draft.ts'
import { enables } from './file-membership.ts'
import { rollFinding } from './findings.ts'
import { releaseFor } from './preflight.ts'
import { REFUSES_DIGEST } from './requirements.ts'
import type { RollEnv } from './work.ts'

const PHASES = ['quorum.auth.enableSasl', 'quorum.auth.learnerRequireSasl', 'quorum.auth.serverRequireSasl']

const phaseOf = (file: Uint8Array): number => PHASES.findLastIndex((key) => enables(file, key))

/** A member that does not serve may need the whole step to match the others. */
export function saslSwitchRefusal(drafts: readonly MemberDraft[], env: RollEnv): Refusal | null {
  const draft = drafts.find((one) => Math.abs(phaseOf(one.after) - phaseOf(one.before)) > 1 && memberOf(one, env).ready)
  if (draft === undefined) return null
  const [from, to] = [phaseOf(draft.before), phaseOf(draft.after)]
  const keys = from < to ? PHASES.slice(from + 1, to + 1) : PHASES.slice(to + 1, from + 1).reverse()
  const rolls = keys.map((key) => `zkops roll config --set ${key}=${from < to}${env.flags}`)
  const why = `quorum SASL would skip a phase, so restarted members could not connect to the others. Run these in turn: ${rolls.join('; ')}`
  return refusal('config', why, draft)
}

/** zkops does not read the JAAS file, so a service principal is the only sign of Kerberos. */
export function mayRefuseLogin(config: Member, release: Release): boolean {
  const usesKerberos = settingOf(config, 'quorum.auth.kerberos.servicePrincipal') !== undefined
  return isSince(release, REFUSES_DIGEST) && isOn(config, 'fips-mode', release) && !usesKerberos
}

/** Warns before the phases in which members start to log in. */
export function digestLoginFindings(drafts: readonly MemberDraft[], env: RollEnv): readonly Finding[] {
  const isAffected = drafts.some(
    (draft) =>
      phaseOf(draft.before) < Math.min(phaseOf(draft.after), 1) &&
      mayRefuseLogin(loadMember(draft.file, draft.after).member, releaseFor(memberOf(draft, env), env)),
  )
  if (!isAffected) return []
  const message =
    'members cannot log in to each other with DIGEST-MD5 unless fips-mode=false, which zoo.cfg does not set'
  const remedy = `If the JAAS file uses DigestLoginModule, first run: zkops roll config --set fips-mode=false${env.flags}`
  return [rollFinding('roll.upgrade-sasl', 'warning', message, { remedy })]
}
