/* Builds the SASL mechanism that a JAAS file describes. */
import { constants } from 'node:fs'
import { resolve } from 'node:path'
import { readJaasLogin, resolveFrom } from '../config/client/files.ts'
import type { TargetSasl } from '../config/inventory/credentials.ts'
import { digestMd5 } from '../net/client/sasl/digest-md5.ts'
import type { SaslMechanism } from '../net/client/types.ts'
import { fileError, ZkopsError } from '../support/errors.ts'
import { isAccessible, readStart } from '../support/file-status.ts'

/** The KDC gets less time than the connection, so that a KDC timeout is not reported as a server timeout. */
const KDC_SHARE = 0.7
/** The first two bytes of a keytab, in both versions of the format. */
const KEYTAB_MAGICS = ['0501', '0502']

/** Throws `input.*`. */
export async function saslMechanism(
  { file, section, memberFiles, isImplicit, ...service }: TargetSasl,
  timeoutMs: number,
): Promise<SaslMechanism> {
  const login = readJaasLogin(file, section, memberFiles)
  if (login.mechanism === 'DIGEST-MD5') return { ...digestMd5(login), isImplicit }
  // The Kerberos library takes only files, and a member's keytab must not be stored on this machine.
  if (memberFiles?.contents.has(file) && !memberFiles.host.isLocal) {
    const message = `${file} on ${memberFiles.host.name} has a Kerberos login, which works only on that host`
    throw new ZkopsError('input.malformed', message, {
      hint: 'Run zkops on that host, or pass --jaas with a file of this machine that names your keytab or ticket cache.',
    })
  }
  const { principal, ticketCache } = login
  const defaultKeytab = process.env.KRB5_KTNAME?.replace(/^FILE:/, '') ?? '/etc/krb5.keytab'
  const path = login.keytab === null ? null : resolve(resolveFrom(file, login.keytab.path ?? defaultKeytab))
  const canUseKeytab = (keytab: string): boolean => principal !== null && isAccessible(keytab, constants.R_OK)
  const useCache = path === null || (ticketCache !== null && !canUseKeytab(path))
  if (!useCache) checkKeytab(path, file)

  const { gssapi } = await import('../net/client/sasl/gssapi.ts')
  const source = useCache
    ? { keytab: null, ticketCache: ticketCache?.name ?? null }
    : { keytab: path, ticketCache: null }
  return { ...gssapi({ ...service, principal, ...source }, timeoutMs * KDC_SHARE), isImplicit }
}

/** The Kerberos library reports a missing or invalid keytab only as missing credentials. */
function checkKeytab(file: string, jaas: string): void {
  const hint = `Correct keyTab in ${jaas}, or run zkops as a user who may read the keytab.`
  try {
    if (KEYTAB_MAGICS.includes(readStart(file, 2).toString('hex'))) return
  } catch (error) {
    const cause = fileError(error, file)
    if (!(cause instanceof ZkopsError)) throw cause
    throw new ZkopsError(cause.code, `cannot read the keytab: ${cause.message}`, { file, hint })
  }

  throw new ZkopsError('input.malformed', `${file} is not a Kerberos keytab`, { file, hint })
}
