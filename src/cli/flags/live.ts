import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import { ZkopsError } from '../../support/errors.ts'
import { parseServerId } from '../../support/id64.ts'
import { parseZnodePath } from '../../support/znode-path.ts'
import { askSecret } from '../terminal/ask-secret.ts'
import { ADMIN_SERVER, adminOptions } from './admin-server.ts'
import { COMMA_SEPARATED, duration, type FlagValues, fileFlag } from './common.ts'
import { MEMBERS } from './input.ts'

const CONNECTION = { helpGroup: 'CONNECTION' } as const

const flag = (summary: string, helpValue: string) => Flags.string({ summary, helpValue, ...CONNECTION })

const TLS = {
  'tls-ca': flag('PEM file of trusted CA certificates. Enables TLS.', '<pem>'),
  'tls-cert': flag('PEM file of the client certificate and its chain. Enables TLS.', '<pem>'),
  'tls-key': flag('Private key for --tls-cert.', '<pem>'),
  'tls-servername': flag('Host name to verify server certificates against. Enables TLS.', '<name>'),
}

const JAVA_CLIENT = {
  jaas: flag('JAAS file whose Client section has a SASL login: DIGEST-MD5 or Kerberos.', '<file>'),
  'client-config': flag(
    "Java client properties with TLS stores and SASL settings, in ZooKeeper's or Kafka's spelling.",
    '<file>',
  ),
  'host-credentials': Flags.boolean({
    summary: 'Use the TLS settings and SASL login of zkCli.sh (default: at a terminal, on a member or its address).',
    allowNo: true,
    ...CONNECTION,
  }),
}

/** The JAAS, client properties and TLS flags, which supply credentials from files. */
export const CREDENTIAL_FILES = { ...JAVA_CLIENT, ...TLS }

export const LOGIN = {
  'auth-user': flag(
    'User to authenticate as. The password comes from --password-file, ZKOPS_PASSWORD or a prompt.',
    '<user>',
  ),
  'auth-scheme': flag(
    'Authentication scheme for --auth-user, such as sasl for DIGEST-MD5 (default: digest).',
    '<scheme>',
  ),
  'password-file': flag('File whose first line is the password.', '<file>'),
}

export const SUDO_PASSWORD = { 'sudo-password-file': { ...MEMBERS['sudo-password-file'], ...CONNECTION } }

/** Flags shared by all live commands: the target servers and the credentials. */
export const LIVE = {
  ensemble: flag('Ensemble in zkops.yaml (default: ZKOPS_ENSEMBLE, then the default or only ensemble).', '<name>'),
  connect: Flags.string({
    char: 'c',
    summary:
      'Client addresses of the servers, or one member as ssh://, docker://, podman:// or kubectl:// (default: ZKOPS_CONNECT, zkops.yaml, this host).',
    helpValue: '<host:port,…>',
    ...CONNECTION,
  }),
  sudo: { ...MEMBERS.sudo, ...CONNECTION },
  config: flag('Configuration file that lists the servers.', '<zoo.cfg>'),
  inventory: { ...MEMBERS.inventory, ...CONNECTION },
  ...LOGIN,
  ...JAVA_CLIENT,
  ...TLS,
  timeout: duration({ summary: 'Timeout per server (default: 5s).', ...CONNECTION }),
  ...SUDO_PASSWORD,
  ...ADMIN_SERVER,
}

export type LiveFlags = Partial<FlagValues<typeof LIVE>>

export function liveOptions(flags: LiveFlags) {
  const { ensemble, connect, config, inventory } = flags
  return {
    ensemble,
    connect,
    sudo: flags.sudo,
    config,
    inventory,
    timeoutMs: flags.timeout,
    ...loginOptions(flags),
    ...credentialFileOptions(flags),
    admin: adminOptions(flags),
  }
}

export { optionsAt } from '../../target/select.ts'

