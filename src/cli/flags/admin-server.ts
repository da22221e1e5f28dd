import * as Flags from '@oclif/core/flags'
import type { FlagValues } from './common.ts'

const flag = (summary: string, helpValue: string) => Flags.string({ summary, helpValue, helpGroup: 'ADMINSERVER' })

/** The AdminServer has its own certificate and login, so the client port's settings do not apply to it. */
export const ADMIN_SERVER = {
  'admin-tls-ca': flag('PEM file of CA certificates for the AdminServer. Enables HTTPS.', '<pem>'),
  'admin-tls-cert': flag('PEM file of the client certificate for the AdminServer. Enables HTTPS.', '<pem>'),
  'admin-tls-key': flag('Private key for --admin-tls-cert.', '<pem>'),
  'admin-tls-servername': flag("Host name to verify the AdminServer's certificate against. Enables HTTPS.", '<name>'),
  'admin-client-config': flag('Java client properties with the stores for the AdminServer. Enables HTTPS.', '<file>'),
  'admin-auth-user': flag('User for an AdminServer that asks for a login.', '<user>'),
  'admin-auth-scheme': flag(
    'Scheme of the AdminServer login: digest, x509, ip or basic (default: digest).',
    '<scheme>',
  ),
  'admin-password-file': flag('File whose first line is the password of --admin-auth-user.', '<file>'),
}

export function adminOptions(flags: Partial<FlagValues<typeof ADMIN_SERVER>>) {
  return {
    tlsCa: flags['admin-tls-ca'],
    tlsCert: flags['admin-tls-cert'],
    tlsKey: flags['admin-tls-key'],
    tlsServername: flags['admin-tls-servername'],
    clientConfig: flags['admin-client-config'],
    authUser: flags['admin-auth-user'],
    authScheme: flags['admin-auth-scheme'],
    passwordFile: flags['admin-password-file'],
  }
}
