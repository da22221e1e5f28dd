/* Runs openssl to create keys and certificates. */
import { execFileSync } from 'node:child_process'

/** Returns the standard output. Signing needs none of the system's CAs, and loading them takes four fifths of its time. */
export function runOpenssl(args: readonly string[], cwd?: string): string {
  const env = { ...process.env, SSL_CERT_FILE: '/dev/null' }
  return execFileSync('openssl', args, { cwd, env, stdio: 'pipe', encoding: 'utf8' })
}
