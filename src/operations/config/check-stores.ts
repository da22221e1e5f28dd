import { type MemberStore, matchesHost, ownHost, storesOf } from '../../config/files/member-store.ts'
import type { OTHER_FINDINGS } from '../../config/findings.ts'
import type { Member } from '../../config/member.ts'
import { type Level, lintFinding } from '../../config/rules/rule.ts'
import { certificateView, dateProblem } from '../../ensemble/certificate.ts'
import type { Finding } from '../../support/finding.ts'

const EXPIRY_WARNING_DAYS = 30

/** Checks the key stores and trust stores that a member is configured with. */
export function checkStores(member: Member, now: number): readonly Finding[] {
  return storesOf(member).flatMap((store) => [...checkStore(member, store, now)])
}

function* checkStore(member: Member, { role, location, outcome }: MemberStore, now: number): Generator<Finding> {
  const { file, key, line, value: store } = location
  const storeFinding = (code: keyof typeof OTHER_FINDINGS, level: Level, message: string, more?: object): Finding =>
    lintFinding(code, level, message, { file, key, evidence: { line, store, ...more } })
  if (outcome.state === 'missing') return yield storeFinding('config.store-missing', 'ERROR', outcome.why)
  if (outcome.state === 'password-file') return yield storeFinding('config.store-password', 'ERROR', outcome.why)
  if (outcome.state !== 'opened') {
    const [code, level] = STORE_FAILURES[outcome.state]
    return yield storeFinding(code, level, `${store}: ${outcome.why}`)
  }
  const isKeyStore = role === 'keyStore'
  if (isKeyStore && !outcome.hasKey)
    yield storeFinding('config.store-no-key', 'ERROR', `${store} contains no private key`)
  for (const certificate of outcome.certificates) {
    const { subject, validFrom, validTo, daysLeft } = certificateView(certificate, now)
    const problem = dateProblem(certificate, now)
    const message = `the certificate of ${subject} ${problem ?? `expires in ${Math.floor(daysLeft)} days`}`
    const evidence = { subject, validFrom, validTo }
    if (problem !== undefined) yield storeFinding('config.certificate-expired', 'ERROR', message, evidence)
    else if (daysLeft < EXPIRY_WARNING_DAYS) yield storeFinding('config.certificate-expires', 'HIGH', message, evidence)
  }
  const [own] = outcome.certificates
  const host = ownHost(member)
  if (isKeyStore && own !== undefined && host !== undefined && !matchesHost(own, host)) {
    const message = `the certificate in ${store} is not valid for ${host}`
    yield storeFinding('config.certificate-host', 'HIGH', message, {
      host,
      names: own.subjectAltName ?? own.subject,
    })
  }
}

const STORE_FAILURES = {
  password: ['config.store-password', 'ERROR'],
  damaged: ['config.store-unreadable', 'ERROR'],
  unknown: ['config.store-not-checked', 'INFO'],
} as const
