/* The representation of a certificate in results, and checks of individual certificates. */

import type { X509Certificate } from 'node:crypto'
import { type CertificateDetails, readDetails } from '../../formats/keystore/extensions.ts'
import { DAY_MS } from '../../support/duration.ts'
import { attempt } from '../../support/errors.ts'
import type { IsoTime } from '../../support/json-types.ts'
import { namesOf } from './certificate-names.ts'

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
    daysLeft: floorToHundredths((expiryOf(certificate) - now) / DAY_MS),
    names: namesOf(certificate),
    authority: certificate.ca,
  }
}

const floorToHundredths = (value: number): number => Math.floor(value * 100) / 100

export const startOf = ({ validFrom }: X509Certificate): number => Date.parse(validFrom)

export const expiryOf = ({ validTo }: X509Certificate): number => Date.parse(validTo)

/** Formats a name as `CN=zk1, O=Example`. A certificate may have no subject. */
export const oneLine = (name: string | undefined): string => (name ?? '').replaceAll('\n', ', ')

const detailsCache = new WeakMap<X509Certificate, CertificateDetails | undefined>()

/** Parses the extensions of a certificate, and caches the result. Returns undefined if one is malformed. */
export function detailsOf(certificate: X509Certificate): CertificateDetails | undefined {
  return detailsCache.getOrInsertComputed(certificate, () => attempt(() => readDetails(certificate.raw)))
}

const ANY_EXTENDED_USAGE_OID = '2.5.29.37.0'
const EXTENDED_USAGE_OIDS = { server: '1.3.6.1.5.5.7.3.1', client: '1.3.6.1.5.5.7.3.2' } as const

export type Side = keyof typeof EXTENDED_USAGE_OIDS

const DIGITAL_SIGNATURE_BIT = 0x80
const NETSCAPE_TYPE_BITS = { client: 0x80, server: 0x40 } as const

/**
 * Names the first usage that the certificate lacks for this side of a connection, or returns undefined if it lacks
 * none. An extension that is absent restricts nothing.
 */
export function missingUsage(certificate: X509Certificate, side: Side): string | undefined {
  // Node's keyUsage is the extended key usage.
  const extendedUsages = certificate.keyUsage
  if (
    extendedUsages !== undefined &&
    !extendedUsages.includes(EXTENDED_USAGE_OIDS[side]) &&
    !extendedUsages.includes(ANY_EXTENDED_USAGE_OID)
  ) {
    return `${side}Auth`
  }
  const { keyUsage, nsCertType } = detailsOf(certificate) ?? {}
  if (keyUsage !== undefined && (keyUsage & DIGITAL_SIGNATURE_BIT) === 0) return 'digitalSignature'
  return nsCertType !== undefined && (nsCertType & NETSCAPE_TYPE_BITS[side]) === 0 ? `nsCertType=${side}` : undefined
}

/** `expired on TIME` or `is not valid before TIME`; undefined if the certificate is valid at `now`. */
export function dateProblem(certificate: X509Certificate, now: number): string | undefined {
  const from = startOf(certificate)
  const to = expiryOf(certificate)
  if (now < from) return `is not valid before ${new Date(from).toISOString()}`
  return now > to ? `expired on ${new Date(to).toISOString()}` : undefined
}
