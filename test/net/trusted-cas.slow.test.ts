/* Where no CA is configured, the system's store is trusted. The peer is a mock that only completes the TLS handshake. */
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { copyFileSync, mkdirSync, readFileSync } from 'node:fs'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { createServer } from 'node:tls'
import { expect, onTestFinished, test } from 'vitest'
import { createCertificates } from '../helpers/certificates/client-tls.ts'
import { zkops } from '../helpers/cli/run.ts'
import { reservePorts } from '../helpers/servers/ports.ts'
import { scratch } from '../helpers/servers/secured-ensemble.ts'

test('client ports, the AdminServer and S3 trust the CAs of the system unless others are configured', async () => {
  const files = scratch()
  const { ca, otherCa, server: identity } = await createCertificates(files.path)
  let requests = 0
  const server = createServer({ key: readFileSync(identity), cert: readFileSync(identity) }, (socket) => {
    socket.on('error', () => {})
    socket.once('data', () => {
      requests++
      socket.end('HTTP/1.1 403 Forbidden\r\nContent-Length: 0\r\n\r\n')
    })
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  const { port } = server.address() as AddressInfo
  const directory = join(files.path, 'certs')
  mkdirSync(directory)
  const hash = execFileSync('openssl', ['x509', '-noout', '-hash', '-in', ca], { encoding: 'utf8' }).trim()
  copyFileSync(ca, join(directory, `${hash}.0`))
  const [closedPort] = await reservePorts(1)
  const servers = [{ id: 1, host: '127.0.0.1', ports: { client: null, secure: port, admin: null } }]
  const admin = [{ id: 1, host: '127.0.0.1', ports: { client: closedPort, admin: port } }]
  const ensembles = { client: { servers, tls: {} }, admin: { servers: admin, admin: { tls: {} } } }
  files.write('zkops.yaml', JSON.stringify({ ensembles }))
  const keys = {
    AWS_ACCESS_KEY_ID: 'a',
    AWS_SECRET_ACCESS_KEY: 'b',
    AWS_REGION: 'us-east-1',
    AWS_EC2_METADATA_DISABLED: 'true',
  }
  const isTrusted = async (command: string, env: Record<string, string>): Promise<boolean> => {
    const before = requests
    const all = { ...keys, AWS_ENDPOINT_URL: `https://127.0.0.1:${port}`, ...env }
    const { exitCode, stderr } = await zkops(command.split(' '), { cwd: files.path, env: all })
    expect(exitCode, stderr).not.toBe(2)
    return requests > before
  }
  const list = 'znode ls --ensemble client'
  expect(await isTrusted(list, {})).toBe(false)
  expect(await isTrusted(list, { SSL_CERT_DIR: directory })).toBe(true)
  expect(await isTrusted(list, { NODE_EXTRA_CA_CERTS: ca })).toBe(true)
  expect(await isTrusted(`${list} --tls-ca ${otherCa}`, { SSL_CERT_FILE: ca })).toBe(false)
  expect(await isTrusted('ensemble status --ensemble admin', { SSL_CERT_FILE: ca })).toBe(true)
  expect(await isTrusted('backup ls --repo s3://bucket/zk', { SSL_CERT_FILE: ca })).toBe(true)
}, 120_000)
