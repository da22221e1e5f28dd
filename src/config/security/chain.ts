/*
 * Decides whether Java's trust manager accepts a certificate chain (sun.security.validator.PKIXValidator). Each reason
 * continues "a certificate that". Revocation is not judged. Pure.
 */
import type { X509Certificate } from 'node:crypto'
import { EXTENSIONS } from '../../formats/keystore/extensions.ts'
import { dateProblem, detailsOf, isSignedBy, issuerChain, namesIssuer, oneLine } from './certificate.ts'
import { meetsConstraints } from './name-constraints.ts'
import { asLikely, fails, type Problem, undecided } from './verdict.ts'

type Certificates = readonly X509Certificate[]

/** If `trusted` is unknown, only the links within the chain are judged, and a trust store might still override them. */
export function judgeChain(chain: Certificates, trusted: Certificates | null, now: number): readonly Problem[] {
  const leaf = chain[0]!
  if (trusted === null) return namesIssuer(leaf, leaf) ? [] : judgeWithoutAnchor(chain, now)
  if (trusted.some(({ fingerprint256 }) => fingerprint256 === leaf.fingerprint256)) return []
  const ordered = orderedPath(chain, trusted)
  const paths = ordered === undefined ? builtPaths(chain) : [ordered]
  const results = paths.flatMap((path) =>
    trusted
      .filter((anchor) => path.at(-1)!.checkIssued(anchor) && isSignedBy(path.at(-1)!, anchor))
      .map((anchor) => [
        ...anchorProblems(anchor),
        ...(ordered ? [] : builderProblems(anchor, now)),
        ...pathProblems(path),
        ...dateProblems(path, now),
      ]),
  )
  const [best] = results.sort((a, b) => weightOf(a) - weightOf(b))
  return best ?? [unknownIssuer(ordered ?? issuerChain(chain), trusted)]
}

/** Whether the chain leads to a trust anchor, whatever else is wrong with it. */
export function isTrusted(chain: Certificates, trusted: Certificates): boolean {
  return !judgeChain(chain, trusted, 0).some(({ fault }) => fault === 'untrusted')
}

/** Ranks a path with a certain failure below any path that has only undecided problems. */
const FAILURE_WEIGHT = 100

const weightOf = (problems: readonly Problem[]): number =>
  problems.length + FAILURE_WEIGHT * problems.filter(({ answer }) => answer === 'no').length

function judgeWithoutAnchor(chain: Certificates, now: number): readonly Problem[] {
  const isOrdered = chain.slice(1).every((issuer, i) => namesIssuer(chain[i]!, issuer))
  const path = isOrdered ? chain : issuerChain(chain)
  return [...pathProblems(path, true).map(asLikely), ...dateProblems(chain.slice(0, 1), now)]
}

/** Java validates a chain as it is if its names lead to a trusted subject, and then tries no other path. */
function orderedPath(chain: Certificates, trusted: Certificates): Certificates | undefined {
  for (const [i, issuer] of chain.slice(1).entries()) {
    if (!namesIssuer(chain[i]!, issuer)) return undefined
    if (trusted.some((anchor) => namesIssuer(chain[i]!, anchor) && anchor.publicKey.equals(issuer.publicKey))) {
      return chain.slice(0, i + 1)
    }
  }
  return trusted.some((anchor) => namesIssuer(chain.at(-1)!, anchor)) ? chain : undefined
}

/** Certificates that certify each other would give a number of paths that grows exponentially. */
const MAX_PATHS = 100

/** The paths that start at the leaf, shortest first. */
function builtPaths(chain: Certificates): readonly Certificates[] {
  const paths = [chain.slice(0, 1)]
  for (const path of paths) {
    if (paths.length > MAX_PATHS) break
    const issuers = chain.filter((issuer) => !path.includes(issuer) && path.at(-1)!.checkIssued(issuer))
    paths.push(...issuers.map((issuer) => [...path, issuer]))
  }
  return paths
}

const REISSUE = 'Have the certificate issued again'

