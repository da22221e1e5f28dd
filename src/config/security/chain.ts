/*
 * Decides whether Java's trust manager accepts a certificate chain (sun.security.validator.PKIXValidator). Each reason
 * continues "a certificate that". Revocation is not judged. Pure.
 */

import type { X509Certificate } from 'node:crypto'
import { EXTENSIONS } from '../../formats/keystore/extensions.ts'
import { dateProblem, detailsOf, isSelfIssued, isSignedBy, issuerChain, namesIssuer, oneLine } from './certificate.ts'
import { meetsConstraints } from './name-constraints.ts'
import { asLikely, fails, type Problem, undecided } from './verdict.ts'

type Certificates = readonly X509Certificate[]

/**
 * `chain` starts with the leaf, and `anchors` are the certificates of the trust store. Without anchors, only the links
 * within the chain are judged, and a trust store might still override them.
 */
export function judgeChain(chain: Certificates, anchors: Certificates | null, now: number): readonly Problem[] {
  const leaf = chain[0]!
  if (anchors === null) return isSelfIssued(leaf) ? [] : judgeWithoutAnchor(chain, now)
  if (anchors.some(({ fingerprint256 }) => fingerprint256 === leaf.fingerprint256)) return []

  const sentPath = orderedPath(chain, anchors)
  const buildsPath = sentPath === undefined
  const paths = buildsPath ? builtPaths(chain) : [sentPath]
  const judgePath = (path: Certificates, anchor: X509Certificate): readonly Problem[] => {
    const problems = [...anchorProblems(anchor)]
    if (buildsPath) problems.push(...builderProblems(anchor, now))
    return [...problems, ...pathProblems(path), ...dateProblems(path, now)]
  }

  // One valid path is enough for Java, so the path with the mildest problems decides.
  const problemsByPath = paths.flatMap((path) => anchorsOf(path, anchors).map((anchor) => judgePath(path, anchor)))
  const [mildestProblems] = problemsByPath.sort((a, b) => weightOf(a) - weightOf(b))
  return mildestProblems ?? [unknownIssuer(sentPath ?? issuerChain(chain), anchors)]
}

function anchorsOf(path: Certificates, anchors: Certificates): Certificates {
  const top = path.at(-1)!
  return anchors.filter((anchor) => top.checkIssued(anchor) && isSignedBy(top, anchor))
}

/** Whether the chain leads to a trust anchor, whatever else is wrong with it. */
export function isTrusted(chain: Certificates, anchors: Certificates): boolean {
  const anyTime = 0
  return !judgeChain(chain, anchors, anyTime).some(({ fault }) => fault === 'untrusted')
}

/** Ranks a path with a certain failure below any path that has only undecided problems. */
const FAILURE_WEIGHT = 100

const weightOf = (problems: readonly Problem[]): number =>
  problems.length + FAILURE_WEIGHT * problems.filter(({ answer }) => answer === 'no').length

function judgeWithoutAnchor(chain: Certificates, now: number): readonly Problem[] {
  const isOrdered = chain.slice(1).every((issuer, i) => namesIssuer(chain[i]!, issuer))
  const path = isOrdered ? chain : issuerChain(chain)
  return [...pathProblems(path, { mayEndInRoot: true }).map(asLikely), ...dateProblems(chain.slice(0, 1), now)]
}

/** Java validates a chain as it is if its names lead to a trusted subject, and then tries no other path. */
function orderedPath(chain: Certificates, anchors: Certificates): Certificates | undefined {
  for (const [i, issuer] of chain.slice(1).entries()) {
    if (!namesIssuer(chain[i]!, issuer)) return undefined
    if (anchors.some((anchor) => namesIssuer(chain[i]!, anchor) && anchor.publicKey.equals(issuer.publicKey))) {
      return chain.slice(0, i + 1)
    }
  }
  return anchors.some((anchor) => namesIssuer(chain.at(-1)!, anchor)) ? chain : undefined
}

/** Certificates that certify each other would give a number of paths that grows exponentially. */
const MAX_PATHS = 100

/** The paths that start at the leaf, shortest first. */
function builtPaths(chain: Certificates): readonly Certificates[] {
  const paths = [chain.slice(0, 1)]
  // This is a breadth-first search: the loop also visits the paths that it appends.
  for (const path of paths) {
    if (paths.length > MAX_PATHS) break
    const issuers = chain.filter((issuer) => !path.includes(issuer) && path.at(-1)!.checkIssued(issuer))
    paths.push(...issuers.map((issuer) => [...path, issuer]))
  }
  return paths
}

const REISSUE = 'Have the certificate issued again'

function unknownIssuer(path: Certificates, anchors: Certificates): Problem {
  const last = path.at(-1)!
  const issuer = oneLine(last.issuer)
  const namesake = anchors.some((anchor) => namesIssuer(last, anchor)) ? ', only another certificate of that name' : ''
  const remedy = isSelfIssued(last)
    ? `Trust ${issuer}, or use a certificate from a trusted CA`
    : `If ${issuer} is an intermediate CA, append its certificate to the chain. Otherwise add it to the trusted certificates`
  return fails('untrusted', `cannot be verified: ${issuer} is not trusted${namesake}`, remedy)
}

const notAuthority = ({ subject }: X509Certificate): Problem =>
  fails('chain', `was issued by ${oneLine(subject)}, which is not a CA certificate`, REISSUE)

/** Java ignores the dates and constraints of a trust anchor. */
function anchorProblems(anchor: X509Certificate): readonly Problem[] {
  return anchor.ca || detailsOf(anchor)?.isVersion1 ? [] : [notAuthority(anchor)]
}

/** Java may not find an expired anchor if it has to build the path itself. */
function builderProblems(anchor: X509Certificate, now: number): readonly Problem[] {
  const dateFault = dateProblem(anchor, now)
  if (dateFault === undefined) return []
  const why = `has a chain that is out of order, and a trusted CA that ${dateFault}, which zkops does not evaluate`
  return [undecided('chain', why, 'Store each certificate directly before its issuer, and remove all others')]
}

function dateProblems(path: Certificates, now: number): readonly Problem[] {
  const [dateFault] = path.flatMap((certificate) => dateProblem(certificate, now) ?? [])
  return dateFault === undefined ? [] : [fails('expired', dateFault)]
}

/** `path` starts with the leaf. With `mayEndInRoot`, a self-signed certificate at its end is taken for the anchor. */
function pathProblems(path: Certificates, { mayEndInRoot = false } = {}): readonly Problem[] {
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

function signatureProblems(certificate: X509Certificate, issuer: X509Certificate): readonly Problem[] {
  if (isSignedBy(certificate, issuer)) return []
  const name = oneLine(issuer.subject)
  const why = `cannot be verified: the certificate of ${name} in its chain did not sign ${oneLine(certificate.subject)}`
  return [fails('chain', why, `Replace the certificate of ${name} in the chain with that of the actual issuer`)]
}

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
  const answers = nameConstraints
    ? countedCertificates.map((certificate) => meetsConstraints(certificate, nameConstraints))
    : []
  if (answers.includes('no')) {
    yield fails('chain', `violates the name constraints of ${name}`, `${REISSUE} by a CA that may issue all its names`)
  } else if (answers.includes('unknown')) {
    yield undecided('chain', `is subject to name constraints of ${name} that zkops does not evaluate`)
  }
}
