import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { expect, test } from 'vitest'
import { loadMember } from '../../src/config/files/load.ts'
import { closedPorts, entryOpensPlainPort } from '../../src/ensemble/client-ports/closing.ts'
import { closingRefusal } from '../../src/ensemble/client-ports/closing-refusal.ts'
import { connectedAddresses } from '../../src/ensemble/client-ports/connected.ts'
import { membershipOf } from '../../src/net/observe/membership.ts'
import { nothingReported, seedAddress } from '../../src/net/observe/model.ts'

const [PLAIN, TLS] = ['clientPort=2181', 'secureClientPort=2281']
const ENTRY = 'server.1=zk1:2888:3888'

const files = (lines) => ({
  config: loadMember('/conf/zoo.cfg', Buffer.from(lines.join('\n'))).member,
  list: membershipOf(lines, 'file'),
})

const change = (current, next, { port = 2181, usesTls = false, via = '4lw', running = {} } = {}) => ({
  id: 1,
  address: seedAddress('zk1', port, usesTls),
  answer: { ...nothingReported(), via, settings: new Map(Object.entries(running)) },
  current: files(current),
  next: files(next),
})
const OVER_TLS = { port: 2281, usesTls: true }

test.each([
  ['the plaintext port', change([PLAIN, TLS], [TLS]), 'ports: {secure: 2281}'],
  ['a port that a deployed file lacks', change([ENTRY, TLS], [ENTRY, TLS]), 'close port 2181'],
  ['a port that is published under another number', change([PLAIN, TLS], [TLS], { port: 32181 }), 'close port 2181'],
  ['a unified port', change([PLAIN, TLS], [TLS], { usesTls: true }), 'close port 2181'],
  ['the TLS port', change([PLAIN, TLS], [PLAIN], OVER_TLS), 'without the TLS settings'],
  ['the plaintext port for another', change([PLAIN], ['clientPort=2182']), 'set its ports.client'],
  ['the TLS port for another', change([TLS], ['secureClientPort=2282'], OVER_TLS), 'set its ports.secure'],
  ['the only port', change([PLAIN], []), 'no client port left'],
])('closing %s is refused while zkops uses it', (_, one, text) => {
  expect(closingRefusal([one], 3)).toMatchObject({ code: 'refused.config', why: expect.stringContaining(text) })
})

test.each([
  ['zkops uses TLS', change([PLAIN, TLS], [TLS], OVER_TLS), [2181]],
  ['only the server reports the port', change([TLS], [TLS], { ...OVER_TLS, running: { clientPort: '2181' } }), [2181]],
  ['the port is closed already', change([TLS], [TLS], { ...OVER_TLS, running: { clientPort: '-1' } }), []],
  ['the entry keeps the port', change([PLAIN, `${ENTRY};2181`], [`${ENTRY};2181`]), []],
  ['a start script adds the port', change([ENTRY], [ENTRY]), []],
  ['the dynamic file is unknown', { ...change([PLAIN], []), next: { ...files([]), list: undefined } }, []],
  ['another port moves', change([PLAIN, TLS], [PLAIN, 'secureClientPort=2282']), []],
  ['the member is down', { ...change([PLAIN], []), answer: null }, []],
])('nothing is refused if %s', (_, one, ports) => {
  expect([closingRefusal([one], 3), closedPorts(one).map(({ port }) => port)]).toEqual([null, ports])
})

test('the AdminServer replaces the port of some members, but not of all', () => {
  const one = change([PLAIN, TLS], [TLS], { via: 'admin' })
  expect([closingRefusal([one], 3), closingRefusal([one], 1)?.code]).toEqual([null, 'refused.config'])
})

test('an entry that keeps the plaintext port matters only beside a TLS port', () => {
  const opens = (lines) => entryOpensPlainPort(change(lines, lines))
  expect([[`${ENTRY};2181`, TLS], [`${ENTRY};2181`], [ENTRY, TLS]].map(opens)).toEqual([true, false, false])
})

test('the clients of a port are listed, and unknown if its listener is not visible', { tags: ['slow'] }, async () => {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address()
  const list = (at) => connectedAddresses({ id: 1, host: 'localhost', exec: null }, at, new AbortController().signal)
  expect(await list(port)).toEqual([])
  const client = connect({ port, host: '127.0.0.1', localAddress: '127.0.0.7' })
  await once(server, 'connection')
  expect(await list(port)).toEqual(['127.0.0.7'])
  expect(await list(1)).toBeUndefined()
  client.destroy()
  server.close()
})
