/* Translates the messages of the MIT Kerberos library into a cause and a remedy. */
import { ZkopsError } from '../../../support/errors.ts'
import { quoted } from '../../../support/shell-words.ts'
import { GSS_TIMEOUT } from './gss-process.ts'
import type { KerberosLogin } from './gssapi.ts'

type Attempt = Pick<KerberosLogin, 'principal' | 'keytab' | 'ticketCache' | 'krb5Config'>
type Explanation = readonly [why: string, hint: string]

export const isUnknownService = (message: string): boolean =>
  /Server (\S+ )?not found in Kerberos database|LOOKING_UP_SERVER|UNKNOWN_SERVER/.test(message)

/** `services` are the service principals that were requested. */
export function kerberosError(message: string, attempt: Attempt, services: readonly string[]): ZkopsError {
  // The library puts a generic GSSAPI sentence before the actual cause.
  const detail = message.replace(/^.*Minor code may provide more information: /, '').trim()
  const [why, hint] = explain(detail, attempt, services)
  const subject = attempt.principal === null ? '' : ` as ${attempt.principal}`
  return new ZkopsError('environment.kerberos', `cannot log in with Kerberos${subject}: ${why}`, { hint })
}

function explain(detail: string, attempt: Attempt, services: readonly string[]): Explanation {
  const configPath = attempt.krb5Config ?? process.env.KRB5_CONFIG ?? '/etc/krb5.conf'
  const checkKdcHint = `Check that the KDC is running and that ${configPath} lists it. KRB5_CONFIG selects another file.`
  if (detail === GSS_TIMEOUT) {
    return ['the KDC did not respond in time', `${checkKdcHint} For a slow KDC, raise --timeout.`]
  }
  if (/Cannot contact any KDC|Cannot resolve network address/.test(detail)) {
    return [`the KDC is unreachable (${detail})`, checkKdcHint]
  }
  if (/Cannot find KDC|default realm|configuration file/i.test(detail)) {
    return [detail, `Define the realm and its KDC in ${configPath}, or set KRB5_CONFIG to the site's krb5.conf.`]
  }
  if (isUnknownService(detail)) {
    return [
      `the KDC does not know the service principal ${services.join(' or ')}`,
      'Connect to the host name in the principal of the server, or set zookeeper.server.principal or zookeeper.sasl.client.username in --client-config.',
    ]
  }
  if (/Client .*not found in Kerberos database/.test(detail)) {
    return ['the KDC does not know this principal', 'Correct the principal in the JAAS file.']
  }
  if (/Clock skew/i.test(detail)) return [detail, 'Synchronize the clocks of this host and the KDC.']
  return attempt.keytab === null ? explainTicket(detail, attempt) : explainKeytab(detail, attempt.keytab)
}

function explainKeytab(detail: string, keytab: string): Explanation {
  const listKeysHint = `List its keys with: klist -k ${quoted(keytab)}`
  if (/Preauthentication failed|Password incorrect|integrity check failed/i.test(detail)) {
    return [`the KDC rejected the key in ${keytab}`, `Export a current keytab. ${listKeysHint}`]
  }
  const isKeyMissing = /No Kerberos credentials|no suitable keys|Can't find client principal|Key table entry/i.test(
    detail,
  )
  return [
    isKeyMissing ? `the keytab ${keytab} has no key for this principal` : detail,
    `Check the keytab. ${listKeysHint}`,
  ]
}

function explainTicket(detail: string, { principal, ticketCache }: Attempt): Explanation {
  let kinitCommand = 'kinit'
  if (ticketCache !== null) kinitCommand += ` -c ${quoted(ticketCache)}`
  if (principal !== null) kinitCommand += ` ${quoted(principal)}`

  if (/expired/i.test(detail)) return ['the ticket has expired', `Get a new ticket with: ${kinitCommand}`]
  const isTicketMissing =
    /No Kerberos credentials|No credentials cache|Can't find client principal|does not match/i.test(detail)
  return [
    isTicketMissing ? `there is no ticket in the ticket cache (${detail})` : detail,
    `Get a ticket with: ${kinitCommand}`,
  ]
}
