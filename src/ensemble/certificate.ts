/* The representation of a certificate in results, and checks of individual certificates. */
import type { X509Certificate } from 'node:crypto'
import { attempt } from '../support/errors.ts'
import type { IsoTime } from '../support/json-types.ts'

export interface CertificateView {
  readonly subject: string
  readonly issuer: string
  readonly serial: string
  /** @description SHA-256 of the certificate. */
  readonly fingerprint: string
  readonly validFrom: IsoTime
  readonly validTo: IsoTime
  /** @description Negative if the certificate has expired. */
  readonly daysLeft: number
  /** The host names and addresses that it is valid for, such as `zk1.example.org` or `10.0.0.1`. */
  readonly names: readonly string[]
  readonly authority: boolean
}

export const DAY_MS = 86_400_000

export function certificateView(certificate: X509Certificate, now: number): CertificateView {
  return {
    subject: oneLine(certificate.subject),
    issuer: oneLine(certificate.issuer),
    serial: certificate.serialNumber,
    fingerprint: certificate.fingerprint256,
    validFrom: new Date(certificate.validFrom).toISOString(),
    validTo: new Date(certificate.validTo).toISOString(),
    daysLeft: Math.floor(((expiryOf(certificate) - now) / DAY_MS) * 100) / 100,
    names: namesOf(certificate),
    authority: certificate.ca,
  }
}

export const startOf = ({ validFrom }: X509Certificate): number => Date.parse(validFrom)

export const expiryOf = ({ validTo }: X509Certificate): number => Date.parse(validTo)

/** Formats a name as `CN=zk1, O=Example`. A certificate may have no subject. */
export const oneLine = (name: string | undefined): string => (name ?? '').replaceAll('\n', ', ')

/** The subject alternative names. The common name counts only if there are none. */
export function namesOf({ subjectAltName, subject }: X509Certificate): readonly string[] {
  const names = (subjectAltName ?? '').split(', ').flatMap((one) => /^(?:DNS|IP Address):(.+)$/.exec(one)?.[1] ?? [])
  const common = /^CN=(.+)$/m.exec(subject ?? '')?.[1]
  return names.length > 0 || common === undefined ? names : [common]
}

const ANY_USE = '2.5.29.37.0'
const USES = { server: '1.3.6.1.5.5.7.3.1', client: '1.3.6.1.5.5.7.3.2' } as const

/** A certificate without an extended key usage is valid for both roles. */
export function isValidForRole(certificate: X509Certificate, role: keyof typeof USES): boolean {
  const { keyUsage } = certificate
  return keyUsage === undefined || keyUsage.includes(USES[role]) || keyUsage.includes(ANY_USE)
}

/**
 * Whether Java's trust manager would find a trust anchor for a chain: any certificate in the chain, or the issuer of
 * one (sun.security.validator.PKIXValidator).
 */
export function isTrusted(chain: readonly X509Certificate[], trusted: readonly X509Certificate[]): boolean {
  const isAnchorOf = (one: X509Certificate, anchor: X509Certificate) =>
    anchor.fingerprint256 === one.fingerprint256 ||
    (one.checkIssued(anchor) && attempt(() => one.verify(anchor.publicKey)))
  return chain.some((one) => trusted.some((anchor) => isAnchorOf(one, anchor)))
}

/**
 * Returns the certificates whose validity dates Java checks: those below the trust anchor. If `trusted` is unknown,
 * only the leaf is returned, unless it is self-signed and therefore must be an anchor itself.
 */
export function certificationPath(
  chain: readonly X509Certificate[],
  trusted: readonly X509Certificate[] | null,
): readonly X509Certificate[] {
  const [leaf] = chain
  if (leaf === undefined) return []
  if (trusted === null) return leaf.subject === leaf.issuer ? [] : [leaf]
  if (trusted.some((anchor) => anchor.fingerprint256 === leaf.fingerprint256)) return []
  return chain.slice(0, chain.findIndex((one) => isTrusted([one], trusted)) + 1)
}

/** `expired on TIME` or `is not valid before TIME`; undefined if the certificate is valid at `now`. */
export function dateProblem(certificate: X509Certificate, now: number): string | undefined {
  const [from, to] = [startOf(certificate), expiryOf(certificate)]
  if (now < from) return `is not valid before ${new Date(from).toISOString()}`
  return now > to ? `expired on ${new Date(to).toISOString()}` : undefined
}
