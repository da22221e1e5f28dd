/* The representation of a certificate in results, and checks of individual certificates. */
import type { X509Certificate } from 'node:crypto'
import { type CertificateDetails, readDetails } from '../../formats/keystore/extensions.ts'
import { DAY_MS } from '../../support/duration.ts'
import { attempt } from '../../support/errors.ts'
import { getOrInsert } from '../../support/group.ts'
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
  return getOrInsert(detailsCache, certificate, () => attempt(() => readDetails(certificate.raw)))
}

function alternativeNames(
  { subjectAltName }: X509Certificate,
  types: readonly ('DNS' | 'IP Address')[] = ['DNS', 'IP Address'],
): readonly string[] {
  return (subjectAltName ?? '')
    .split(', ')
    .flatMap((entry) =>
      types.filter((type) => entry.startsWith(`${type}:`)).map((type) => entry.slice(type.length + 1)),
    )
}

/** Returns the common name of the subject. If there are several, the last one counts, as in Java. */
export const commonName = ({ subject }: X509Certificate): string | undefined =>
  (subject ?? '').match(/(?<=^CN=).+$/gm)?.at(-1)

/** The subject alternative names. The common name counts only if there are none. */
export function namesOf(certificate: X509Certificate): readonly string[] {
  const names = alternativeNames(certificate)
  const fallbackName = commonName(certificate)
  return names.length > 0 || fallbackName === undefined ? names : [fallbackName]
}

/** Parses a host as an IP address. Returns undefined for a host name. */
export const addressOf = (host: string): string | undefined => ipv4(host) ?? ipv6(unbracketed(host))

/**
 * The IP addresses for which a certificate is valid. An address that is written as a DNS name does not count.
 * ZooKeeper falls back to the common name if there is no alternative name; with `asHttps`, there is no such fallback.
 */
export function addressesIn(certificate: X509Certificate, asHttps: boolean): readonly string[] {
  const usesCommonName = !asHttps && alternativeNames(certificate).length === 0
  const names = usesCommonName ? namesOf(certificate) : alternativeNames(certificate, ['IP Address'])
  return names.flatMap((name) => addressOf(name) ?? [])
}

/**
 * Whether a certificate is valid for a host. With `asHttps`, the common name counts if there is no DNS name. Otherwise
 * ZooKeeper's rule applies, under which it counts only if there is no alternative name of any type.
 */
export function matchesHost(certificate: X509Certificate, host: string, asHttps = true): boolean {
  const address = addressOf(host)
  if (address !== undefined) return addressesIn(certificate, asHttps).includes(address)

  // Wildcards are compared here, because checkHost, unlike Java, ignores one that is followed by a single label.
  const wildcardName = host.replace(/^[^.]+(?=\.)/, '*')
  if (namesOf(certificate).includes(wildcardName)) return true

  // This option tells checkHost whether it may fall back to the common name.
  const subject = asHttps || alternativeNames(certificate).length === 0 ? 'default' : 'never'
  return certificate.checkHost(host, { subject }) !== undefined
}

/** A suffix for an error message if the certificate lists an IP address as a DNS name, and otherwise empty. */
export function mistypedText(certificate: X509Certificate): string {
  const name = alternativeNames(certificate, ['DNS']).find(addressOf)
  return name === undefined ? '' : ` (it has DNS:${name} instead of IP:${name})`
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

const canonicalName = (name: string | undefined): string => (name ?? '').toLowerCase().replace(/ +/g, ' ')

/** Whether the certificate names `issuer` as its issuer. The signature is not verified. */
export const namesIssuer = (certificate: X509Certificate, issuer: X509Certificate): boolean =>
  canonicalName(certificate.issuer) === canonicalName(issuer.subject)

export const isSelfIssued = (certificate: X509Certificate): boolean => namesIssuer(certificate, certificate)

export const isSignedBy = (certificate: X509Certificate, issuer: X509Certificate): boolean =>
  attempt(() => certificate.verify(issuer.publicKey)) === true

/** Builds the issuer chain of the first certificate. Unrelated certificates are omitted. */
export function issuerChain([first, ...rest]: readonly X509Certificate[]): readonly X509Certificate[] {
  if (first === undefined) return []
  const chain = [first]
  for (;;) {
    const last = chain.at(-1)!
    const candidates = rest.filter((issuer) => !chain.includes(issuer) && last.checkIssued(issuer))
    // Several certificates may match as the issuer, so one whose key verifies the signature is preferred.
    const next = candidates.find((issuer) => isSignedBy(last, issuer)) ?? candidates[0]
    if (next === undefined) return chain
    chain.push(next)
  }
}

/** `expired on TIME` or `is not valid before TIME`; undefined if the certificate is valid at `now`. */
export function dateProblem(certificate: X509Certificate, now: number): string | undefined {
  const from = startOf(certificate)
  const to = expiryOf(certificate)
  if (now < from) return `is not valid before ${new Date(from).toISOString()}`
  return now > to ? `expired on ${new Date(to).toISOString()}` : undefined
}
