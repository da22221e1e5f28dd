/*
 * Validates one certification path: a leaf followed by its issuers, up to a trusted certificate (the anchor). Each
 * reason completes the phrase "a certificate that". Pure.
 */

import type { X509Certificate } from 'node:crypto'
import { EXTENSIONS } from '../../formats/keystore/extensions.ts'
import { dateProblem, detailsOf, oneLine } from './certificate.ts'
import { isSelfIssued, isSignedBy } from './issuers.ts'
import { meetsConstraints } from './name-constraints.ts'
import { fails, type Problem, undecided } from './verdict.ts'

export type Certificates = readonly X509Certificate[]

const REISSUE = 'Have the certificate issued again'

const MD2_AND_MD5 = ['1.2.840.113549.1.1.2', '1.2.840.113549.1.1.4']
export const MIN_RSA_BITS = 1024
const POLICIES: readonly string[] = [
  EXTENSIONS.certificatePolicies,
  EXTENSIONS.policyMappings,
  EXTENSIONS.policyConstraints,
  EXTENSIONS.inhibitAnyPolicy,
]
/** The extensions that may be critical. */
const SUPPORTED_EXTENSIONS: readonly string[] = [
  ...POLICIES,
  EXTENSIONS.keyUsage,
  EXTENSIONS.subjectAltName,
  EXTENSIONS.basicConstraints,
  EXTENSIONS.nameConstraints,
  EXTENSIONS.extendedKeyUsage,
]

/** `path` starts with the leaf. With `mayEndInRoot`, a self-signed certificate at its end is taken for the anchor. */
export function pathProblems(path: Certificates, { mayEndInRoot = false } = {}): readonly Problem[] {
  return path.flatMap((certificate, i) => {
    const descendants = path.slice(0, i)
    const isLeaf = i === 0
    const linkProblems = isLeaf ? [] : signatureProblems(descendants.at(-1)!, certificate)
    if (mayEndInRoot && isSelfIssued(certificate)) return [...linkProblems, ...anchorProblems(certificate)]
    if (isLeaf) return [...contentProblems(certificate, 'has')]
    const issuerProblems = contentProblems(certificate, `has an issuer, ${oneLine(certificate.subject)}, with`)
    return [...linkProblems, ...issuerProblems, ...authorityProblems(certificate, descendants)]
  })
}

/** Java ignores the dates and constraints of a trust anchor. */
export function anchorProblems(anchor: X509Certificate): readonly Problem[] {
  return anchor.ca || detailsOf(anchor)?.isVersion1 ? [] : [notAuthority(anchor)]
}

export function dateProblems(path: Certificates, now: number): readonly Problem[] {
  const [dateFault] = path.flatMap((certificate) => dateProblem(certificate, now) ?? [])
  return dateFault === undefined ? [] : [fails('expired', dateFault)]
}

const notAuthority = ({ subject }: X509Certificate): Problem =>
  fails('chain', `was issued by ${oneLine(subject)}, which is not a CA certificate`, REISSUE)

function signatureProblems(certificate: X509Certificate, issuer: X509Certificate): readonly Problem[] {
  if (isSignedBy(certificate, issuer)) return []
  const name = oneLine(issuer.subject)
  const why = `cannot be verified: the certificate of ${name} in its chain did not sign ${oneLine(certificate.subject)}`
  return [fails('chain', why, `Replace the certificate of ${name} in the chain with that of the actual issuer`)]
}

function* contentProblems(certificate: X509Certificate, reasonPrefix: string): Generator<Problem> {
  const details = detailsOf(certificate)
  if (details === undefined) {
    yield undecided('chain', `${reasonPrefix} an extension that zkops cannot decode`)
    return
  }
  const { signatureAlgorithm, extensions } = details
  if (MD2_AND_MD5.includes(signatureAlgorithm)) yield fails('chain', `${reasonPrefix} an MD2 or MD5 signature`, REISSUE)
  const bits = certificate.publicKey.asymmetricKeyDetails?.modulusLength
  if (bits !== undefined && bits < MIN_RSA_BITS) {
    yield fails('chain', `${reasonPrefix} a key of only ${bits} bits`, REISSUE)
  }
  // The map tells for each extension whether it is marked as critical.
  const criticalOids = [...extensions.keys()].filter((oid) => extensions.get(oid))
  const unsupportedOid = criticalOids.find((oid) => !SUPPORTED_EXTENSIONS.includes(oid))
  if (unsupportedOid !== undefined) {
    yield fails(
      'chain',
      `${reasonPrefix} the critical extension ${unsupportedOid}, which Java rejects`,
      `${REISSUE} without it`,
    )
  }
  if (extensions.has(EXTENSIONS.policyConstraints) || criticalOids.includes(EXTENSIONS.certificatePolicies)) {
    yield undecided('chain', `${reasonPrefix} policy constraints, which zkops does not evaluate`)
  }
}

function* authorityProblems(authority: X509Certificate, descendants: Certificates): Generator<Problem> {
  const name = oneLine(authority.subject)
  if (!authority.ca) yield notAuthority(authority)
  const { pathLength = Number.POSITIVE_INFINITY, nameConstraints } = detailsOf(authority) ?? {}
  // A CA's certificate for its own new key does not count.
  const countedCertificates = descendants.filter((certificate, i) => i === 0 || !isSelfIssued(certificate))
  const [, ...intermediates] = countedCertificates
  if (intermediates.length > pathLength) {
    yield fails('chain', `has more intermediate CAs than ${name} allows (pathlen:${pathLength})`, REISSUE)
  }

  if (!nameConstraints) return
  const answers = countedCertificates.map((certificate) => meetsConstraints(certificate, nameConstraints))
  if (answers.includes('no')) {
    yield fails('chain', `violates the name constraints of ${name}`, `${REISSUE} by a CA that may issue all its names`)
  } else if (answers.includes('unknown')) {
    yield undecided('chain', `is subject to name constraints of ${name} that zkops does not evaluate`)
  }
}
