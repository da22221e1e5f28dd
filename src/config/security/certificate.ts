/* The representation of a certificate in results, and checks of individual certificates. */
import type { X509Certificate } from 'node:crypto'
import { DAY_MS } from '../../support/duration.ts'
import { attempt } from '../../support/errors.ts'
import { unbracketed } from '../../support/host-port.ts'
import type { IsoTime } from '../../support/json-types.ts'
import { ipv4, ipv6 } from '../java/inet.ts'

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

export function alternativeNames({ subjectAltName }: X509Certificate): readonly string[] {
  return (subjectAltName ?? '').split(', ').flatMap((one) => /^(?:DNS|IP Address):(.+)$/.exec(one)?.[1] ?? [])
}

/** The subject alternative names. The common name counts only if there are none. */
export function namesOf(certificate: X509Certificate): readonly string[] {
  const names = alternativeNames(certificate)
  const common = /^CN=(.+)$/m.exec(certificate.subject ?? '')?.[1]
  return names.length > 0 || common === undefined ? names : [common]
}

export const addressOf = (host: string): string | undefined => ipv4(host) ?? ipv6(unbracketed(host))

/** HTTPS takes the common name for a host name if there is no DNS name. ZooKeeper takes it if there is no name at all. */
export function matchesHost(certificate: X509Certificate, host: string, asHttps = true): boolean {
  const address = addressOf(host)
  if (address !== undefined) return (asHttps ? alternativeNames : namesOf)(certificate).map(addressOf).includes(address)
  // Unlike Java, OpenSSL ignores a wildcard that is followed by a single label.
  if (namesOf(certificate).includes(host.replace(/^[^.]+(?=\.)/, '*'))) return true
  const subject = asHttps || alternativeNames(certificate).length === 0 ? 'default' : 'never'
  return certificate.checkHost(host, { subject }) !== undefined
}

const ANY_USE = '2.5.29.37.0'
const USES = { server: '1.3.6.1.5.5.7.3.1', client: '1.3.6.1.5.5.7.3.2' } as const

export type Side = keyof typeof USES

/** Matches the DER of a keyUsage extension whose first bit is clear. Node exposes only the extended key usage. */
const CANNOT_SIGN = /0603551d0f(?:0101ff)?040[45]030[23]0[0-7][0-7]/

/** A certificate without usages is valid for both sides. */
export function missingUsage({ keyUsage, raw }: X509Certificate, side: Side): string | undefined {
  if (keyUsage !== undefined && !keyUsage.includes(USES[side]) && !keyUsage.includes(ANY_USE)) return `${side}Auth`
  return CANNOT_SIGN.test(raw.toString('hex')) ? 'digitalSignature' : undefined
}

/**
 * Whether Java's trust manager would find a trust anchor for a chain: any certificate in the chain, or the issuer of
 * one (sun.security.validator.PKIXValidator).
 */
export function isTrusted(chain: readonly X509Certificate[], trusted: readonly X509Certificate[]): boolean {
  const isAnchorOf = (one: X509Certificate, anchor: X509Certificate) =>
    anchor.fingerprint256 === one.fingerprint256 ||
    (one.checkIssued(anchor) && attempt(() => one.verify(anchor.publicKey)))
  const last = chain.findIndex((one) => trusted.some((anchor) => isAnchorOf(one, anchor)))
  return last !== -1 && chain.slice(1, last + 1).every(({ ca }) => ca)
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
