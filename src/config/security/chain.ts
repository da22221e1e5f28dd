/*
 * Decides whether Java's trust manager accepts a certificate chain (sun.security.validator.PKIXValidator). Java needs a
 * valid path from the leaf to a trusted certificate, the anchor. It uses the chain as sent if that is in order, and
 * otherwise builds paths from it. Each reason completes the phrase "a certificate that". Revocation is not judged.
 * Pure.
 */

import type { X509Certificate } from 'node:crypto'
import { dateProblem, oneLine } from './certificate.ts'
import { isSelfIssued, isSignedBy, issuerChain, namesIssuer } from './issuers.ts'
import { anchorProblems, type Certificates, dateProblems, pathProblems } from './path-problems.ts'
import { asLikely, fails, type Problem, undecided } from './verdict.ts'

/**
 * `chain` starts with the leaf, and `anchors` are the certificates of the trust store. Without anchors, only the links
 * within the chain are judged, and a trust store might still override them.
 */
export function judgeChain(chain: Certificates, anchors: Certificates | null, now: number): readonly Problem[] {
  const leaf = chain[0]!
  if (anchors === null) return isSelfIssued(leaf) ? [] : judgeWithoutAnchor(chain, now)
  if (anchors.some(({ fingerprint256 }) => fingerprint256 === leaf.fingerprint256)) return []

  const sentPath = orderedPath(chain, anchors)
  if (sentPath !== undefined) return judgeSentPath(sentPath, anchors, now)
  return judgeBuiltPaths(chain, anchors, now)
}

function judgeSentPath(path: Certificates, anchors: Certificates, now: number): readonly Problem[] {
  const outcomes = anchorsOf(path, anchors).map((anchor) => [
    ...anchorProblems(anchor),
    ...pathProblems(path),
    ...dateProblems(path, now),
  ])
  return mildestOutcome(outcomes) ?? [unknownIssuer(path, anchors)]
}

function judgeBuiltPaths(chain: Certificates, anchors: Certificates, now: number): readonly Problem[] {
  const outcomes: Problem[][] = []
  for (const path of builtPaths(chain)) {
    for (const anchor of anchorsOf(path, anchors)) {
      outcomes.push([
        ...anchorProblems(anchor),
        ...builderProblems(anchor, now),
        ...pathProblems(path),
        ...dateProblems(path, now),
      ])
    }
  }
  return mildestOutcome(outcomes) ?? [unknownIssuer(issuerChain(chain), anchors)]
}

/** One valid path is enough for Java, so the path with the mildest problems decides. */
function mildestOutcome(outcomes: readonly Problem[][]): readonly Problem[] | undefined {
  return [...outcomes].sort((a, b) => weightOf(a) - weightOf(b))[0]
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
  const path = chain.slice(0, 1)
  for (const issuer of chain.slice(1)) {
    const top = path.at(-1)!
    if (!namesIssuer(top, issuer)) return undefined
    const isAnchor = anchors.some((anchor) => namesIssuer(top, anchor) && anchor.publicKey.equals(issuer.publicKey))
    if (isAnchor) return path
    path.push(issuer)
  }
  const endsBelowAnchor = anchors.some((anchor) => namesIssuer(path.at(-1)!, anchor))
  return endsBelowAnchor ? path : undefined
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

function unknownIssuer(path: Certificates, anchors: Certificates): Problem {
  const last = path.at(-1)!
  const issuer = oneLine(last.issuer)
  const namesake = anchors.some((anchor) => namesIssuer(last, anchor)) ? ', only another certificate of that name' : ''
  const remedy = isSelfIssued(last)
    ? `Trust ${issuer}, or use a certificate from a trusted CA`
    : `If ${issuer} is an intermediate CA, append its certificate to the chain. Otherwise add it to the trusted certificates`
  return fails('untrusted', `cannot be verified: ${issuer} is not trusted${namesake}`, remedy)
}

/** Java may not find an expired anchor if it has to build the path itself. */
function builderProblems(anchor: X509Certificate, now: number): readonly Problem[] {
  const dateFault = dateProblem(anchor, now)
  if (dateFault === undefined) return []
  const why = `has a chain that is out of order, and a trusted CA that ${dateFault}, which zkops does not evaluate`
  return [undecided('chain', why, 'Store each certificate directly before its issuer, and remove all others')]
}
