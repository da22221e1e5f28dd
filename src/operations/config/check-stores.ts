/* --check-files: the key stores and trust stores of the members, and whether they accept each other's certificates. */

import type { X509Certificate } from 'node:crypto'
import { storesOf } from '../../config/files/member-store.ts'
import type { OTHER_FINDINGS } from '../../config/findings.ts'
import { type Member, memberId } from '../../config/member.ts'
import type { Release } from '../../config/release.ts'
import { type Level, lintFinding } from '../../config/rules/rule.ts'
import { certificateView, dateProblem } from '../../config/security/certificate.ts'
import { matchesHost, mistypedText } from '../../config/security/certificate-names.ts'
import { judgePeer, ownHost } from '../../config/security/peer.ts'
import type { MemberStore } from '../../config/security/store.ts'
import { fails, type Problem, worstOf } from '../../config/security/verdict.ts'
import { callerVerifier, NO_CALLER, quorumVerifiers, type StoredMember } from '../../config/security/verifiers.ts'
import type { Finding } from '../../support/finding.ts'
import { localReadAccess } from './server-view.ts'

type Code = keyof typeof OTHER_FINDINGS

const EXPIRY_WARNING_DAYS = 30

const CODE_BY_FAULT: Partial<Record<Problem['fault'], Code>> = {
  missing: 'config.store-missing',
  access: 'config.store-missing',
  password: 'config.store-password',
  'no-key': 'config.store-no-key',
  host: 'config.certificate-host',
  untrusted: 'config.certificate-untrusted',
  chain: 'config.certificate-untrusted',
}

/** `user` is the name or uid of the server's user, if it was specified. */
export function checkStores(configs: readonly Member[], release: Release, user?: string): readonly Finding[] {
  const now = Date.now()
  const members = configs.map((config): StoredMember => {
    const id = memberId(config)
    const stores = storesOf(config, release, localReadAccess(config, user))
    return { id: id === null ? null : Number(id), config, stores }
  })
  return members.flatMap((member) =>
    member.stores.flatMap((store) => [
      ...storeFindings(store, now),
      ...certificateFindings(store, member, members, release, now),
    ]),
  )
}

function findingFor(
  { location }: MemberStore,
  code: Code,
  level: Level,
  message: string,
  extraEvidence?: object,
  remedy?: string,
): Finding {
  const { file, key, line, value: path } = location
  const evidence = { line, store: path, ...extraEvidence }
  if (!remedy) return lintFinding(code, level, message, { file, key, evidence })
  return lintFinding(code, level, message, { file, key, evidence, remedy: `${remedy}.` })
}

function unusableStore(store: MemberStore, { answer, fault, why, remedy }: Problem): Finding {
  if (answer === 'no') {
    return findingFor(store, CODE_BY_FAULT[fault] ?? 'config.store-unreadable', 'ERROR', why, {}, remedy)
  }
  // The verdict is unknown. A format that zkops cannot read may still work on the server.
  const isOnlyUnsupported = fault === 'format' && !remedy
  const level = isOnlyUnsupported ? 'INFO' : 'HIGH'
  return findingFor(store, 'config.store-not-checked', level, why, {}, remedy)
}

function* storeFindings(store: MemberStore, now: number): Generator<Finding> {
  const { role, outcome, verdict } = store
  if (verdict.answer !== 'yes') yield unusableStore(store, verdict)
  if (outcome.state !== 'opened') return

  for (const certificate of outcome.certificates) {
    const { subject, validFrom, validTo, daysLeft } = certificateView(certificate, now)
    const problem = dateProblem(certificate, now)
    const message = `the certificate of ${subject} ${problem ?? `expires in ${Math.floor(daysLeft)} days`}`
    const evidence = { subject, validFrom, validTo }
    if (problem !== undefined) {
      // Java ignores the dates in a trust store.
      const level = role === 'keyStore' ? 'ERROR' : 'LOW'
      yield findingFor(store, 'config.certificate-expired', level, message, evidence)
    } else if (daysLeft < EXPIRY_WARNING_DAYS) {
      yield findingFor(store, 'config.certificate-expires', 'HIGH', message, evidence)
    }
  }
}

const isAboutChain = ({ fault }: Problem): boolean => fault === 'untrusted' || fault === 'chain'

/** Checks a key store's certificate as its peers would, for each side of a connection on which it is presented. */
function* certificateFindings(
  store: MemberStore,
  { id, config }: StoredMember,
  members: readonly StoredMember[],
  release: Release,
  now: number,
): Generator<Finding> {
  const { role, prefix, sides, certificates } = store
  if (role !== 'keyStore' || certificates === null) return
  const leaf = certificates[0]!
  const host = ownHost(config)
  // The CA certificates of the clients, and of the AdminServer's clients, are not in the configuration.
  const isForPeers = prefix === 'ssl.quorum.' && store.isAdminOnly !== true
  const problems = sides.flatMap((side) => {
    const verifiers = isForPeers
      ? quorumVerifiers({ id, host }, side, members, release)
      : [callerVerifier(NO_CALLER, null)]
    return verifiers.flatMap((verifier) => judgePeer(certificates, side, verifier, now))
  })

  yield* chainFindings(store, problems)

  const leafRejection = problems.find(({ answer, fault }) => answer === 'no' && (fault === 'usage' || fault === 'host'))
  // A wrong host name is reported even if no member verifies it.
  const problem = leafRejection ?? hostMismatch(leaf, host)
  if (problem === undefined) return
  const code = CODE_BY_FAULT[problem.fault] ?? 'config.store-unreadable'
  const evidence = { host, names: leaf.subjectAltName ?? leaf.subject }
  yield findingFor(store, code, 'HIGH', certificateMessage(store, problem), evidence, problem.remedy)
}

function chainFindings(store: MemberStore, problems: readonly Problem[]): Finding[] {
  const verdict = worstOf(problems.filter(isAboutChain))
  if (verdict.answer === 'yes') return []
  const message = certificateMessage(store, verdict)
  const isLikelyRejected = verdict.answer === 'no' || verdict.remedy !== undefined
  if (!isLikelyRejected) return [findingFor(store, 'config.store-not-checked', 'INFO', message)]
  return [findingFor(store, CODE_BY_FAULT[verdict.fault]!, 'HIGH', message, {}, verdict.remedy)]
}

function hostMismatch(leaf: X509Certificate, host: string | null): Problem | undefined {
  if (host === null || matchesHost(leaf, host)) return undefined
  return fails('host', `is not valid for ${host}${mistypedText(leaf)}`)
}

function certificateMessage({ location }: MemberStore, { why }: Problem): string {
  return `the certificate in ${location.value} ${why}`
}
