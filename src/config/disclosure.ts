/* Decides which values may be exported from a host. Only values that are known not to be secret are kept. */
import { isSecretName } from '../support/secrets.ts'
import { aliasOf, keySpec } from './keys/table.ts'

export const REDACTED = '[redacted]'

/** Settings with a user-defined suffix. Their values are class names and user names. */
const PUBLIC_SUFFIXED_SETTING = /^(?:authProvider|superUser)\.[\w-]+$/

/** The properties that launchers set, and the JVM properties that are relevant to a diagnosis. */
const PUBLIC_PROPERTY = new RegExp(
  `^(?:${[
    'zookeeper.(?:log.(?:dir|file|threshold|maxfilesize|maxbackupindex)|root.logger|jmx.log4j.disable)',
    'log4j2?.configuration(?:File)?|logback.configurationFile|kafka.logs.dir',
    'user.(?:timezone|language|country)|file.encoding|java.(?:io.tmpdir|library.path|awt.headless)',
    'java.net.preferIPv(?:4Stack|6Addresses)|(?:networkaddress.cache|sun.net.inetaddr)(?:.negative)?.ttl',
    'java.security.(?:krb5.(?:conf|realm|kdc)|egd)|sun.security.krb5.debug',
    'javax.net.(?:debug|ssl.(?:key|trust)Store(?:Type)?)|jdk.tls.(?:client|server).protocols',
    'java.rmi.server.hostname|com.sun.management.jmxremote(?:.(?:host|port|rmi.port|ssl|authenticate|local.only))?',
  ]
    .join('|')
    .replaceAll('.', '\\.')})$`,
)

/** Options of the JVM itself, except those that pass text to an agent or a shell. */
const PUBLIC_OPTION = new RegExp(
  `^(?:${[
    '-X(?!X:|run).*',
    String.raw`-XX:\w+=[\d.]+[a-z]{0,3}\s*`,
    String.raw`-XX:\w+(?:Size|Path|File)=.*`,
    '-XX:On(?:OutOfMemory)?Error=kill -9 %p',
    '--(?:add-(?:opens|exports|modules|reads)|enable-native-access|illegal-access)=.*',
  ].join('|')})$`,
  's',
)

/** Takes a key of zoo.cfg or of the dynamic file. */
export function isPublicSetting(key: string): boolean {
  const spec = keySpec(key) ?? aliasOf(key)
  return !isSecretName(key) && (spec === undefined ? PUBLIC_SUFFIXED_SETTING.test(key) : spec.type !== 'password')
}

export function isPublicProperty(name: string): boolean {
  return PUBLIC_PROPERTY.test(name) || isPublicSetting(name.replace(/^zookeeper\./, ''))
}

/** Redacts the value of a JVM argument unless it is known to be public. */
export function redactJvmFlag(flag: string): string {
  const name = /^(?:-Xrun[^:=]*:|[^=]*=)/.exec(flag)?.[0]
  if (name === undefined || name === flag) return flag
  const isPublic = flag.startsWith('-D') ? isPublicProperty(name.slice(2, -1)) : PUBLIC_OPTION.test(flag)
  return isPublic ? flag : `${name}${REDACTED}`
}
