import { expect, test } from 'vitest'
import { withoutConsent } from '../../../src/cli/flags/accept-loss.ts'
import { inventoryEnsemble } from '../../../src/config/inventory/inventory.ts'
import { withReplacementAdvice } from '../../../src/operations/backup/replacement-advice.ts'
import { refusal } from '../../../src/support/change.ts'

const UNREACHABLE = refusal('unreachable', 'server 3 cannot be examined')
const HOSTS = [1, 2, 3].map((id) => ({ id, host: `zk${id}` }))
const repeat = (flags: readonly string[]): string => `zkops backup restore --install ${flags.join(' ')}`

function advice(reachedIds: readonly number[], fields = {}, refused = UNREACHABLE): string {
  const { servers } = inventoryEnsemble('prod', { exec: 'ssh {host}', servers: HOSTS, ...fields })
  return withReplacementAdvice(refused, { servers, reachedIds }, repeat).why
}

test('each host that is gone is replaced by one with a new id', () => {
  expect(advice([1, 2])).toMatch(/fence it.*: zkops backup restore --install --server 1=zk1 2=zk2 4=NEW-HOST$/)
  expect(advice([2])).toMatch(/--server 2=zk2 4=NEW-HOST-1 5=NEW-HOST-2$/)
})

test('an observer keeps its role', () => {
  const servers = [...HOSTS, { id: 7, host: 'zk7', role: 'observer' }]
  expect(advice([1, 2, 7], { servers })).toMatch(/2=zk2 7=zk7:2888:3888:observer;2181 8=NEW-HOST$/)
})

test('no replacement is advised for containers, or for another refusal', () => {
  expect(advice([1, 2], { exec: 'docker exec -i zk-{id} sh -c' })).toBe(UNREACHABLE.why)
  expect(advice([1, 2], {}, refusal('disk', 'the disk is full'))).toBe('the disk is full')
})

test.each([[['--confirm', 'prod', '--execute']], [['--confirm=prod', '-y']]])('the advice omits %j', (consent) => {
  expect(withoutConsent(['--install', ...consent, '--repo', 'backups'])).toEqual(['--install', '--repo', 'backups'])
})
