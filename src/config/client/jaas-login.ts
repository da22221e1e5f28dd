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

const MAX_LISTED_SECTIONS = 10

/** Throws `input.malformed`. */
export function jaasLogin(text: string, source: JaasSource): JaasLogin {
  const modules = sectionModules(text, source)
  const kerberos = modules.find(({ className }) => className.endsWith('Krb5LoginModule'))
  if (kerberos !== undefined) return kerberosLogin(kerberos, source)
  const digest = modules.find(({ options }) => options.has('username'))
  if (digest !== undefined) return digestLogin(digest, source)
  throw invalidSection(
    source,
    'has neither a username nor a Krb5LoginModule',
    'Run "zkops help security" for examples.',
  )
}

function sectionModules(text: string, { file, section }: JaasSource): readonly JaasModule[] {
  const parsed = parseJaas(text)
  if ('error' in parsed) {
    throw new ZkopsError('input.malformed', `invalid JAAS file ${file}, line ${parsed.line}: ${parsed.error}`, {
      file,
      hint: 'Correct the file. Run "zkops help security" for examples.',
    })
  }
  const modules = parsed.sections.get(section)
  if (modules === undefined) {
    const names = [...parsed.sections.keys()].slice(0, MAX_LISTED_SECTIONS).join(', ') || 'none'
    throw new ZkopsError('input.malformed', `the JAAS file ${file} has no ${section} section (found: ${names})`, {
      file,
      hint: `Add a ${section} section, or select another with zookeeper.sasl.clientconfig in --client-config.`,
    })
  }
  return modules
}

function invalidSection({ file, section }: JaasSource, reason: string, hint: string): ZkopsError {
  return new ZkopsError('input.malformed', `the ${section} section of ${file} ${reason}`, { file, hint })
}

function digestLogin(module: JaasModule, source: JaasSource): JaasLogin {
  const password = expandOption(module, 'password', source)
  if (password === null) {
    throw invalidSection(source, 'has a username but no password', 'Add password="…" to the login module.')
  }
  return { mechanism: 'DIGEST-MD5', user: expandOption(module, 'username', source)!, password }
}

function kerberosLogin(module: JaasModule, source: JaasSource): JaasLogin {
  const option = (key: string): string | null => expandOption(module, key, source)
  const enabled = (key: string): boolean => option(key)?.toLowerCase() === 'true'
  if (!enabled('useKeyTab') && !enabled('useTicketCache')) {
    throw invalidSection(
      source,
      'enables neither a keytab nor a ticket cache',
      'Set useKeyTab=true or useTicketCache=true.',
    )
  }
  const principal = option('principal')
  if (!enabled('useTicketCache') && !principal) {
    throw invalidSection(
      source,
      'uses a keytab but has no principal',
      'Add principal="NAME@REALM" to the login module.',
    )
  }
  return {
    mechanism: 'GSSAPI',
    principal: principal || null,
    keytab: enabled('useKeyTab') ? { path: option('keyTab')?.replace(/^(file:\/\/|file:)/i, '') ?? null } : null,
    ticketCache: enabled('useTicketCache') ? { name: option('ticketCache') } : null,
  }
}

function expandOption({ options }: JaasModule, key: string, source: JaasSource): string | null {
  const value = options.get(key)
  if (value === undefined) return null
  return value.replace(/\$\{([^{}]{1,200})\}/g, (_, name: string) => {
    const replacement = source.properties.get(name)
    if (replacement !== undefined) return replacement
    // The error omits the name, because it may be part of a password.
    throw invalidSection(
      source,
      `refers to an unknown Java system property in ${key}`,
      'Replace the reference with its value.',
    )
  })
}
