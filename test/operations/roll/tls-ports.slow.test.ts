import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { TLSSocket } from 'node:tls'
import { afterAll, expect, onTestFinished, test } from 'vitest'
import { memberPorts } from '../../../src/operations/roll/tls/probes.ts'
import { createCertificates } from '../../helpers/certificates/client-tls.ts'

const folder = mkdtempSync(join(tmpdir(), 'zkops-tls-ports-'))
afterAll(() => rmSync(folder, { recursive: true }))
const pem = readFileSync((await createCertificates(folder)).server)

test.each([
  { what: 'stalls once', connections: ['silent', 'tls', 'tls'], protocol: 'tls' },
  { what: 'waits for plaintext every time', connections: ['silent', 'tls', 'silent'], protocol: 'both' },
])('an election port with TLS that $what is classified as $protocol', async ({ connections, protocol }) => {
  const script = [...connections]
  const server = createServer((socket) => {
    socket.on('error', () => {})
    if (script.shift() === 'silent') socket.resume()
    else new TLSSocket(socket, { isServer: true, key: pem, cert: pem }).on('error', () => socket.destroy())
  })
  await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve))
  onTestFinished(() => void server.close())
  const addresses = [{ host: '127.0.0.1', electionPort: server.address().port }]
  const view = { membership: { servers: new Map([[1n, { addresses }]]) } }
  const asking = { timeoutMs: 10_000, silenceMs: 1000, acceptsTls: () => true, signal: new AbortController().signal }
  expect(await memberPorts({ ...view, members: [{ id: 1 }] }, asking)).toMatchObject([{ protocol }])
})
