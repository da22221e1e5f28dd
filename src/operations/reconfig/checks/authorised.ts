/*
 * PRE5: reconfig is enabled and the session may write /zookeeper/config. A refusal names `reconfig enable`, which
 * sets everything that is missing in one rolling restart.
 */

import { printedUser } from '../../../config/inventory/credentials.ts'
import { superDigest } from '../../../config/super-digest.ts'
import { enableCommand } from '../../../ensemble/member-command.ts'
import type { Acl } from '../../../net/client/session.ts'
import { STATIC_CHANGE } from '../../../support/advice.ts'
import { type EnsembleObservation, isSuper } from '../observe/observe.ts'
import { notChecked, type PreCheck, passed, refused } from './check-result.ts'

const LOST_HOST = '. That needs every member; for a lost host, see "zkops help replace-a-dead-disk"'
const CHECK = 'PRE5'
const SUBJECT = 'reconfigEnabled and write access'
const UNREPORTED = "servers do not report reconfigEnabled, and the leader's value decides"
const WRITE_PERMISSION = 2

export function checkAuthorization(seen: EnsembleObservation): PreCheck {
  const { access, target, configs, overview } = seen
  const { granted, why } = writeAccess(seen)
  const leader = configs.find(({ member }) => member === overview.leader)
  // A leader gives the membership a version only if reconfig is enabled.
  const hasStaticList = leader?.membership?.version === 0n
  if (access.enabled === false || hasStaticList) {
    const where = leader === undefined ? 'the leader' : `server ${leader.id}, the leader`
    const login = granted === false ? ', and there is no superuser login' : ''
    const isDegraded = overview.members.some(({ answer }) => answer === null)
    const detail = `reconfigEnabled is off on ${where}${login}. Run "${enableCommand(target)}"${isDegraded ? LOST_HOST : `. ${STATIC_CHANGE}`}`
    return refused(CHECK, SUBJECT, detail, 'refused.reconfig-disabled')
  }
  if (granted === true) return passed(CHECK, SUBJECT, `${why}; ${UNREPORTED}`)
  if (granted === null) return notChecked(CHECK, SUBJECT, `${why}; ${UNREPORTED}`)
  const detail = `${why}. ${loginAdvice(seen)}. If the ensemble has no superuser (superDigest), run "${enableCommand(target)}"`
  return refused(CHECK, SUBJECT, detail, 'refused.not-authorised')
}

function loginAdvice({ target, sessions }: EnsembleObservation): string {
  if (target.auth !== null) return 'Check the password'
  if (target.sasl !== undefined) return 'Log in as the SASL user that the servers name in -Dzookeeper.superUser'
  if (sessions.access.tls?.cert === undefined) {
    return 'Pass --auth-user and --password-file, or --jaas for a SASL superuser'
  }
  return 'Use the certificate that the servers name in -Dzookeeper.X509AuthenticationProvider.superUser, or pass --auth-user and --password-file'
}

interface WriteAccess {
  /** Null if unknown. */
  readonly granted: boolean | null
  readonly why: string
}

/** The words before "no write access", such as `user "admin" has`. */
function loginSubject({ access: { identities }, target: { auth, sasl }, sessions }: EnsembleObservation): string {
  const login = auth ? printedUser(auth.user, auth.scheme) : identities?.find(({ scheme }) => scheme !== 'ip')?.user
  if (login !== undefined) return `user "${login}" has`
  if (sasl !== undefined) return 'the SASL user has'
  if (sessions.access.tls?.cert) return 'the client certificate has'
  return 'not authenticated, so there is'
}

function writeAccess(seen: EnsembleObservation): WriteAccess {
  const { access, target, sessions } = seen
  const { acl, identities, writable } = access
  if (identities?.some(isSuper)) return { granted: true, why: 'authenticated as the superuser' }
  if (writable === true) return { granted: true, why: 'the server grants write access to /zookeeper/config' }
  const denied = { granted: false, why: `${loginSubject(seen)} no write access to /zookeeper/config` }
  if (writable === false) return denied

  // The probe was inconclusive, so fall back on the ACL.
  const writers = (acl ?? []).filter(({ perms }) => (perms & WRITE_PERMISSION) !== 0)
  const grantingEntry = writers.find(
    (entry) =>
      isOpen(entry) ||
      isOurDigest(entry, sessions.credentials) ||
      identities?.some(({ scheme, user }) => entry.scheme === scheme && entry.id === user),
  )
  if (grantingEntry !== undefined) return { granted: true, why: `${grantingEntry.scheme} may write /zookeeper/config` }
  // No entry matches. That proves a denial only if zkops can evaluate every entry, which it cannot for schemes such as
  // ip and sasl, and if it knows all identities of the session.
  const isAclConclusive = acl !== null && writers.every(({ scheme }) => ['digest', 'world', 'x509'].includes(scheme))
  const isAnonymous = target.auth === null && target.sasl === undefined && sessions.access.tls === null
  const knowsIdentities = identities !== null || isAnonymous
  if (isAclConclusive && knowsIdentities) return denied
  return { granted: null, why: 'write access to /zookeeper/config could not be tested' }
}

const isOpen = ({ scheme, id }: Acl): boolean => scheme === 'world' && id === 'anyone'

function isOurDigest({ scheme, id }: Acl, credentials: string | null): boolean {
  if (scheme !== 'digest' || credentials === null) return false
  const colon = credentials.indexOf(':')
  return id === superDigest(credentials.slice(0, colon), credentials.slice(colon + 1))
}
