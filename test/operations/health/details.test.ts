import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer, type Server } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { Target } from '../../../src/config/inventory/target.ts'
import type { Overview } from '../../../src/ensemble/overview.ts'
import type { ObservedMember } from '../../../src/net/observe/model.ts'
import { collectDetails } from '../../../src/operations/health/details.ts'
import { chosenRules } from '../../../src/operations/health/limits.ts'
import { findTarget } from '../../helpers/cli/target.ts'

const folder = mkdtempSync(join(tmpdir(), 'zkops-look-'))
const servers: Server[] = []
/** Ids of the members whose port was tried, with what was said there. */
let asked: string[] = []
let target: Target
beforeAll(async () => {
  for (const id of [1, 2, 3]) {
    const server = createServer((socket) => {
      socket.on('error', () => {})
      socket.once('data', (data) => {
        asked.push(`${id} ${data[0] === 22 ? 'handshake' : data}`)
        socket.end()
      })
    })
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
    servers.push(server)
  }
  const line = (port: number, i: number) =>
    `      - {id: ${i + 1}, host: 127.0.0.1, ports: {client: ${port}, secure: ${port}, admin: null}}\n`
  const inventory = join(folder, 'zkops.yaml')
  writeFileSync(inventory, `ensembles:\n  prod:\n    servers:\n${ports().map(line).join('')}`)
  target = (await findTarget({ inventory, timeoutMs: 1000 })).target
})
afterAll(() => {
  for (const server of servers) server.close()
  rmSync(folder, { recursive: true })
})

const ports = () => servers.map((server) => (server.address() as AddressInfo).port)

function member(id: number, connections: number | null): ObservedMember {
  const address = { id, host: '127.0.0.1', clientPort: ports()[id - 1]!, securePort: null, admin: null, role: null }
  const answer = {
    via: '4lw',
    settings: new Map([['maxClientCnxns', '60']]),
    missingData: [],
    metrics: new Map([['num_alive_connections', connections]]),
  }
  return { address, answer: connections === null ? null : answer, failures: [] } as unknown as ObservedMember
}

async function askedOf(members: readonly ObservedMember[], rule: string): Promise<readonly string[]> {
  asked = []
  const options = { local: false, rules: chosenRules([rule], []), signal: new AbortController().signal }
  await collectDetails({ members } as unknown as Overview, target, options)
  return asked.sort()
}

test('checks the certificates of selected members that responded or failed with a TLS error', async () => {
  const refused = { ...member(3, null), failures: [{ source: '4lw', code: 'server.tls', message: 'CERT_HAS_EXPIRED' }] }
  const seen = [member(1, 5), member(2, null), refused as ObservedMember]
  expect(await askedOf(seen, 'certificate-expiry')).toEqual(['1 handshake', '3 handshake'])
})

test('lists connections only if they may be near the limit and are not too many', async () => {
  expect(await askedOf([member(1, 5), member(2, 50), member(3, 5000)], 'client-connections')).toEqual(['2 cons'])
})
