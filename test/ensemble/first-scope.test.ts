/* Inventories and shared windows whose pods or containers have the same names elsewhere. The scopes are made up. */
import { beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import { baseOfEnsemble } from '../../src/config/inventory/build-target.ts'
import { inventoryEnsemble } from '../../src/config/inventory/inventory.ts'
import type { Scope } from '../../src/config/inventory/scope.ts'
import type { Target } from '../../src/config/inventory/target.ts'
import { noteFirstUse, otherEnsembleReason, recordScope } from '../../src/ensemble/inventory/first-scope.ts'
import { identifyingAddresses } from '../../src/ensemble/state/state-owner.ts'
import { windowFilesOf } from '../../src/ensemble/state/window-files.ts'
import { membershipOf } from '../../src/net/observe/membership.ts'
import { pinServer } from '../../src/net/platform/pin-commands.ts'
import { writeWindowFile } from '../helpers/builders/window-file.ts'
import { scratchDirectory } from '../helpers/fixtures/volumes.ts'

const A: Scope = { tool: 'kubectl', context: 'a', namespace: 'zk', endpoint: 'https://a', switchCommand: 'use a' }
const B: Scope = { ...A, context: 'b', endpoint: 'https://b', switchCommand: 'use b' }
const ENGINE: Scope = { tool: 'docker', context: 'default', endpoint: 'tcp://a', switchCommand: 'use a' }
const OTHER_ENGINE: Scope = { ...ENGINE, endpoint: 'tcp://b' }

function targetIn(scope: Scope, host: string, exec: string): Target {
  const base = baseOfEnsemble(
    '/zkops.yaml',
    inventoryEnsemble('main', { servers: [{ id: 1, host }], exec, via: 'exec' }),
  )
  return { ...base, servers: base.servers.map((server) => pinServer(server, scope)), scopes: [scope], tls: null }
}
const pods = (scope: Scope): Target => targetIn(scope, 'zk-0.zk-headless', 'kubectl exec -i zk-0 -- sh -c')
const containers = (scope: Scope): Target => targetIn(scope, 'zk5', 'docker exec -i zookeeper-{id} sh -c')

const membersOn = (...hosts: string[]) =>
  membershipOf(
    hosts.map((host, i) => `server.${i + 1}=${host}:2888:3888`),
    'config-znode',
  )
const reasonFor = (target: Target, ...hosts: string[]) => otherEnsembleReason(target, async () => membersOn(...hosts))

beforeEach(() => {
  vi.stubEnv('XDG_STATE_HOME', scratchDirectory())
  vi.stubEnv('ZKOPS_MAINTENANCE_DIR', scratchDirectory())
  onTestFinished(() => void vi.unstubAllEnvs())
})

test('an inventory keeps the context of its first use, until another is accepted', async () => {
  await noteFirstUse(pods(A), null)
  await noteFirstUse(pods(B), null)
  expect(await reasonFor(pods(A))).toBeUndefined()
  expect(await reasonFor(pods(B))).toMatch(/first used in context a.*leads to context b.*"use a"/)
  await recordScope(pods(B))
  expect([await reasonFor(pods(A)), await reasonFor(pods(B))]).toEqual([expect.any(String), undefined])
})

test('an exec that names its context is not recorded', async () => {
  await noteFirstUse(pods({ ...A, switchCommand: undefined }), null)
  expect(await reasonFor(pods(B))).toBeUndefined()
})

test('an engine with other members is wrong even at the first use, and is not recorded', async () => {
  await noteFirstUse(containers(OTHER_ENGINE), membersOn('zk1', 'zk2'))
  expect(await reasonFor(containers(OTHER_ENGINE), 'zk1', 'zk2')).toContain('reached the ensemble of zk1, zk2')
  expect(await reasonFor(containers(ENGINE), 'zk5.example.com', 'zk6')).toBeUndefined()
})

test('addresses and the names of containers are no evidence of other members', async () => {
  expect(await reasonFor(containers(ENGINE), '0.0.0.0', '10.0.0.2')).toBeUndefined()
  expect(await reasonFor(targetIn(ENGINE, 'shop-zoo1-1', 'docker exec -i {host} sh -c'), 'zoo1')).toBeUndefined()
})

test('a shared window applies only to its own cluster, by whichever context', async () => {
  const start = (target: Target, why: string) =>
    writeWindowFile(`${process.env.ZKOPS_MAINTENANCE_DIR}/${why}.silence`, {
      why,
      addresses: identifyingAddresses(target),
      scopes: target.scopes.map(({ context: _, ...scope }) => scope),
    })
  const whyIn = async (scope: Scope) => windowFilesOf(pods(scope), undefined)[0]?.window.why
  start(pods(A), 'a')
  const others = [B, { ...A, namespace: 'other' }]
  expect(await Promise.all([A, { ...A, context: 'admin' }, ...others].map(whyIn))).toEqual([
    'a',
    'a',
    undefined,
    undefined,
  ])
  start(pods(B), 'b')
  expect(await Promise.all([A, B].map(whyIn))).toEqual(['a', 'b'])
})
