/* The verdicts on objects in the form that Kubernetes, Docker and Podman document. */

import { expect, test } from 'vitest'
import { inventoryEnsemble } from '../../../src/config/inventory/inventory.ts'
import { type Container, containerOf } from '../../../src/net/platform/container.ts'
import { judgeContainer } from '../../../src/net/platform/container-state.ts'
import type { Pod } from '../../../src/net/platform/kubernetes-objects.ts'
import { SLEEP } from '../../../src/net/platform/model.ts'
import { judgeMissingPod, judgePod, podText } from '../../../src/net/platform/pod-state.ts'

const entered = (exec: string): Container =>
  containerOf(inventoryEnsemble('zk', { servers: [{ id: 1, host: 'zk1' }], exec }).servers[0]!)!
const POD = entered('kubectl exec -i {pod} -- sh -c')
const SPEC = { nodeName: 'n1', containers: [{ name: 'zookeeper' }, { name: 'metrics' }] }
const RUNNING = { state: { running: {} }, ready: true }
const LOOPING = { state: { waiting: { reason: 'CrashLoopBackOff' } }, restartCount: 4 }
const after = (reason: string, exitCode: number) => ({ lastState: { terminated: { reason, exitCode } } })
const status = (phase: string, own: object, other: object = RUNNING): NonNullable<Pod['status']> => ({
  phase,
  containerStatuses: [
    { name: 'metrics', ...other },
    { name: 'zookeeper', ...own },
  ],
})

test.each<[Pod['status'], string, string, RegExp]>([
  [
    status('Running', { ...LOOPING, ...after('Error', 1) }),
    'down',
    'is in CrashLoopBackOff (exit code 1, 4 restarts)',
    /kubernetes.*: kubectl logs zk-0 --previous$/,
  ],
  [
    status('Running', { ...LOOPING, ...after('OOMKilled', 137) }),
    'down',
    'is in CrashLoopBackOff (OOMKilled, exit code 137, 4 restarts)',
    /memory limit/,
  ],
  [
    status('Running', { state: { terminated: { reason: 'Error', exitCode: 2 } } }),
    'down',
    'has exited (exit code 2)',
    /: kubectl logs zk-0$/,
  ],
  [
    status('Pending', { state: { waiting: { reason: 'ImagePullBackOff', message: 'no\nimage' } } }),
    'down',
    'is Pending (ImagePullBackOff, no image)',
    /describe pod zk-0$/,
  ],
  [
    { phase: 'Pending', initContainerStatuses: [{ name: 'chown', ...LOOPING }] },
    'down',
    'is Pending (init container chown: CrashLoopBackOff)',
    /describe/,
  ],
  [
    { phase: 'Failed', reason: 'Evicted', message: 'low on memory' },
    'down',
    'has failed (Evicted, low on memory)',
    /describe/,
  ],
  [
    status('Running', { state: { running: {} }, ...after('Error', 1) }),
    'running',
    'has restarted and is not ready (exit code 1)',
    /--previous$/,
  ],
  [status('Running', { ...RUNNING, ...after('OOMKilled', 137) }), 'running', 'runs on node n1', /logs zk-0$/],
  [status('Pending', RUNNING, LOOPING), 'running', 'runs on node n1', /logs/],
  [
    status('Running', { ...LOOPING, ...after('Error', 143) }),
    'down',
    'is in CrashLoopBackOff (exit code 143, 4 restarts)',
    /^Check the probes/,
  ],
  [
    status('Running', { ...LOOPING, ...after('StartError', 128) }),
    'down',
    'is in CrashLoopBackOff (StartError, exit code 128, 4 restarts)',
    /^Check the probes/,
  ],
  [
    {
      phase: 'Pending',
      initContainerStatuses: [
        { name: 'proxy', ...RUNNING },
        { name: 'dns', state: { running: {} } },
        { name: 'chown', state: { waiting: { reason: 'PodInitializing' } } },
      ],
    },
    'down',
    'is Pending (init container dns: still running)',
    /describe/,
  ],
  [
    status('Unknown', LOOPING),
    'unknown',
    'is on node n1, whose kubelet does not respond, but the server may still run',
    /describe node n1$/,
  ],
  [{ phase: 'Running' }, 'unknown', 'reports no state for container zookeeper', /describe/],
  [undefined, 'unknown', 'reports no state for container zookeeper', /describe/],
])('a pod with %j is %s: it %s', (podStatus, state, what, remedy) => {
  const pod = { spec: SPEC, ...(podStatus && { status: podStatus }) }
  const isCrashLoop = what.startsWith('is in CrashLoopBackOff') || undefined
  const isNodeSilent = what.includes('kubelet') || undefined
  const verdict = { state, isCrashLoop, isNodeSilent, reason: `it ${what}`, remedy: expect.stringMatching(remedy) }
  expect(judgePod(pod, POD, 'it')).toEqual(verdict)
})

