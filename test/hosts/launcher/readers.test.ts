/* test/e2e/hosts/shared-launcher.hosts.test.ts runs the script whose output these samples imitate. */
import { expect, test } from 'vitest'
import { foreignReaders } from '../../../src/hosts/launcher/readers.ts'

const SELF = ['self config /conf/zoo.cfg', 'self entry server.1=0.0.0.0:2888:3888', 'self entry server.3=c:2888:3888']
const STAGING = 'the server of /conf/b.cfg'

test.each([
  ['another ensemble', ['config /conf/b.cfg', 'entry server.3=c:2889:3889'], STAGING],
  ['a standalone or unreadable configuration', ['config /conf/b.cfg'], STAGING],
  ['another program', [], 'b.service'],
  ['a member of this ensemble', ['config /conf/b.cfg', 'entry server.3 = c:2888:3888;2181'], undefined],
  ['another service of this server', ['config /conf/zoo.cfg'], undefined],
])('the reader with %s', (_, facts, expected) => {
  const lines = ['reads /conf/java.env', ...facts].map((fact) => `b.service ${fact}`)
  const output = [...SELF, 'host reader b.service', ...lines].join('\n')
  expect(foreignReaders(output, []).get('/conf/java.env')).toBe(expected)
  expect(foreignReaders(output, ['b.service']).size).toBe(0)
})
