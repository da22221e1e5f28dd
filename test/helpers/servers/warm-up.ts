/*
 * A new JVM loads many classes for its first AdminServer request and its first TLS handshake. On a busy machine, that
 * takes longer than zkops waits by default, so these requests are made before a test begins.
 */
import { readFileSync } from 'node:fs'
import { queryAdmin } from '../../../src/net/admin/admin-server.ts'
import { fourLetterCommand } from '../../../src/net/admin/four-letter.ts'
import type { TestCertificates } from '../certificates/client-tls.ts'
import { until } from '../hosts/until.ts'

const HOST = '127.0.0.1'
const OPTIONS = { timeoutMs: 60_000, routes: null }

/** A failure is ignored, because a test may have configured the AdminServer to refuse this request. */
export async function warmUpAdminServer({ adminPort }: { adminPort: number | null }): Promise<void> {
  if (adminPort === null) return
  await queryAdmin({ host: HOST, port: adminPort }, 'monitor', { ...OPTIONS, tls: null }).catch(() => {})
}

/** A standalone server opens its TLS port after its plaintext port, so this also waits for the port. */
export async function warmUpTlsPort(files: TestCertificates, port: number): Promise<void> {
  const tls = { ca: readFileSync(files.ca), cert: readFileSync(files.clientCert), key: readFileSync(files.clientKey) }
  await until(`the TLS port ${port} answers`, () =>
    fourLetterCommand(HOST, port, 'srvr', { ...OPTIONS, tls }).catch(() => undefined),
  )
}
