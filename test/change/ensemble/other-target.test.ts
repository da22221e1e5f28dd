/* Which records belong to which scope. test/e2e/hosts/contexts.hosts.test.ts runs the printed remedies. */
import { describe, expect, test } from 'vitest'
import type { Journal } from '../../../src/change/ensemble/journal.ts'
import { refuseOtherTarget, refuseOtherUndo } from '../../../src/change/ensemble/other-target.ts'
import { baseOfEnsemble } from '../../../src/config/inventory/build-target.ts'
import { inventoryEnsemble } from '../../../src/config/inventory/inventory.ts'
import type { Scope } from '../../../src/config/inventory/scope.ts'
import type { Target } from '../../../src/config/inventory/target.ts'
import { type EnsembleName, ensembleName, isSameEnsemble, originKey } from '../../../src/ensemble/identity.ts'
import { pinServer } from '../../../src/net/platform/pin-commands.ts'
import { emptyPlan } from '../../../src/support/change.ts'
import type { ZkopsError } from '../../../src/support/errors.ts'

const A: Scope = { tool: 'kubectl', context: 'a', namespace: 'zk', endpoint: 'https://a', switchCommand: 'use a' }
const B: Scope = { ...A, context: 'b', endpoint: 'https://b', switchCommand: 'use b' }
const named = (scope: Scope): Scope => ({ ...scope, switchCommand: undefined })
const ENGINE: Scope = { tool: 'docker', context: 'default', endpoint: 'tcp://a', switchCommand: 'use a' }

const entry = (...scopes: Scope[]): EnsembleName => ({ ensemble: 'main', members: ['zk-0:1'], inventory: '/a', scopes })
const address = (typed: string, scope: Scope): EnsembleName => ({
  ...entry(scope),
  inventory: typed,
  address: { typed, pinned: `kubectl://zk/zk-0?context=${scope.context}` },
})

function refusalOf(stored: EnsembleName, selected: EnsembleName, fields: object = {}): ZkopsError | undefined {
  const journal = { ...stored, kind: 'install', plan: emptyPlan('backup restore', {}), entries: [], ...fields }
  try {
    refuseOtherTarget([journal as unknown as Journal], selected)
    return undefined
  } catch (error) {
    return error as ZkopsError
  }
}

describe('an unfinished change', () => {
  const begun = address('kubectl://zk-0', A)

  test.each([
    ['another context', entry(A), entry(B), 'To switch, run: use a'],
    ['another namespace', entry(A), entry({ ...A, namespace: 'b' }), 'To switch, run: use a'],
    ['another context of one proxy', entry(A), entry({ ...A, context: 'b' }), 'To switch, run: use a'],
    ['another kubeconfig', entry(A), entry({ ...A, endpoint: 'https://b' }), 'restore the exec, KUBECONFIG'],
    ['an edited exec', entry(named(A)), entry(named(B)), 'restore the exec'],
    ['an unknown context', entry(A), entry({ tool: 'kubectl' }), 'restore the exec'],
    ['another context for some members', entry(A, ENGINE), entry(B, ENGINE), 'use a'],
    ['another DOCKER_HOST', entry(ENGINE), entry({ ...ENGINE, endpoint: 'tcp://b' }), 'To switch, run: use a'],
    ['the same address', begun, address('kubectl://zk-0', B), "--connect 'kubectl://zk/zk-0?context=a'"],
    ['another pod of the set', begun, address('kubectl://zk-2?container=zk', B), '--connect'],
    [
      'the printed address in another kubeconfig',
      begun,
      address('kubectl://zk/zk-0?context=a', named({ ...A, endpoint: 'https://b' })),
      'KUBECONFIG',
    ],
  ])('is not continued under %s', (_, stored, selected, hint) => {
    expect(refusalOf(stored, selected)).toMatchObject({
      code: 'refused.other-target',
      hint: expect.stringContaining(hint),
    })
  })

  test.each([
    ['its own scope', entry(A), entry(A)],
    ['another user of its namespace who is named', entry(A), entry(named({ ...A, context: 'admin' }))],
    ['a new member in another cluster', entry(A), entry(A, named(B))],
    ['another inventory', entry(A), { ...entry(B), inventory: '/b' }],
    ['an address that names the other ensemble', begun, address('kubectl://zk-0?context=b', named(B))],
    ['another StatefulSet', begun, address('kubectl://kafka-zk-0', B)],
    ['any scope, if an earlier release began it', { ...entry(), scopes: undefined }, entry(B)],
  ])('does not block %s', (_, stored, selected) => {
    expect(refusalOf(stored, selected)).toBeUndefined()
  })

  test('blocks nothing once it has ended', () => {
    expect(refusalOf(entry(A), entry(B), { entries: [{ event: 'end', outcome: 'done' }] })).toBeUndefined()
  })

  test('is named with both places', () => {
    expect(refusalOf(entry(A), entry(B))!.message).toBe(
      'the backup restore of main is unfinished in context a, namespace zk at https://a, but this command selects context b, namespace zk at https://b',
    )
  })
})

