import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { probeFrom } from '../../../src/ensemble/network/probe.ts'
import { preferredAddress } from '../../../src/ensemble/network/script.ts'
import { readListeners } from '../../../src/hosts/survey/socket-scripts.ts'
import { fakeMember } from '../../helpers/mocks/fake-member.ts'
import { reservePorts } from '../../helpers/servers/ports.ts'

test.each([
  ['0101007F', '127.0.1.1'],
  ['0000000000000000FFFF0000020200C0', '192.0.2.2'],
  ['00000000000000000000000000000000', '0:0:0:0:0:0:0:0'],
  ['00000000000000000000000001000000', '0:0:0:0:0:0:0:1'],
])('the socket address %s is %s', (hex, address) => {
  expect(readListeners([{ kind: 'listener', detail: `${hex}:0F30` }])).toEqual([address])
})

test('a server uses the first IPv4 address of a name', () => {
  expect(preferredAddress(['::1', '192.0.2.9', '127.0.1.1'])).toBe('192.0.2.9')
  expect(preferredAddress([])).toBeUndefined()
})

test.each(['sh -c', `sh -c 'printf Welcome; exec sh -c "$0"'`])(
  'a member probes its peers only if its own listener is visible (%s)',
  { tags: ['slow'] },
  async (exec) => {
    await using own = await fakeMember({ kind: 'silent' })
    await using peer = await fakeMember({ kind: 'silent' })
    const server = { id: 1, host: '127.0.0.1', exec, zone: null, dataDir: null, dataLogDir: null, config: null }
    const links = [{ from: '1', to: '2', port: 'election', host: '127.0.0.1', number: peer.port }] as const
    const look = (ownPort: number) =>
      probeFrom(server, { links, names: [], ownPort, timeoutMs: 20_000, signal: new AbortController().signal })
    expect(await look(own.port)).toMatchObject({ listeners: ['127.0.0.1'], links: [{ outcome: 'open' }] })
    const [closed] = await reservePorts(1)
    expect(await look(closed!)).toMatchObject({ listeners: [], links: [{ outcome: 'failed' }] })
  },
)

test('a probe does not run the ~/.bashrc that bash reads under sshd', { tags: ['slow'] }, async () => {
  await using peer = await fakeMember({ kind: 'silent' })
  const home = mkdtempSync(join(tmpdir(), 'zkops-home-'))
  onTestFinished(() => rmSync(home, { recursive: true }))
  writeFileSync(join(home, '.bashrc'), 'exit 1\n')
  const exec = `env -u SHLVL HOME=${home} SSH_CLIENT=operator BASH_ENV=${home}/.bashrc sh -c`
  const server = { id: 1, host: '127.0.0.1', exec, zone: null, dataDir: null, dataLogDir: null, config: null }
  const links = [{ from: '1', to: '2', port: 'election', host: '127.0.0.1', number: peer.port }] as const
  const probed = await probeFrom(server, { links, names: [], timeoutMs: 20_000, signal: new AbortController().signal })
  expect(probed).toMatchObject({ links: [{ outcome: 'open' }] })
})
