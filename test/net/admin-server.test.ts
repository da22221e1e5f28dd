import { expect, test } from 'vitest'
import { adminCommand } from '../../src/net/admin/admin-server.ts'
import { type FakeBehaviour, fakeMember } from '../helpers/mocks/fake-member.ts'

const BODY = '{"command":"ruok","error":null}'
const OK = 'HTTP/1.1 200 OK\r\n'

const page = (text: string): FakeBehaviour => ({ kind: 'pages', pages: { 'GET /commands/ruok HTTP/1.1': text } })

async function ruok(behaviour: FakeBehaviour, timeoutMs = 30_000) {
  await using server = await fakeMember(behaviour)
  return await adminCommand({ host: '127.0.0.1', port: server.port }, 'ruok', { timeoutMs, maxBytes: 1000 })
}

test.each([
  ['a length', `${OK}Content-Length: ${BODY.length}\r\n\r\n${BODY}`],
  ['chunks', `${OK}Transfer-Encoding: chunked\r\n\r\n${BODY.length.toString(16)}\r\n${BODY}\r\n0\r\n\r\n`],
  ['the end of the connection', `${OK}\r\n${BODY}`],
])('reads a body delimited by %s', async (_, text) => {
  expect(await ruok(page(text))).toEqual({ error: null, body: JSON.parse(BODY), clock: null })
})

test.each<[string, FakeBehaviour]>([
  ['another protocol', page('SSH-2.0-OpenSSH\r\n')],
  ['a closed connection', { kind: 'full' }],
  ['a protocol upgrade', page('HTTP/1.1 101 Switching\r\nConnection: upgrade\r\nUpgrade: x\r\n\r\n')],
  ['a truncated body', page(`${OK}Content-Length: 99\r\n\r\n${BODY.slice(0, 9)}`)],
  ['a malformed chunk', page(`${OK}Transfer-Encoding: chunked\r\n\r\nxyz\r\n`)],
  ['a response above the size limit', page(`${OK}\r\n${BODY}${' '.repeat(1000)}`)],
])('rejects %s', async (_, behaviour) => {
  await expect(ruok(behaviour)).rejects.toMatchObject({ code: 'server.answer' })
})

test('the timeout covers the body', async () => {
  await expect(ruok({ kind: 'half', text: `${OK}\r\n{` }, 200)).rejects.toMatchObject({ code: 'server.timeout' })
})
