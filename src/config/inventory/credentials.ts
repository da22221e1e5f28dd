/* Resolves credentials from flags, the environment, client properties and the inventory, in order of precedence. */
import { ZkopsError } from '../../support/errors.ts'
import { type ClientConfig, DEFAULT_SASL, type SaslSettings } from '../client/settings.ts'
import type { InventoryAuth, InventoryEnsemble, TlsFiles } from './inventory.ts'

export type Environment = Readonly<Record<string, string | undefined>>

export type PasswordSource =
  | { readonly kind: 'environment'; readonly variable: string }
  | { readonly kind: 'file'; readonly file: string }
  | { readonly kind: 'prompt' }
  | { readonly kind: 'entered'; readonly read: () => string }

export interface TargetAuth {
  readonly scheme: string
  readonly user: string
  readonly password: PasswordSource
}

export interface TargetSasl extends SaslSettings {
  /** The JAAS file. It is read only when a server is contacted. */
  readonly file: string
}

export interface TargetAdmin {
  /** If set, the AdminServer is queried only over HTTPS. */
  readonly tls: TlsFiles | null
  readonly auth: TargetAuth | null
}

export interface Credentials {
  readonly auth: TargetAuth | null
  readonly tls: TlsFiles | null
  readonly sasl?: TargetSasl | undefined
  readonly admin?: TargetAdmin | undefined
}

/** The credential flags for either the client port or the AdminServer port. */
export interface PortOptions {
  readonly authUser?: string | undefined
  readonly authScheme?: string | undefined
  readonly passwordFile?: string | undefined
  /** The answer to an earlier prompt. It is a function, so that it is never serialized. */
  readonly enteredPassword?: (() => string) | undefined
  readonly tlsCa?: string | undefined
  readonly tlsCert?: string | undefined
  readonly tlsKey?: string | undefined
  readonly tlsServername?: string | undefined
  readonly clientConfig?: string | undefined
}

export interface CredentialOptions extends PortOptions {
  readonly jaas?: string | undefined
  readonly admin?: PortOptions | undefined
}

/** The contents of the client properties files. */
export interface ClientConfigs {
  readonly client?: ClientConfig | undefined
  readonly admin?: ClientConfig | undefined
}

export type StoredCredentials = Pick<InventoryEnsemble, 'auth' | 'tls' | 'jaas' | 'clientConfig' | 'admin'>

interface Port {
  /** The prefix of the flag names. */
  readonly prefix: '--' | '--admin-'
  readonly variable: string
}

const CLIENT_PORT: Port = { prefix: '--', variable: 'ZKOPS_PASSWORD' }
const ADMIN_PORT: Port = { prefix: '--admin-', variable: 'ZKOPS_ADMIN_PASSWORD' }

/** Throws `usage` for incomplete flags. */
export function credentialsOf(
  stored: StoredCredentials,
  options: CredentialOptions,
  environment: Environment,
  { client, admin }: ClientConfigs,
): Credentials {
  const file = options.jaas ?? stored.jaas ?? client?.jaas ?? undefined
  const settings = client === undefined ? DEFAULT_SASL : client.sasl
  const adminTls = tlsOf(stored.admin?.tls ?? null, options.admin ?? {}, admin, ADMIN_PORT)
  const adminAuth = authOf(stored.admin?.auth ?? null, options.admin ?? {}, environment, ADMIN_PORT)
  return {
    tls: tlsOf(stored.tls, options, client, CLIENT_PORT),
    auth: authOf(stored.auth, options, environment, CLIENT_PORT),
    sasl: file === undefined || settings === null ? undefined : { ...settings, file },
    admin: adminTls === null && adminAuth === null ? undefined : { tls: adminTls, auth: adminAuth },
  }
}

