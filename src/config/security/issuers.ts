/* Relates certificates to their issuers, by name and by signature. */

import type { X509Certificate } from 'node:crypto'
import { attempt } from '../../support/errors.ts'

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
