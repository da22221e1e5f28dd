import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { serverOf } from '../../../src/config/inventory/inventory.ts'
import { type Scope, scopeFields } from '../../../src/config/inventory/scope.ts'
import { containerOf } from '../../../src/net/platform/container.ts'
import { pinServer } from '../../../src/net/platform/pin-commands.ts'
import { kubectlScope, scopedTool } from '../../../src/net/platform/read-scope.ts'

const PODS: Scope = { tool: 'kubectl', context: 'eu', namespace: 'zk' }
const ENGINE: Scope = { tool: 'docker', context: 'eu', options: ['--context', 'eu'] }
const EXEC = 'kubectl exec -i zk-0 -- sh -c'

const server = (fields: object) => serverOf({ id: 1, host: 'zk', ...fields }, {})
const entered = (exec: string) => containerOf(server({ exec }))!

/** `written` has the expected additions in brackets. */
const before = (written: string): string => written.replace(/\[.*?\] /g, '')
const after = (written: string): string => written.replace(/[[\]]/g, '')
const scopeFor = (text: string): Scope => (text.includes('kubectl') || text.startsWith('oc') ? PODS : ENGINE)

test.each([
  'kubectl [--context eu -n zk] exec -i zk-0 -- sh -c',
  'sudo -n /usr/bin/kubectl -n other [--context eu] exec zk-0',
  'kubectl [--context eu] exec zk-0 --namespace=other -- sh -c',
  'kubectl --context=eu [-n zk] exec zk-0 -- sudo -n sh -c',
  "kubectl --kubeconfig '/a b' --insecure-skip-tls-verify [--context eu -n zk] exec zk-0 -- sh -c",
  'kubectl --context us exec zk-0 -- sh -c',
  'oc [--context eu -n zk] rsh zk-0 sh -c',
  'minikube kubectl -- [--context eu -n zk] exec zk-0 -- sh -c',
  "ssh kubectl 'kubectl [--context eu -n zk] exec -i zk-0 -- sh -c' {command}",
  'kubectl exec toolbox -- kubectl [--context eu -n zk] exec zk-0 -- sh -c',
  'docker [--context eu] exec -i zk sh -c',
  'docker [--context eu] compose -f a.yaml exec -T zk sh -c',
  'docker [--context eu] container exec zk sh -c',
  'docker -H tcp://a:2375 exec zk sh -c',
  'docker -c us exec zk sh -c',
])('pins the exec %s', (written) => {
  const pinned = pinServer(server({ exec: before(written) }), scopeFor(written))
  expect(pinned).toMatchObject({ exec: after(written), unpinnedExec: before(written) })
})

test.each([
  [EXEC, 'kubectl [--context eu -n zk] delete pod {pod} && timeout 60 kubectl [--context eu -n zk] wait pod/{pod}'],
  [undefined, 'kubectl -n a [--context eu] delete pod zk-0'],
  [`sudo ${EXEC}`, 'sudo kubectl [--context eu -n zk] delete pod zk-0'],
  ['docker exec zk sh -c', 'docker [--context eu] restart zk'],
  [EXEC, 'kubectl delete pod zk-0 --context us'],
  [EXEC, 'kubectl kruise restart zk-0'],
  [EXEC, 'sudo kubectl delete pod zk-0'],
  [EXEC, 'KUBECONFIG=other kubectl delete pod zk-0'],
  [EXEC, 'ssh bastion kubectl delete pod zk-0'],
])('with the exec %s, pins the restart %s', (exec, written) => {
  const { restart } = pinServer(server({ exec, restart: { here: before(written) } }), scopeFor(written))
  expect(restart!.command).toBe(after(written))
})

test('a command that runs inside the container is left as it is', () => {
  const restart = 'kubectl delete pod zk-0'
  expect(pinServer(server({ exec: EXEC, restart }), PODS).restart!.command).toBe(restart)
})

test('the name of any context reaches kubectl as one word, and a second pin changes nothing', async () => {
  const name = fc.string({ unit: fc.constantFrom(...`ab:/@ '"$&;\\`), maxLength: 6 }).map((rest) => `c${rest}`)
  const property = fc.property(name, (context) => {
    const pinned = pinServer(server({ exec: EXEC }), { ...PODS, context })
    expect(containerOf(pinned)).toMatchObject({ name: 'zk-0', options: { context, namespace: 'zk' } })
    expect(pinServer(pinned, { ...PODS, context }).exec).toBe(pinned.exec)
  })
  await fc.assert(property, { seed: 7, numRuns: 100 })
})

test('the scope of kubectl is that of its options, or else of the current context', () => {
  const config = { contexts: [{ name: 'eu' }], clusters: [{ cluster: { server: 'https://me:secret@eu:6443' } }] }
  expect(kubectlScope(entered(EXEC), config, false).scope).toEqual({
    ...PODS,
    namespace: 'default',
    endpoint: 'https://eu:6443',
    switchCommand: 'kubectl config use-context eu && kubectl config set-context eu --namespace=default',
  })
  const explicit = kubectlScope(entered('kubectl --context eu -n zk exec zk-0'), config, false).scope
  expect(explicit).toEqual({ ...PODS, endpoint: 'https://eu:6443' })
  expect(kubectlScope(entered(EXEC), config, true).scope.namespace).toBeUndefined()
})

test('inside a cluster, kubectl has no context, and nothing is added', () => {
  const { scope } = kubectlScope(entered(EXEC), undefined, true)
  expect(pinServer(server({ exec: EXEC }), scope).exec).toBe(EXEC)
  expect(scopeFields([scope]).scope).toBeUndefined()
})

test('Podman behind sudo, and Docker on another host, are not asked for their engine', () => {
  const execs = ['sudo podman exec zk', 'ssh zk1 docker exec zk sh -c {command}', 'sudo docker exec zk', EXEC]
  expect(execs.map((exec) => scopedTool(entered(exec)))).toEqual([undefined, undefined, 'docker', 'kubectl'])
})

test('the phrase names each scope once', () => {
  const remote: Scope = { tool: 'docker', context: 'default', endpoint: 'ssh://zk1' }
  expect(scopeFields([PODS, PODS, ENGINE, remote]).scope).toBe(
    'context eu, namespace zk and Docker context eu and Docker host ssh://zk1',
  )
})
