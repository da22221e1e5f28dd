/* A roll must not break the TLS port of members that zkops reaches in plaintext. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { fourLetterCommand } from '../../../src/net/admin/four-letter.ts'
import { createCertificates, tlsProperties } from '../../helpers/certificates/client-tls.ts'
import { run } from '../../helpers/cli/run.ts'
import { execute, passed } from '../../helpers/commands/deployment-change.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { startDeployment } from '../../helpers/servers/deployment.ts'
import { reservePorts } from '../../helpers/servers/ports.ts'

vi.setConfig({ testTimeout: 900_000 })

test.runIf(FULL).each([0, 3])('a broken TLS port is refused or rolled back (%i members)', async (members) => {
  const dir = mkdtempSync(join(tmpdir(), 'zkops-client-ports-'))
  onTestFinished(() => rmSync(dir, { recursive: true }))
  const certificates = await createCertificates(dir)
  const store = join(dir, 'server.p12')
  await run('openssl', ['pkcs12', '-export', '-in', certificates.server, '-out', store, '-passout', 'pass:correct'])
  const [port] = await reservePorts(1)
  const { secureClientPort, ...tls } = tlsProperties(certificates, port!)
  const properties = { ...tls, 'ssl.keyStore.location': store, 'ssl.keyStore.password': 'correct' }
  await using deployment = await startDeployment({ members, properties })
  deployment.writeInventory()
  const set = (flags: string, exitCode: number) =>
    execute(deployment, `zkops roll config --settle 200ms --accept downtime --set ${flags}`, exitCode)
  for (const { id, host } of deployment.members) {
    const { verified } = await set(
      `secureClientPort=${secureClientPort} --set secureClientPortAddress=${host} --member ${id}`,
      0,
    )
    expect(verified).toContainEqual(passed('the client ports work'))
  }

  // Only a handshake shows that the protocol does not exist.
  const { stopped, rollback } = await set('ssl.enabledProtocols=TLSv9', 6)
  expect(stopped).toMatchObject({ code: 'stopped.client-port', step: 1, hint: expect.stringContaining('Rolled back') })
  const [ca, cert, key] = [certificates.ca, certificates.clientCert, certificates.clientKey].map((one) =>
    readFileSync(one),
  )
  for (const { id, host } of deployment.members) {
    expect(deployment.starts(id)).toBe(id === rollback.id ? 4 : 2)
    const options = { timeoutMs: 30_000, routes: null, tls: { ca, cert, key, servername: 'localhost' } }
    expect(await fourLetterCommand(host, port!, 'srvr', options)).toContain('Mode: ')
  }
  expect((await set('ssl.keyStore.password=incorrect', 5)).refused.code).toBe('refused.stores')

  await set('ssl.enabledProtocols=TLSv9 --no-rollback', 6)
  expect((await execute(deployment, 'zkops roll resume --rollback', 6)).rollback).toMatchObject({ serving: true })
  const { verified } = await set('secureClientPort= --set secureClientPortAddress=', 0)
  expect(verified).toContainEqual(passed('the client ports work'))
})