function tlsOf(
  stored: TlsFiles | null,
  { tlsCa, tlsCert, tlsKey, tlsServername, clientConfig }: PortOptions,
  config: ClientConfig | undefined,
  { prefix }: Port,
): TlsFiles | null {
  const java = config?.tls ?? undefined
  const given = [tlsCa, tlsCert, tlsKey, tlsServername, java].some((value) => value !== undefined)
  if (!given && stored === null) return null
  // The stores of a properties file on the command line replace the inventory's PEM files.
  const { trustStore, keyStore } = (clientConfig === undefined ? undefined : java) ?? {}
  const tls = {
    ca: tlsCa ?? (trustStore ? null : stored?.ca) ?? null,
    cert: tlsCert ?? (keyStore ? null : stored?.cert) ?? null,
    key: tlsKey ?? (keyStore ? null : stored?.key) ?? null,
    servername: tlsServername ?? stored?.servername ?? null,
  }
  if ((tls.cert === null) !== (tls.key === null)) {
    throw new ZkopsError('usage', `${prefix}tls-cert and ${prefix}tls-key must be used together`, {
      hint: `To use a JKS, PKCS12 or combined PEM store, name it in a properties file and pass ${prefix}client-config.`,
    })
  }
  return java === undefined ? tls : { ...tls, java }
}

/** With these schemes, the AdminServer takes the identity from the connection. */
export const isImplicitScheme = (scheme: string): boolean => scheme === 'x509' || scheme === 'ip'

function authOf(
  stored: InventoryAuth | null,
  options: PortOptions,
  environment: Environment,
  { prefix, variable }: Port,
): TargetAuth | null {
  const { authUser, authScheme, passwordFile } = options
  const user = authUser ?? (stored?.user || undefined)
  const scheme = authScheme ?? (authUser === undefined ? stored?.scheme : undefined)
  if (prefix === ADMIN_PORT.prefix && scheme !== undefined && isImplicitScheme(scheme)) {
    return { scheme, user: '', password: { kind: 'prompt' } }
  }
  if (user === undefined) {
    if (passwordFile === undefined && scheme === undefined) return null
    const flag = passwordFile === undefined ? 'auth-scheme' : 'password-file'
    throw new ZkopsError('usage', `${prefix}${flag} needs ${prefix}auth-user`)
  }
  // The inventory's password applies only if the user is the one in the inventory.
  const own = stored?.user === user ? stored : null
  const password = passwordSource(own, options, environment, variable)
  return { scheme: authScheme ?? own?.scheme ?? 'digest', user, password }
}

function passwordSource(
  stored: InventoryAuth | null,
  { enteredPassword, passwordFile }: PortOptions,
  environment: Environment,
  variable: string,
): PasswordSource {
  if (enteredPassword !== undefined) return { kind: 'entered', read: enteredPassword }
  if (passwordFile !== undefined) return { kind: 'file', file: passwordFile }
  if (environment[variable] !== undefined) return { kind: 'environment', variable }
  if (stored?.passwordEnv != null) return { kind: 'environment', variable: stored.passwordEnv }
  return stored?.passwordFile == null ? { kind: 'prompt' } : { kind: 'file', file: stored.passwordFile }
}

/** Returns the flags by name, for commands that zkops prints. */
export function credentialFlags(options: CredentialOptions): Readonly<Record<string, string | undefined>> {
  const admin = Object.entries(portFlags(options.admin ?? {})).map(([name, value]) => [`admin-${name}`, value])
  return { ...portFlags(options), jaas: options.jaas, ...Object.fromEntries(admin) }
}

/** The name of a digest user ends at the first colon. What follows is a password, as in zkCli's `addauth`. */
export function printedUser(user: string, scheme = 'digest'): string {
  return scheme === 'digest' ? user.split(':')[0]! : user
}

function portFlags(port: PortOptions): Readonly<Record<string, string | undefined>> {
  const user = port.authUser && printedUser(port.authUser, port.authScheme)
  return {
    'auth-user': user,
    'password-file': port.passwordFile,
    'auth-scheme': port.authScheme,
    'tls-ca': port.tlsCa,
    'tls-cert': port.tlsCert,
    'tls-key': port.tlsKey,
    'tls-servername': port.tlsServername,
    'client-config': port.clientConfig,
  }
}
