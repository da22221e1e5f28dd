import type { X509Certificate } from 'node:crypto'
import { type MemberStore, matchesHost, ownHost, storesOf } from '../../config/files/member-store.ts'
import type { OTHER_FINDINGS } from '../../config/findings.ts'
import type { Member } from '../../config/member.ts'
import { DAY_MS } from '../../support/duration.ts'
import type { Finding, Severity } from '../../support/finding.ts'

const EXPIRY_WARNING_DAYS = 30

/** Checks the key stores and trust stores that a member is configured with. */
export function checkStores(member: Member, now: number): readonly Finding[] {
  return storesOf(member).flatMap((store) => [...checkStore(member, store, now)])
}

function* checkStore(member: Member, { role, location, outcome }: MemberStore, now: number): Generator<Finding> {
  const storeFinding = (
    code: keyof typeof OTHER_FINDINGS,
    severity: Severity,
    message: string,
    evidence: object = {},
  ): Finding => ({
    code,
    severity,
    level: severity === 'error' ? 'ERROR' : severity === 'warning' ? 'HIGH' : 'INFO',
    message,
    file: location.file,
    key: location.key,
    evidence: { line: location.line, store: location.value, ...evidence },
  })
  if (outcome.state === 'missing') return yield storeFinding('config.store-missing', 'error', outcome.why)
  if (outcome.state === 'password-file') return yield storeFinding('config.store-password', 'error', outcome.why)
  if (outcome.state !== 'opened') {
    const [code, severity] = STORE_FAILURES[outcome.state]
    return yield storeFinding(code, severity, `${location.value}: ${outcome.why}`)
  }
  const isKeyStore = role === 'keyStore'
  if (isKeyStore && !outcome.hasKey)
    yield storeFinding('config.store-no-key', 'error', `${location.value} contains no private key`)
  for (const certificate of outcome.certificates) {
    const validity = validityOf(certificate, now)
    if (validity !== undefined)
      yield storeFinding(validity.code, validity.severity, validity.message, validity.evidence)
  }
  const [own] = outcome.certificates
  const host = ownHost(member)
  if (isKeyStore && own !== undefined && host !== undefined && !matchesHost(own, host)) {
    const message = `the certificate in ${location.value} is not valid for ${host}`
    yield storeFinding('config.certificate-host', 'warning', message, {
      host,
      names: own.subjectAltName ?? own.subject,
    })
  }
}

const STORE_FAILURES = {
  password: ['config.store-password', 'error'],
  damaged: ['config.store-unreadable', 'error'],
  unknown: ['config.store-not-checked', 'info'],
} as const

function validityOf(certificate: X509Certificate, now: number) {
  const [from, to] = [new Date(certificate.validFrom).getTime(), new Date(certificate.validTo).getTime()]
  const subject = certificate.subject.replaceAll('\n', ', ')
  const evidence = { subject, validFrom: new Date(from).toISOString(), validTo: new Date(to).toISOString() }
  if (now < from) {
    const message = `the certificate of ${subject} is not valid before ${evidence.validFrom}`
    return { code: 'config.certificate-expired', severity: 'error', message, evidence } as const
  }
  if (now > to) {
    const message = `the certificate of ${subject} expired on ${evidence.validTo}`
    return { code: 'config.certificate-expired', severity: 'error', message, evidence } as const
  }
  const days = Math.floor((to - now) / DAY_MS)
  if (days >= EXPIRY_WARNING_DAYS) return undefined
  const message = `the certificate of ${subject} expires in ${days} days`
  return { code: 'config.certificate-expires', severity: 'warning', message, evidence } as const
}
