/* The client settings among the JVM flags of zkCli.sh. The launcher's files are interpreted, and never run. Pure. */

import { posix } from 'node:path'
import { ZkopsError } from '../../support/errors.ts'
import { escapeNonAscii } from '../java/properties.ts'
import { type Field, type ShellValue, splitFields } from '../launcher/expansion.ts'
import { Shell } from '../launcher/shell.ts'
import { parseClientConfig } from './properties.ts'
import type { ClientConfig } from './settings.ts'
import type { PropertiesSource } from './typed-properties.ts'

/** The files that zkEnv.sh reads in the configuration directory, in this order. The first one is Debian's. */
export const LAUNCHER_FILES = ['environment', 'zookeeper-env.sh', 'java.env']

const CLIENT_PROPERTY =
  /^-D(zookeeper\.(client\.secure|ssl\.(?!quorum\.)|sasl\.client|server\.(principal|realm))|java\.security\.(auth\.login\.config|krb5\.conf))/i
const CREDENTIAL_PROPERTY = /^-D[^=]*(client\.secure=true|store\.location|login\.config)/i
const KEY_STORE_PROPERTY = /^-D[^=]*keyStore\.location=/i

export interface Launcher {
  /** The configuration directory. */
  readonly directory: string
  /** The variables that zkCli.sh has before it reads the files. */
  readonly variables: Readonly<Record<string, string>>
  /** Undefined for a file that cannot be read. */
  readonly readFile: (path: string) => string | undefined
}

export interface LauncherFlags {
  /** The client properties, in the order of the command line. Empty unless they include TLS or a login. */
  readonly client: readonly Field[]
  /** The key stores that the same files give to the server. */
  readonly serverKeys: readonly string[]
}

export function launcherFlags({ directory, variables, readFile }: Launcher): LauncherFlags {
  const shell = new Shell(['CLIENT_JVMFLAGS', 'SERVER_JVMFLAGS', 'JVMFLAGS'], readFile)
  for (const [name, text] of Object.entries({ ...variables, ZOOCFGDIR: directory })) {
    shell.variables.set(name, literal(name, text))
  }
  for (const name of LAUNCHER_FILES) {
    const file = posix.join(directory, name)
    shell.source({ file, text: readFile(file) ?? null })
  }

  const fieldsOf = (...names: readonly string[]): readonly Field[] =>
    names.flatMap((name) => splitFields(shell.variables.get(name) ?? []))
  return {
    client: clientFields(fieldsOf('CLIENT_JVMFLAGS', 'JVMFLAGS')),
    serverKeys: fieldsOf('SERVER_JVMFLAGS', 'JVMFLAGS')
      .filter(({ text }) => KEY_STORE_PROPERTY.test(text))
      .map(({ text }) => text.replace(KEY_STORE_PROPERTY, '')),
  }
}

/** The client properties in the value of CLIENT_JVMFLAGS. Empty unless they include TLS or a login. */
export function exportedFlags(text: string): readonly Field[] {
  return clientFields(splitFields(literal('CLIENT_JVMFLAGS', text)))
}

const literal = (name: string, text: string): ShellValue => [{ kind: 'literal', text, file: name, line: 1 }]

function clientFields(fields: readonly Field[]): readonly Field[] {
  const properties = fields.filter(({ text }) => CLIENT_PROPERTY.test(text))
  return properties.some(({ text }) => CREDENTIAL_PROPERTY.test(text)) ? properties : []
}

/**
 * Reads the flags as a properties file. Unlike in such a file, a store does not imply TLS, because JVMFLAGS may name it
 * for the server. `isSecure` decides instead of the flags, if the port is known. Throws `input.malformed`.
 */
export function configOfFlags(
  fields: readonly Field[],
  isSecure: boolean | undefined,
  source: Omit<PropertiesSource, 'file'>,
): ClientConfig {
  const { file } = fields.find(({ text }) => CREDENTIAL_PROPERTY.test(text))!
  const fieldsByName = new Map(fields.map((field) => [field.text.split('=', 1)[0]!, field]))
  for (const [name, { certain, file: unknownFile, line }] of fieldsByName) {
    if (certain) continue
    const message = `cannot determine ${name} in ${unknownFile}, line ${line}: it depends on a condition, a command or the environment`
    throw new ZkopsError('input.malformed', message, { hint: 'Pass the settings with --client-config or --jaas.' })
  }

  const lines = [...fieldsByName.values()].map(({ text }) => text.slice('-D'.length).replaceAll('\\', '\\\\'))
  const override = isSecure === undefined ? [] : [`zookeeper.client.secure=${isSecure}`]
  const text = ['zookeeper.client.secure=false', ...lines, ...override].join('\n')
  return parseClientConfig(Buffer.from(escapeNonAscii(text)), { ...source, file })
}
