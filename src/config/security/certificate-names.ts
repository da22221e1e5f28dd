/*
 * The host names and IP addresses for which a certificate is valid. ZooKeeper's own verifier and the rules of HTTPS
 * differ in when the common name may replace the subject alternative names.
 */

import type { X509Certificate } from 'node:crypto'
import { unbracketed } from '../../support/host-port.ts'
import { ipv4, ipv6 } from '../java/inet.ts'

function alternativeNames(
  { subjectAltName }: X509Certificate,
  types: readonly ('DNS' | 'IP Address')[] = ['DNS', 'IP Address'],
): readonly string[] {
  const names: string[] = []
  for (const entry of (subjectAltName ?? '').split(', ')) {
    const type = types.find((candidate) => entry.startsWith(`${candidate}:`))
    if (type !== undefined) names.push(entry.slice(`${type}:`.length))
  }
  return names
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
