/* Checks the certificates and stores that were passed as arguments. Their dates are checked with all others. */
import { missingUsage, oneLine } from '../../../config/security/certificate.ts'
import { judgeChain } from '../../../config/security/chain.ts'
import { judgePeer } from '../../../config/security/peer.ts'
import type { Problem } from '../../../config/security/verdict.ts'
import { callerVerifier } from '../../../config/security/verifiers.ts'
import type { Finding } from '../../../support/finding.ts'
import type { CertificateCheckInput } from './found-chains.ts'
import type { GivenStore } from './given-files.ts'
import { chainFinding, finding } from './report.ts'

export function* givenFindings(input: CertificateCheckInput): Generator<Finding> {
  for (const store of input.given) {
    const { file, verdict, chain } = store
    if (verdict.answer !== 'yes') yield storeFinding(file, verdict)
    if (chain.length > 0) yield* chainFindings(store, input)
  }
}

function storeFinding(file: string, { answer, fault, why, remedy }: Problem): Finding {
  const report = { member: null, file, remedy }
  if (answer === 'no') return finding({ ...report, code: 'certs.store', severity: 'error', message: why })
  const severity = remedy !== undefined && fault !== 'password' ? 'warning' : 'info'
  return finding({ ...report, code: 'certs.not-checked', severity, message: `not checked: ${why}` })
}

/** The purpose of the certificate is unknown, so it needs the usages of only one side. */
function* chainFindings({ file, chain }: GivenStore, { caller, now }: CertificateCheckInput): Generator<Finding> {
  const leaf = chain[0]!
  const subject = `the certificate of ${oneLine(leaf.subject)}`
  const report = { member: null, file }
  for (const problem of judgeChain(chain, caller.trusted, now)) {
    if (problem.fault !== 'expired') yield chainFinding(problem, `${subject} ${problem.why}`, report)
  }

  const named = judgePeer(chain, 'server', callerVerifier(caller, caller.servername), now)
  for (const { why, remedy } of named.filter(({ fault }) => fault === 'host')) {
    yield finding({ ...report, code: 'certs.host', severity: 'error', message: `${subject} ${why}`, remedy })
  }

  if (leaf.ca) return
  const missing = (['server', 'client'] as const).flatMap((side) => missingUsage(leaf, side) ?? [])
  if (missing.length > 0) {
    const isUseless = missing.length === 2
    const lacks = [...new Set(missing)]
    const message = `${subject} lacks the key usage ${lacks.join(' and ')}${isUseless ? '' : ', which quorum TLS needs'}`
    yield finding({
      ...report,
      code: 'certs.usage',
      severity: isUseless ? 'error' : 'info',
      message,
      evidence: { lacks },
    })
  }

  if (caller.trusted !== null) return
  const message = `the issuer ${oneLine(chain.at(-1)!.issuer)} was not checked: pass --tls-ca`
  yield finding({ ...report, code: 'certs.no-ca', severity: 'info', message })
}