test('an undo without an id is refused only if the latest change of the selection was made elsewhere', () => {
  const undoInB =
    (...newestFirst: EnsembleName[]) =>
    () =>
      refuseOtherUndo(newestFirst as Journal[], entry(B))
  expect(undoInB(entry(A), entry(B))).toThrow(/^the latest change to main was made in context a/)
  expect(undoInB(entry(B), entry(A))).not.toThrow()
  expect(undoInB({ ...entry(A), inventory: '/b' }, entry(B))).not.toThrow()
})

describe('the identity of an ensemble', () => {
  const POD_EXEC = 'kubectl exec -i {pod} -- sh -c'

  function nameOf(file: string, exec: string, scope?: Scope, ids = [1, 2, 3]): EnsembleName {
    const servers = ids.map((id) => ({ id, host: `zk-${id - 1}.zk-headless` }))
    const base = baseOfEnsemble(file, inventoryEnsemble('main', { servers, exec, via: 'exec' }))
    const pinned = scope && { servers: base.servers.map((server) => pinServer(server, scope)), scopes: [scope] }
    return JSON.parse(JSON.stringify(ensembleName({ ...base, ...pinned } as Target)))
  }
  const isSame = (stored: EnsembleName, selected: EnsembleName): boolean =>
    isSameEnsemble(stored, selected, (file) => file !== '/moved')

  test('depends on the scope', () => {
    const [a, b] = [nameOf('/a', POD_EXEC, A), nameOf('/a', POD_EXEC, B)]
    expect([isSame(a, a), isSame(a, b), originKey(a) === originKey(b)]).toEqual([true, false, false])
  })

  test('depends neither on the spelling of exec nor on a new member', () => {
    const saved = nameOf('/b', 'kubectl --context a -n zk exec {pod} -c zk', named(A), [2, 3, 4])
    expect(isSame(nameOf('/a', POD_EXEC, A), saved)).toBe(true)
  })

  test('does not depend on the host names that are assumed for held pods', () => {
    const held = { ...nameOf('/b', POD_EXEC, A), members: ['assumed:2181'] }
    expect(isSame(nameOf('/a', POD_EXEC, A), held)).toBe(true)
  })

  test('depends on the host and port of ssh, but not on its user', () => {
    const execs = ['ssh root@{host} sudo -n sh -c {command}', 'ssh -p 2222 {host}', 'ssh -J other {host}']
    expect(execs.map((exec) => isSame(nameOf('/a', 'ssh ops@{host}'), nameOf('/b', exec)))).toEqual([
      true,
      false,
      false,
    ])
  })

  test('is found in a record of an earlier release, also after its inventory was moved', () => {
    const selected = nameOf('/a', POD_EXEC, A)
    expect(['/a', '/moved', '/b'].map((file) => isSame(nameOf(file, POD_EXEC), selected))).toEqual([true, true, false])
  })
})
