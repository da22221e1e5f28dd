/* Extracts the login from a section of a JAAS file. */
import { ZkopsError } from '../../support/errors.ts'
import { type JaasModule, parseJaas } from '../java/jaas.ts'

export type JaasLogin =
  | { readonly mechanism: 'DIGEST-MD5'; readonly user: string; readonly password: string }
  | {
      readonly mechanism: 'GSSAPI'
      readonly principal: string | null
      /** Null if no keytab is used. A null path is the system's default keytab. */
      readonly keytab: { readonly path: string | null } | null
      /** Null if no ticket cache is used. A null name is the user's default cache. */
      readonly ticketCache: { readonly name: string | null } | null
    }

export interface JaasSource {
  readonly file: string
  readonly section: string
  /** Values for `${name}`, which Java takes from its system properties. */
  readonly properties: ReadonlyMap<string, string>
}

/** Throws `input.malformed`. */
export function jaasLogin(text: string, source: JaasSource): JaasLogin {
  const { file, section } = source
  const parsed = parseJaas(text)
  if ('error' in parsed) {
    throw new ZkopsError('input.malformed', `invalid JAAS file ${file}, line ${parsed.line}: ${parsed.error}`, {
      file,
      hint: 'Correct the file. Run "zkops help security" for examples.',
    })
  }
  const modules = parsed.sections.get(section)
  if (modules === undefined) {
    const names = [...parsed.sections.keys()].slice(0, 10).join(', ') || 'none'
    throw new ZkopsError('input.malformed', `the JAAS file ${file} has no ${section} section (found: ${names})`, {
      file,
      hint: `Add a ${section} section, or select another with zookeeper.sasl.clientconfig in --client-config.`,
    })
  }
  const invalid = (reason: string, hint: string): ZkopsError =>
    new ZkopsError('input.malformed', `the ${section} section of ${file} ${reason}`, { file, hint })
  const kerberos = modules.find(({ className }) => className.endsWith('Krb5LoginModule'))
  const module = kerberos ?? modules.find(({ options }) => options.has('username'))
  if (module === undefined) {
    throw invalid('has neither a username nor a Krb5LoginModule', 'Run "zkops help security" for examples.')
  }
  const option = (key: string): string | null => expandOption(module, key, source.properties, invalid)
  if (kerberos === undefined) {
    const password = option('password')
    if (password === null) throw invalid('has a username but no password', 'Add password="…" to the login module.')
    return { mechanism: 'DIGEST-MD5', user: option('username')!, password }
  }
  const enabled = (key: string): boolean => option(key)?.toLowerCase() === 'true'
  if (!enabled('useKeyTab') && !enabled('useTicketCache')) {
    throw invalid('enables neither a keytab nor a ticket cache', 'Set useKeyTab=true or useTicketCache=true.')
  }
  const principal = option('principal')
  if (!enabled('useTicketCache') && !principal) {
    throw invalid('uses a keytab but has no principal', 'Add principal="NAME@REALM" to the login module.')
  }
  return {
    mechanism: 'GSSAPI',
    principal: principal || null,
    keytab: enabled('useKeyTab') ? { path: option('keyTab')?.replace(/^(file:\/\/|file:)/i, '') ?? null } : null,
    ticketCache: enabled('useTicketCache') ? { name: option('ticketCache') } : null,
  }
}

function expandOption(
  { options }: JaasModule,
  key: string,
  properties: JaasSource['properties'],
  invalid: (reason: string, hint: string) => ZkopsError,
): string | null {
  const value = options.get(key)
  if (value === undefined) return null
  return value.replace(/\$\{([^{}]{1,200})\}/g, (_, name: string) => {
    const replacement = properties.get(name)
    if (replacement !== undefined) return replacement
    // The error omits the name, because it may be part of a password.
    throw invalid(`refers to an unknown Java system property in ${key}`, 'Replace the reference with its value.')
  })
}
