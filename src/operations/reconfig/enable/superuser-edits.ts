/*
 * Decides whether `reconfig enable` adds a superuser digest to a member's zoo.cfg. A membership change needs write
 * access to /zookeeper/config, which by default only a superuser has. An existing superuser is never replaced.
 */

import { isReadBy, keySpec } from '../../../config/keys/table.ts'
import { releaseOf } from '../../../config/release.ts'
import { SUPER_DIGEST_KEY, superDigest } from '../../../config/super-digest.ts'
import type { DigestLogin } from '../../../net/client/sasl/digest-md5.ts'
import { GET_HOSTS } from '../../../support/advice.ts'
import { type Refusal, refusal } from '../../../support/change.ts'
import { ZkopsError } from '../../../support/errors.ts'
import type { MemberSurvey } from './survey.ts'

export interface SuperuserPlan {
  /** The digest to add to zoo.cfg. */
  readonly digest?: string
  /** The digest is configured, but the server was started without it. */
  readonly needsRestart?: boolean
  readonly refused?: Refusal
}

const settingOf = ({ file, properties }: MemberSurvey, key: string): string | undefined =>
  (file?.get(key) ?? properties.get(key)) || undefined

/** A superuser of any scheme counts. */
export function hasSuperuser(survey: MemberSurvey): boolean {
  return [SUPER_DIGEST_KEY, 'superUser', 'X509AuthenticationProvider.superUser'].some((key) => settingOf(survey, key))
}

/**
 * Decides whether a member needs a superuser digest. A digest in zoo.cfg overrides a JVM flag, so both must be known.
 * Throws `usage` if a superuser is needed and `login` cannot define one.
 */
export function planSuperuser(survey: MemberSurvey, login: DigestLogin | null, assumeNone: boolean): SuperuserPlan {
  const { member, file, propertiesSeen, writable } = survey
  const existingDigest = settingOf(survey, SUPER_DIGEST_KEY)
  // Access that depends on skipACL does not replace a superuser, but access through an ACL or a certificate does.
  const onlySkipsAcl =
    file?.get('skipACL') === 'yes' && existingDigest === undefined && propertiesSeen && login !== null
  if (writable === true && !onlySkipsAcl) return {}
  if (login === null) {
    if (hasSuperuser(survey)) return {}
    throw new ZkopsError('usage', `no superuser was found on ${member.name}, and no digest login was given`, {
      hint: `Write the password to a file, and pass --auth-user super --password-file FILE. So that zkops creates the first superuser itself, ${GET_HOSTS}.`,
    })
  }
  if (settingOf(survey, 'DigestAuthenticationProvider.enabled')?.toLowerCase() === 'false') {
    const why = `${member.name} has DigestAuthenticationProvider.enabled=false, so a digest superuser cannot log in. Use a client certificate that may write /zookeeper/config`
    return { refused: refusal('not-authorised', why, { server: member.id }) }
  }
  const digest = digestOf(login, survey)
  if (existingDigest === digest) return { needsRestart: writable === false }
  if (existingDigest !== undefined) {
    const where = file?.has(SUPER_DIGEST_KEY) ? 'zoo.cfg' : 'its system properties'
    const why = `${member.name} already has a superuser in ${where}, and the given user or password does not match. An existing superuser is never replaced: pass its credentials, or no login to change only the other settings`
    return { refused: refusal('superuser-exists', why, { server: member.id }) }
  }
  // Without access to the file, the digest goes into manual steps, which tell the operator to check for one first.
  if (propertiesSeen || assumeNone || file === null) return { digest }
  const why = `cannot see the JVM flags of ${member.name}, which may define a superuser that zoo.cfg would override. Check that it runs without -Dzookeeper.${SUPER_DIGEST_KEY}, then pass --assume-no-superuser`
  return { refused: refusal('superuser-unknown', why, { server: member.id }) }
}

function digestOf({ user, password }: DigestLogin, survey: MemberSurvey): string {
  if (password === '') throw new ZkopsError('usage', 'the superuser password is empty')
  if (!/^[^:\s]+$/.test(user)) {
    throw new ZkopsError('usage', `invalid user "${user}": expected a name without colons or spaces`)
  }
  const release = releaseOf(survey.member.version ?? '')
  const key = 'DigestAuthenticationProvider.digestAlg'
  const algorithm = release === undefined || isReadBy(keySpec(key)!, release) ? settingOf(survey, key) : undefined
  try {
    return superDigest(user, password, algorithm?.replace(/^SHA$/i, 'SHA1'))
  } catch (cause) {
    throw new ZkopsError('usage', `${survey.member.name} uses the unsupported digestAlg "${algorithm}"`, { cause })
  }
}
