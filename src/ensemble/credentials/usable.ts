/* Reduces the client settings of a host to the stores and the login that zkops can and may use. */

import { hasJaasSection, readJaasLogin, storePaths } from '../../config/client/files.ts'
import type { ClientConfig, JavaTls, StoreFile } from '../../config/client/settings.ts'
import { isKind, ZkopsError } from '../../support/errors.ts'
import { readJavaTls, storeBytes } from '../java-tls.ts'
import { saslMechanism } from '../sasl-login.ts'
import type { MemberReader } from './member-reader.ts'

const SERVER_SECTIONS = ['Server', 'QuorumServer', 'QuorumLearner']

export interface UsableSettings {
  readonly config: ClientConfig
  /** Why a store or the login was left out. */
  readonly problems: readonly ZkopsError[]
}

/**
 * Without a reader, the files are on this machine. With `check`, the stores stay on their host and are not opened.
 * Throws the failures of `exec`.
 */
export async function usableSettings(
  config: ClientConfig,
  reader: MemberReader | undefined,
  action: 'read' | 'check',
): Promise<UsableSettings> {
  const { tls, sasl } = config
  const jaas = sasl === null ? null : config.jaas
  const jaasPaths = jaas === null ? [] : [jaas]
  if (action === 'check') await reader?.fetch(storePaths(tls), 'check')
  await reader?.fetch([...jaasPaths, ...storePaths(tls)])

  const problems: ZkopsError[] = []
  const unlessFailed = async <T>(find: () => Promise<T | null>): Promise<T | null> =>
    find().catch((error) => {
      if (!isKind(error, 'input')) throw error
      problems.push(error)
      return null
    })
  const storeOf = (javaTls: JavaTls, role: 'key' | 'trust'): Promise<StoreFile | null> =>
    unlessFailed(async () => {
      const store = javaTls[`${role}Store`]
      if (store === null) return null
      if (action === 'check') storeBytes(store, role)
      else readJavaTls({ ...javaTls, keyStore: null, trustStore: null, [`${role}Store`]: store })
      return store
    })

  const usableTls = tls && { ...tls, keyStore: await storeOf(tls, 'key'), trustStore: await storeOf(tls, 'trust') }
  const usableJaas = await unlessFailed(() => loginFile({ ...config, jaas }, reader))
  return { config: { ...config, tls: usableTls, jaas: usableJaas, warnings: [] }, problems }
}

/** Null if the file has no section for clients, in which case zkCli.sh does not log in either. Throws `input.*`. */
async function loginFile({ jaas, sasl }: ClientConfig, memberFiles: MemberReader | undefined): Promise<string | null> {
  if (jaas === null || sasl === null || !hasJaasSection(jaas, sasl.section, memberFiles)) return null
  const isServerLogin = (): boolean => {
    const login = readJaasLogin(jaas, sasl.section, memberFiles)
    return login.mechanism === 'GSSAPI' && login.principal?.split(/[/@]/)[0] === sasl.service
  }
  if (SERVER_SECTIONS.includes(sasl.section) || isServerLogin()) {
    const message = `the ${sasl.section} section of ${jaas} has the server's own login, which zkops does not use`
    throw new ZkopsError('input.malformed', message, { hint: 'Pass the login of a client with --jaas.' })
  }
  // This only validates the login, so the timeout does not matter.
  await saslMechanism({ ...sasl, file: jaas, memberFiles }, 0)
  return jaas
}