function unknownIssuer(path: Certificates, trusted: Certificates): Problem {
  const last = path.at(-1)!
  const issuer = oneLine(last.issuer)
  const namesake = trusted.some((anchor) => namesIssuer(last, anchor)) ? ', only another certificate of that name' : ''
  const remedy = namesIssuer(last, last)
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
  const outdated = dateProblem(anchor, now)
  if (outdated === undefined) return []
  const why = `has a chain that is out of order, and a trusted CA that ${outdated}, which zkops does not evaluate`
  return [undecided('chain', why, 'Store each certificate directly before its issuer, and remove all others')]
}

function dateProblems(path: Certificates, now: number): readonly Problem[] {
  const [outdated] = path.flatMap((certificate) => dateProblem(certificate, now) ?? [])
  return outdated === undefined ? [] : [fails('expired', outdated)]
}

/** `path` starts with the leaf. With `mayEndInRoot`, a self-signed certificate at its end is taken for the anchor. */
function pathProblems(path: Certificates, mayEndInRoot = false): readonly Problem[] {
  return path.flatMap((certificate, i) => {
    const below = path.slice(0, i)
    const link = i === 0 ? [] : signatureProblems(below.at(-1)!, certificate)
    if (mayEndInRoot && namesIssuer(certificate, certificate)) return [...link, ...anchorProblems(certificate)]
    if (i === 0) return [...contentProblems(certificate, 'has')]
    const own = contentProblems(certificate, `has an issuer, ${oneLine(certificate.subject)}, with`)
    return [...link, ...own, ...authorityProblems(certificate, below)]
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
const SUPPORTED: readonly string[] = [
  ...POLICIES,
  EXTENSIONS.keyUsage,
  EXTENSIONS.subjectAltName,
  EXTENSIONS.basicConstraints,
  EXTENSIONS.nameConstraints,
  EXTENSIONS.extendedKeyUsage,
]

/** `has` starts each reason. */
function* contentProblems(certificate: X509Certificate, has: string): Generator<Problem> {
  const details = detailsOf(certificate)
  if (details === undefined) {
    yield undecided('chain', `${has} an extension that zkops cannot decode`)
    return
  }
  const { signatureAlgorithm, extensions } = details
  if (MD2_AND_MD5.includes(signatureAlgorithm)) yield fails('chain', `${has} an MD2 or MD5 signature`, REISSUE)
  const bits = certificate.publicKey.asymmetricKeyDetails?.modulusLength ?? MIN_RSA_BITS
  if (bits < MIN_RSA_BITS) yield fails('chain', `${has} a key of only ${bits} bits`, REISSUE)
  const critical = [...extensions.keys()].filter((oid) => extensions.get(oid))
  const unsupported = critical.find((oid) => !SUPPORTED.includes(oid))
  if (unsupported !== undefined) {
    yield fails('chain', `${has} the critical extension ${unsupported}, which Java rejects`, `${REISSUE} without it`)
  }
  if (extensions.has(EXTENSIONS.policyConstraints) || critical.includes(EXTENSIONS.certificatePolicies)) {
    yield undecided('chain', `${has} policy constraints, which zkops does not evaluate`)
  }
}

function* authorityProblems(authority: X509Certificate, below: Certificates): Generator<Problem> {
  const name = oneLine(authority.subject)
  if (!authority.ca) yield notAuthority(authority)
  const { pathLength = Number.POSITIVE_INFINITY, nameConstraints } = detailsOf(authority) ?? {}
  // A CA's certificate for its own new key does not count.
  const issued = below.filter((certificate, i) => i === 0 || !namesIssuer(certificate, certificate))
  if (issued.length - 1 > pathLength) {
    yield fails('chain', `has more intermediate CAs than ${name} allows (pathlen:${pathLength})`, REISSUE)
  }
  const answers = nameConstraints ? issued.map((certificate) => meetsConstraints(certificate, nameConstraints)) : []
  if (answers.includes('no')) {
    yield fails('chain', `violates the name constraints of ${name}`, `${REISSUE} by a CA that may issue all its names`)
  } else if (answers.includes('unknown')) {
    yield undecided('chain', `is subject to name constraints of ${name} that zkops does not evaluate`)
  }
}
