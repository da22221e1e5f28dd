import { expect, test } from 'vitest'
import { observeEnsemble } from '../../src/net/observe/ensemble.ts'
import { membershipOf } from '../../src/net/observe/membership.ts'
import type { MemberAddress, MemberResponse, ObservedMember } from '../../src/net/observe/model.ts'
import { onWarning } from '../../src/support/warn.ts'

const warnings: string[] = []
onWarning((text) => warnings.push(text))

/** Returns the ports at which server 2 is queried when its TLS port fails with `code`, or answers. */
async function portsQueried(code: string | null, client = '2181'): Promise<readonly (number | null)[]> {
  const membership = membershipOf(
    ['server.1=192.0.2.1:2888:3888;2181', `server.2=192.0.2.2:2888:3888;${client}`],
    'conf',
  )
  const ports: (number | null)[] = []
  const query = async (address: MemberAddress): Promise<ObservedMember> => {
    const id = Number(address.host.at(-1))
    if (id === 2) ports.push(address.clientPort ?? address.securePort)
    if (id === 2 && code !== null && address.clientPort === null) {
      return { address, answer: null, failures: [{ source: '4lw', code, message: code }] }
    }
    return { address, answer: { via: '4lw', state: 'following', id, membership } as MemberResponse, failures: [] }
  }
  const first = { id: null, host: '192.0.2.1', clientPort: null, securePort: 2281, admin: null, role: null }
  await observeEnsemble([first], { timeoutMs: 1000, tls: {}, query })
  return ports
}

test('a discovered member is queried with TLS, and in plaintext only with a warning', async () => {
  expect(await portsQueried(null)).toEqual([2281])
  expect(await portsQueried('server.tls')).toEqual([2281])
  expect(warnings).toEqual([])
  expect(await portsQueried('server.refused')).toEqual([2281, 2181])
  expect(warnings).toEqual([expect.stringContaining('server 2 was queried in plaintext')])
})

test('the TLS port is sought at the host of the entry, and may turn out to be the plaintext port', async () => {
  expect(await portsQueried(null, '127.0.0.1:2181')).toEqual([2281])
  expect(await portsQueried('server.tls', '2281')).toEqual([2281, 2281])
})
