import { expect, test } from 'vitest'
import { newHostRefusal } from '../../../src/ensemble/preflight/new-host.ts'
import { NEEDS, newHost } from '../../helpers/builders/new-host.ts'

const socket = (address) => ({ socket: `${address}:0B48 00000000:0000` })

test.each([
  [{ uid: '1000' }, 'other-user', 'needs root'],
  [{ running: '' }, 'running-server', '/conf'],
  [{ server: '/srv/zoo.cfg' }, 'running-server', '/srv/zoo.cfg'],
  [{ data: '/logs' }, 'not-empty', '/logs'],
  [{ other: '/old' }, 'not-empty', '/old'],
  [{ elsewhere: '/old' }, 'not-empty', 'stopped server in /old'],
  [{ 'running-sample': '', active: '', server: '/srv/zoo.cfg' }, 'running-server', '/srv/zoo.cfg'],
  [{ myid: '2' }, 'not-empty', 'the id 2'],
  [{ shared: '/data has kafka' }, 'shared-directory', 'kafka'],
  [{ java: 'sh: 1: java: not found' }, 'host', 'no Java'],
  [{ java: 'java version "1.8.0_402"', jar: 'zookeeper-3.10.0.jar' }, 'java-version', 'needs Java 17'],
  [{ 'no-launcher': '' }, 'host', 'no ZooKeeper'],
  [{ jar: [] }, 'host', 'no ZooKeeper'],
  [{ jar: 'zookeeper-3.8.4.jar' }, 'releases-differ', '3.8.4'],
  [{ 'no-systemd': '' }, 'host', 'systemd'],
  [{ missing: '/key.p12' }, 'host', '/key.p12'],
  [{ unreadable: '/key.p12' }, 'host', 'can read /key.p12'],
  [socket('00000000'), 'host', 'port 2888'],
  [socket('040200C0'), 'host', 'port 2888'],
  [{ unmounted: '/ssd' }, 'disk', 'mount /ssd'],
  [{ 'read-only': '/data' }, 'not-writable', '/data'],
  [{ free: ['99999 4096', '600 4096', '99999 4096'] }, 'disk', '/data'],
  [{ free: ['99999 4096', '99999 4096', '9999 4096'] }, 'disk', '/logs'],
])('a host with %j is refused by name', (changes, code, text) => {
  expect(newHostRefusal(NEEDS, newHost(changes), 'empty')).toMatchObject({
    code: `refused.${code}`,
    why: expect.stringMatching(`^server 4 \\(zk4\\) .*${text}`),
  })
})

test('a host that was not reached is refused', () => {
  expect(newHostRefusal(NEEDS, 'no route', 'empty')?.why).toBe('server 4 (zk4) cannot be reached: no route')
})

test.each([
  [{}, 'empty', {}],
  [{ unreadable: '/key.p12', 'kept-unit': '' }, 'empty', {}],
  [{ elsewhere: '/old' }, 'empty', { sharesHost: true }],
  [{ 'running-sample': '', active: '', ...socket('00000000') }, 'empty', {}],
  [{ 'no-systemd': '' }, 'empty', { unit: null }],
  [{ java: '' }, 'empty', { java: undefined }],
  [socket('0100007F'), 'empty', {}],
  [{ server: '/srv/zoo.cfg' }, 'empty', { sharesHost: true }],
  [{ running: '', data: '/data', myid: '4', ...socket('00000000') }, 'leftover', {}],
  [{ running: '', data: '/data', myid: '1' }, 'member', {}],
])('a host with %j passes as %s', (changes, expected, needs) => {
  expect(newHostRefusal({ ...NEEDS, ...needs }, newHost(changes), expected)).toBeNull()
})
