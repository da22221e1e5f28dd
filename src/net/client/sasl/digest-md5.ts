/*
 * SASL DIGEST-MD5 (RFC 2831), as org.apache.zookeeper.util.SecurityUtils configures it.
 *
 *   > (empty)
 *   < realm, nonce, charset, algorithm
 *   > username, realm, nonce, nc, cnonce, digest-uri, response, qop
 *   < rspauth, which proves that the server knows the password too
 */
import { createHash, randomBytes } from 'node:crypto'
import type { SaslExchange, SaslMechanism } from '../types.ts'
import { loginFailed, saslDisabled } from './errors.ts'

const NAME = 'DIGEST-MD5'
const DIGEST_URI = 'zookeeper/zk-sasl-md5'
const NONCE_COUNT = '00000001'
/** RFC 2831 limits a challenge to this size. */
const MAX_CHALLENGE_BYTES = 2048

export interface DigestLogin {
  readonly user: string
  readonly password: string
}

export function digestMd5(
  login: DigestLogin,
  clientNonce: () => string = () => randomBytes(18).toString('hex'),
): SaslMechanism {
  return { name: NAME, start: async (host) => digestExchange(login, host, clientNonce()) }
}

function digestExchange(login: DigestLogin, host: string, cnonce: string): SaslExchange {
  let hasStarted = false
  let expectedServerProof: string | undefined
  const exchange = {
    complete: false,
    async step(challenge: Buffer | null): Promise<Buffer | null> {
      if (!hasStarted) {
        hasStarted = true
        return Buffer.alloc(0)
      }
      if (expectedServerProof === undefined && !challenge?.length) throw saslDisabled(NAME, host)
      const fields = directives(challenge)
      if (expectedServerProof !== undefined) {
        if (fields.get('rspauth') !== expectedServerProof) {
          const hint = 'Check that this address belongs to the ensemble.'
          throw loginFailed(NAME, host, 'the server did not prove that it knows the password', hint)
        }
        exchange.complete = true
        return null
      }

      const realm = fields.get('realm') ?? ''
      const nonce = fields.get('nonce')
      if (nonce === undefined) {
        const hint = 'Check that the server uses DigestLoginModule in the Server section of its JAAS file.'
        throw loginFailed(NAME, host, 'the server sent an invalid challenge', hint)
      }
      const proof = proofOf(login, realm, nonce, cnonce)
      expectedServerProof = proof('')
      return Buffer.from(
        `charset=utf-8,username=${quote(login.user)},realm=${quote(realm)},nonce=${quote(nonce)},nc=${NONCE_COUNT},` +
          `cnonce=${quote(cnonce)},digest-uri="${DIGEST_URI}",response=${proof('AUTHENTICATE')},qop=auth`,
      )
    },
  }
  return exchange
}

function proofOf(login: DigestLogin, realm: string, nonce: string, cnonce: string): (method: string) => string {
  const secret = md5(encode(login.user), ':', encode(realm), ':', encode(login.password))
  const sessionKey = md5(secret, `:${nonce}:${cnonce}`).toString('hex')
  return (method) => {
    const request = md5(`${method}:${DIGEST_URI}`).toString('hex')
    return md5(`${sessionKey}:${nonce}:${NONCE_COUNT}:${cnonce}:auth:${request}`).toString('hex')
  }
}

function md5(...parts: readonly (string | Buffer)[]): Buffer {
  return parts.reduce((hash, part) => hash.update(part), createHash('md5')).digest()
}

/** Text that fits ISO 8859-1 is hashed in that encoding, even with charset=utf-8. */
const encode = (text: string): Buffer => Buffer.from(text, /[\u0100-\uffff]/.test(text) ? 'utf8' : 'latin1')

const quote = (text: string): string => `"${text.replace(/["\\]/g, '\\$&')}"`

function directives(challenge: Buffer | null): ReadonlyMap<string, string> {
  const text = challenge === null || challenge.length > MAX_CHALLENGE_BYTES ? '' : challenge.toString()
  const matches = text.matchAll(/([\w-]+)\s*=\s*(?:"((?:[^"\\]|\\.)*)"|([^,\s]*))/g)
  return new Map(
    [...matches].map(([, key, quoted, bare]) => [key!.toLowerCase(), quoted?.replace(/\\(.)/g, '$1') ?? bare!]),
  )
}
