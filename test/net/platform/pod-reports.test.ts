/* Reads pods from the recordings of a real cluster. */

import { expect, test } from 'vitest'
import { firstRefusal } from '../../../src/ensemble/preflight/answer.ts'
import { judgePodStart } from '../../../src/ensemble/preflight/pod.ts'
import { podAddressOf } from '../../../src/net/platform/pod-host.ts'
import { judgePod } from '../../../src/net/platform/pod-state.ts'
import { lastLines } from '../../../src/net/remote/run.ts'
import { KUBECTL_ERRORS, RECORDED_AT, type Replay, recordedReports } from '../../helpers/fixtures/kubernetes.ts'

async function stateOf(name: string, id: number, replay?: Replay) {
  const { pod, container, trouble } = (await recordedReports(name, replay)).get(String(id))!
  return judgePod(pod!, container, 'it', RECORDED_AT, trouble)
}

const startsOf = async (name: string, replay?: Replay) =>
  [...(await recordedReports(name, replay)).values()].map(({ start }) => start!)

const editingSet = (change: (set) => void): Replay => ({
  edit: (objects) => change(objects.find(({ kind }) => kind === 'StatefulSet')),
})

test.each([
  ['healthy', 4],
  ['all-unready', 6],
  ['pending', 4],
])('%s pods take %d calls, none of which asks for the data of a Secret', async (name, count) => {
  const calls: string[] = []
  await recordedReports(name, { calls })
  expect(calls).toHaveLength(count)
  expect(calls.filter((call) => call.includes('secret') && call.includes(' -o '))).toEqual([])
})

test('a waiting pod is explained by its own latest warning, and not by that of an earlier pod of its name', async () => {
  expect((await stateOf('failed-mount', 3)).reason).toBe(
    'it is Pending (PodInitializing); its latest warning is "MountVolume.SetUp failed for volume "scripts" : configmap "zk-scripts" not found"',
  )
  const edit = (objects) => objects.splice(objects.findIndex(({ reason }) => reason === 'FailedMount'))
  expect((await stateOf('failed-mount', 3, { edit })).reason).toBe('it is Pending (PodInitializing)')
})

test.each([[[]], [['node', 'events']]])('a lost node is named if the Role denies %j', async (denied) => {
  expect(await stateOf('lost-node', 3, { denied })).toEqual({
    state: 'unknown',
    isNodeSilent: true,
    reason: 'it is on node node2, whose kubelet does not respond, but the server may still run',
    remedy: 'Check the node and its kubelet: kubectl describe node node2',
  })
  expect(await stateOf('one-unready', 2, { denied })).toMatchObject({ state: 'running' })
})

test('the error of an exec has no script, even if its start was cut off', () => {
  const error: string = KUBECTL_ERRORS.exec
  expect(lastLines(error)).toMatch(/exec\/default\/zk-2\/zookeeper": dial tcp \S+ connect: connection refused$/)
  expect(lastLines(error.slice(error.indexOf('echo')))).toMatch(/^": dial tcp/)
})

test.each<[string, Replay, object]>([
  ['healthy', {}, { answer: 'yes' }],
  ['pending', {}, { answer: 'yes' }],
  [
    'missing-objects',
    {},
    { problem: expect.stringMatching(/needs Secret stores, Secret logins and ConfigMap settings,/) },
  ],
  ['failed-mount', { denied: ['statefulset'] }, { problem: expect.stringContaining('ConfigMap zk-scripts') }],
  ['deleted-claim', {}, { fault: 'moved-data', problem: expect.stringContaining('claim data-zk-1 is being deleted') }],
  ['healthy', { denied: ['table'] }, { why: 'Forbidden: user monitor may not get configmaps in namespace default' }],
  ['missing-objects', { denied: ['statefulset'] }, { why: expect.stringContaining('may not get statefulsets') }],
  ['healthy', { denied: ['pod'] }, { answer: 'unknown' }],
])('the next start of a pod in %s with %j', async (name, replay, outcome) => {
  expect(judgePodStart(2, (await startsOf(name, replay))[1]!)).toMatchObject(outcome)
})

test.each([
  ['missing-objects', 'refused.config'],
  ['deleted-claim', 'refused.forgetful'],
])('a restart in %s is %s', async (name, code) => {
  const outcome = judgePodStart(2, (await startsOf(name))[1]!)
  expect(firstRefusal([{ ...outcome, question: 'pod', server: 2 }], [])).toMatchObject({ code })
})

test.each([
  [{ type: 'OnDelete' }, [false, false, false]],
  [{ type: 'RollingUpdate', rollingUpdate: { partition: 0 } }, [true, true, true]],
  [{ type: 'RollingUpdate', rollingUpdate: { partition: 2 } }, [undefined, undefined, true]],
  [{ type: 'RollingUpdate' }, [undefined, undefined, true]],
])('with %j, the pods that would get the template need its objects', async (updateStrategy, areAutomatic) => {
  const starts = await startsOf(
    'missing-objects',
    editingSet(({ spec }) => Object.assign(spec, { updateStrategy })),
  )
  expect(starts.map(({ revision }) => revision?.isAutomatic)).toEqual(areAutomatic)
  expect(starts.map((start) => judgePodStart(1, start).answer)).toEqual(
    areAutomatic.map((isAutomatic) => (isAutomatic === undefined ? 'yes' : 'no')),
  )
})

test.each([
  ['zk-0.zk-headless', 'kubectl://zk-0'],
  ['my-zk-1.peers.prod.svc.cluster.local', 'kubectl://prod/my-zk-1'],
  ['zk-1.example.com', undefined],
  ['zk-1.prod', undefined],
  ['zk-1', undefined],
])('the host %s is the pod %s', (host, address) => {
  expect(podAddressOf(host)).toBe(address)
})
