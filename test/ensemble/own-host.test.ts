/* The host of a member that lists itself as 0.0.0.0. The other member is a mock. */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { readMember } from '../../src/config/files/read-member.ts'
import { numberedHost } from '../../src/config/wildcard-hosts.ts'
import { targetName } from '../../src/ensemble/observe-target.ts'
import { findTarget } from '../helpers/cli/target.ts'
import { fakeMember, fakeResponses, LOOKING_RESPONSES } from '../helpers/mocks/fake-member.ts'

function configWith(lines: readonly string[], myid?: number): string {
  const directory = mkdtempSync(join(tmpdir(), 'zkops-own-host-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  if (myid !== undefined) writeFileSync(join(directory, 'myid'), `${myid}\n`)
  writeFileSync(join(directory, 'zoo.cfg'), [`dataDir=${directory}`, ...lines].join('\n'))
  return join(directory, 'zoo.cfg')
}

test.each([
  { situation: 'elsewhere', host: 'public.example.org' },
  { situation: 'elsewhere, if no other member tells', isLooking: true, host: undefined },
  { situation: 'with --local', local: true, host: '127.0.0.1' },
  { situation: 'on the host with its myid', myid: 1, host: '127.0.0.1' },
  { situation: 'with --local on the host of another member', local: true, myid: 2, host: 'public.example.org' },
])('--config $situation connects to $host', async ({ isLooking, local, myid, host }) => {
  const membership = ['server.1=public.example.org:2888:3888', 'server.2=0.0.0.0:2888:3888', 'version=0']
  const words = isLooking ? LOOKING_RESPONSES : fakeResponses({ id: 2, mode: 'leader', zxid: '0x1', membership })
  await using peer = await fakeMember({ kind: 'words', words })
  await using own = await fakeMember({ kind: 'silent' })
  const lines = [`server.1=0.0.0.0:2888:3888;${own.port}`, `server.2=203.0.113.2:2888:3888;127.0.0.1:${peer.port}`]
  const { target } = await findTarget({ config: configWith([...lines, 'admin.enableServer=false'], myid), local })
  expect(target.connect.find(({ port }) => port === own.port)?.host).toBe(host)
  expect(target.servers[0]!.ports.client).toBe(host === undefined ? null : own.port)
  // The name identifies the state file, so it must not depend on who answers.
  expect(targetName(target)).toBe(`0.0.0.0:${own.port},127.0.0.1:${peer.port}`)
})

test.each([
  ['0.0.0.0 zk-1.zk.svc zk-2.zk.svc', 'zk-0.zk.svc'],
  ['node08 node09 0.0.0.0', 'node10'],
  ['zk1.a 0.0.0.0 zk3.b', undefined],
  ['zk1 0.0.0.0 zk7', undefined],
  ['zk1 0.0.0.0 zk3 other', undefined],
  ['0.0.0.0 zk0 zk1', undefined],
  ['zk1 0.0.0.0', undefined],
  ['192.0.2.1 192.0.2.2 0.0.0.0', undefined],
])('the numbering of %s gives %s', (text, expected) => {
  const hosts = text.split(' ')
  const { member } = readMember(configWith(hosts.map((host, i) => `server.${i + 1}=${host}:2888:3888`)))
  expect(numberedHost(member.ensemble, BigInt(hosts.indexOf('0.0.0.0') + 1))).toBe(expected)
})