/** Returns the password prompt and abort signal for a client session. */
export function liveContext(signal: AbortSignal) {
  return { prompt: (question: string) => askSecret(question, signal), signal }
}

/** Flags for offline commands that can optionally query running members. */
export const RUNNING = {
  ensemble: flag('Ensemble in zkops.yaml whose running members are queried.', '<name>'),
  connect: {
    ...LIVE.connect,
    summary:
      'Client addresses of running members to query, or one member as ssh://, docker://, podman:// or kubectl://.',
  },
  sudo: LIVE.sudo,
  inventory: LIVE.inventory,
  ...JAVA_CLIENT,
  ...TLS,
  timeout: LIVE.timeout,
  ...SUDO_PASSWORD,
  ...ADMIN_SERVER,
}

/** Returns undefined if no members are to be queried. Throws `usage`. */
export function runningOptions(flags: Pick<LiveFlags, keyof typeof RUNNING>) {
  const { ensemble, connect, sudo, inventory, timeout } = flags
  const security = { ...credentialFileOptions(flags), admin: adminOptions(flags) }
  if ([ensemble, connect, inventory].some((target) => target !== undefined)) {
    return { ensemble, connect, sudo, inventory, timeoutMs: timeout, ...security }
  }
  const strayFlag = Object.keys({ ...TLS, ...JAVA_CLIENT, ...ADMIN_SERVER }).find(
    (name) => flags[name as keyof typeof flags] !== undefined,
  )
  if (strayFlag === undefined) return undefined
  const subject = strayFlag in TLS ? 'the --tls-* flags require' : `--${strayFlag} requires`
  throw new ZkopsError('usage', `${subject} --connect or --ensemble`)
}

export function loginOptions(flags: Pick<LiveFlags, keyof typeof LOGIN>) {
  return { authUser: flags['auth-user'], authScheme: flags['auth-scheme'], passwordFile: flags['password-file'] }
}

export function credentialFileOptions(flags: Pick<LiveFlags, keyof typeof CREDENTIAL_FILES>) {
  return {
    jaas: flags.jaas,
    hostCredentials: flags['host-credentials'],
    clientConfig: flags['client-config'],
    tlsCa: flags['tls-ca'],
    tlsCert: flags['tls-cert'],
    tlsKey: flags['tls-key'],
    tlsServername: flags['tls-servername'],
  }
}

export const stateFile = fileFlag({ summary: 'State file in which health check keeps its results between runs.' })

/** Flags shared by `ensemble sessions`, `connections` and `watches`. */
export const CLIENTS = {
  ...LIVE,
  top: Flags.integer({ summary: 'Maximum rows per list.', min: 1, max: 100_000, default: 20 }),
}

export const heavyFlag = (description: string) =>
  Flags.boolean({ summary: `${description} This can stall a large server: do not run it on a schedule.` })

/** The path is relative to the chroot in --connect. */
export const ZNODE = Args.string({
  description: 'znode path',
  default: '/',
  parse: async (input) => parseZnodePath(input),
})

/** For commands that read or write many znodes. Pass the value to `rateLimiter`. */
export const RATE = {
  rate: Flags.integer({
    summary: 'Maximum number of znodes per second, to limit server load (default: no limit).',
    helpValue: '<n>',
    min: 1,
  }),
}

/** Flags shared by commands that read znodes from live servers. */
export const ZNODE_FLAGS = {
  sync: Flags.boolean({
    summary: 'Sync the server with the leader first, so that all committed changes are visible.',
  }),
  ...LIVE,
}

export const STAT = Flags.boolean({
  char: 's',
  summary: 'Also print the stat and ACL of the znode.',
  exclusive: ['json'],
})

export const SHOWN_MEMBERS = Flags.custom<number>({ parse: async (input) => parseServerId(input) })({
  summary: 'Ids of the members to show (default: all).',
  helpValue: '<ids>',
  ...COMMA_SEPARATED,
})
