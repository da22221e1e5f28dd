import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { attemptUnless, ZkopsError } from '../../src/support/errors.ts'
import { hostAddressText, isHostAddress, parseHostAddress, requireLocalPaths } from '../../src/support/host-address.ts'

test.each([
  ['ssh://zk1', { scheme: 'ssh', host: 'zk1' }],
  [' SSH://ops@zk1.example.org:2222/ ', { scheme: 'ssh', user: 'ops', host: 'zk1.example.org', port: 2222 }],
  ['ssh://ops@example.org@[2001:db8::1]', { scheme: 'ssh', user: 'ops@example.org', host: '2001:db8::1' }],
  ['ssh://zk1:22/etc/zk@2/zoo.cfg', { scheme: 'ssh', host: 'zk1', port: 22, config: '/etc/zk@2/zoo.cfg' }],
  ['local://', { scheme: 'local' }],
  ['local:///clientPort=2182', { scheme: 'local', clientPort: 2182 }],
  ['ssh://zk1:22/clientPort=2182', { scheme: 'ssh', host: 'zk1', port: 22, clientPort: 2182 }],
  ['podman://shop_zk_1', { scheme: 'podman', name: 'shop_zk_1' }],
  ['kubectl://pod/zk-0', { scheme: 'kubectl', pod: 'zk-0' }],
  ['kubectl://prod/zk-0', { scheme: 'kubectl', namespace: 'prod', pod: 'zk-0' }],
  ['docker://zk?context=prod', { scheme: 'docker', name: 'zk', context: 'prod' }],
  [
    'kubectl://zk-0?container=server&context=arn:aws:eks:eu:1:cluster/me@a%20b',
    { scheme: 'kubectl', pod: 'zk-0', context: 'arn:aws:eks:eu:1:cluster/me@a b', container: 'server' },
  ],
  ['ssh://zk1/a?context=b', { scheme: 'ssh', host: 'zk1', config: '/a?context=b' }],
])('parses %s', (text, address) => {
  expect(parseHostAddress(text)).toEqual(address)
})

test.each([
  ...['', '-oProxyCommand=x', '-l@zk1', 'zk1,zk2', 'zk1:0', 'zk1:65536', '$(id)', '{id}'].map(
    (rest) => `ssh://${rest}`,
  ),
  ...['docker://--privileged', 'docker://a b', 'kubectl://a/b/c', 'local://zoo.cfg'],
  ...['', '0', '65536', 'a', '1/zoo.cfg'].map((port) => `ssh://zk1/clientPort=${port}`),
  ...['docker://zk?container=a', 'podman://zk?context=a'],
  ...[
    '',
    'context=',
    'context=-a',
    'context=%',
    'context=a%0A',
    'context={id}',
    'context=a&context=b',
    'container=a b',
    'user=a',
  ].map((query) => `kubectl://zk-0?${query}`),
])('rejects %s', (text) => {
  expect(() => parseHostAddress(text)).toThrow(/^invalid address .*: expected/)
})

test('rejects a password without repeating it, and a long address', () => {
  expect(() => parseHostAddress('ssh://ops:secret@zk1')).toThrow(/^invalid address: a password is not accepted[^:]*$/)
  expect(() => parseHostAddress(`ssh://${'a@'.repeat(100_000)}`)).toThrow(/exceeds/)
})

test('a connect string is not an address', () => {
  expect(['ssh:2181', 'docker', 'zk://zk1', undefined].filter(isHostAddress)).toEqual([])
})

test('whatever is accepted has only plain words, and survives a round trip', async () => {
  const scheme = fc.constantFrom('ssh', 'docker', 'kubectl', 'local')
  const rest = fc.string({ unit: fc.constantFrom(...'aab12-@:/.[] $\n', '/clientPort='), maxLength: 8 })
  const property = fc.property(scheme, rest, (name, text) => {
    const address = attemptUnless(ZkopsError, () => parseHostAddress(`${name}://${text}`))
    if (address === undefined) return
    expect(parseHostAddress(hostAddressText(address))).toEqual(address)
    const words = Object.values({ ...address, config: undefined }).filter((word) => word !== undefined)
    for (const word of words) expect(String(word)).toMatch(/^(?!-)[\w.@:-]+$/)
  })
  await fc.assert(property, { seed: 94, numRuns: 2000 })
})

test('the name of a context survives a round trip', async () => {
  const name = fc.string({ unit: fc.constantFrom(...'a-:/@ %&?=#+é😀'), maxLength: 8 }).map((rest) => `c${rest}`)
  const property = fc.property(name, (context) => {
    const address = { scheme: 'kubectl', namespace: 'zk', pod: 'zk-0', context, container: 'server' } as const
    expect(parseHostAddress(hostAddressText(address))).toEqual(address)
  })
  await fc.assert(property, { seed: 94, numRuns: 300 })
})

test('a path is never combined with an address or --sudo', () => {
  expect(() => requireLocalPaths({ connect: 'ssh://zk1' }, [undefined, '/data'])).toThrow('both --connect and "/data"')
  expect(() => requireLocalPaths({ sudo: true }, ['/data'])).toThrow('both --sudo')
})