const STARTED = { startedAt: '1970-01-01T00:00:00Z' }

test.each([
  [4, 5000, true],
  [1, 5000, undefined],
  [4, 3_600_000, undefined],
])('after %d restarts and a run of %d ms, a crash loop is %s', (restarts, nowMs, isCrashLoop) => {
  const pod = { spec: SPEC, status: status('Running', { state: { running: STARTED }, restartCount: restarts }) }
  const container = { State: { Status: 'running', StartedAt: STARTED.startedAt }, RestartCount: restarts }
  expect(judgePod(pod, POD, 'it', nowMs).isCrashLoop).toBe(isCrashLoop)
  expect(judgeContainer(container, entered('docker exec -i zk{id} sh -c'), nowMs).isCrashLoop).toBe(isCrashLoop)
})

test('a pod that sleeps in place of its server is held', () => {
  const spec = { ...SPEC, containers: [{ name: 'zookeeper', command: SLEEP }] }
  expect(judgePod({ spec, status: status('Running', RUNNING) }, POD, 'it')).toMatchObject({
    state: 'held',
    reason: 'it is held by zkops, without its server',
  })
})

test('a deleted pod is not known to run after its grace period', () => {
  const pod = {
    metadata: { deletionTimestamp: '1970-01-01T00:00:30Z' },
    spec: SPEC,
    status: status('Running', RUNNING),
  }
  expect([29_000, 31_000].map((nowMs) => judgePod(pod, POD, 'it', nowMs).state)).toEqual(['running', 'unknown'])
})

test('the container that exec enters is judged', () => {
  const pod = { spec: SPEC, status: status('Running', RUNNING, LOOPING) }
  const annotated = { ...pod, metadata: { annotations: { 'kubectl.kubernetes.io/default-container': 'metrics' } } }
  const stateOf = (one: Pod, flag: string): string =>
    judgePod(one, entered(`kubectl exec {pod} ${flag} -- sh -c`), '').state
  const states = [
    stateOf(pod, ''),
    stateOf(pod, '-c metrics'),
    stateOf(annotated, ''),
    stateOf(annotated, '-c zookeeper'),
  ]
  expect([...states, stateOf(pod, '-c other')]).toEqual(['running', 'down', 'down', 'running', 'unknown'])
})

test.each([
  [0, /^Scale/],
  [1, /describe statefulset zk/],
])('the remedy for a missing first pod of %i replicas', (replicas, remedy) => {
  expect(judgeMissingPod({ metadata: { name: 'zk' }, spec: { replicas } }, POD, '').remedy).toMatch(remedy)
})

test('a pod that does not exist is down only if its StatefulSet does, and the reason says where zkops has looked', () => {
  const subject = podText(POD, { contexts: [{ name: 'staging', context: {} }] })
  const verdicts = [undefined, { metadata: { name: 'zk' }, spec: { replicas: 0 } }].map((owner) =>
    judgeMissingPod(owner, POD, subject),
  )
  expect(verdicts.map(({ state }) => state)).toEqual(['missing', 'down'])
  for (const { reason } of verdicts)
    expect(reason).toContain('pod zk-0 (namespace default, context staging) does not exist')
})

test.each([
  [{ Status: 'stopped', ExitCode: 143 }, 'down', 'has exited (exit code 143)'],
  [{ Status: 'configured', ExitCode: 0 }, 'down', 'has not been started'],
  [
    { Status: 'created', ExitCode: 128, Error: 'port is already allocated' },
    'down',
    'has not been started (exit code 128, port is already allocated)',
  ],
  [{ Status: 'stopping' }, 'unknown', 'is stopping'],
  [{ Status: 'constructor' }, 'unknown', 'is constructor'],
  [{ Status: 'running', OOMKilled: true }, 'running', 'is running'],
])('a container with %j is %s: it %s', (State, state, what) => {
  expect(judgeContainer({ State }, entered('podman exec zk{id} sh -c'))).toMatchObject({
    state,
    reason: `container zk1 ${what}`,
  })
})
