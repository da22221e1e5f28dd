/* The decisions about held pods, on sample objects. test/e2e/hosts/hold.hosts.test.ts runs the steps. */
import { expect, test } from 'vitest'
import { withRestarts } from '../../../src/change/pods/blockers.ts'
import { foreignHoldRefusal, holdRefusal, withPermissionsHint } from '../../../src/change/pods/checks.ts'
import { serverOf } from '../../../src/config/inventory/inventory.ts'
import { containerOf } from '../../../src/net/platform/container.ts'
import { ownersAfterHold } from '../../../src/net/platform/field-owners.ts'
import { SLEEP } from '../../../src/net/platform/model.ts'
import { pinServer } from '../../../src/net/platform/pin-commands.ts'
import { controllersOf, revertRefusal } from '../../../src/net/platform/pod-controllers.ts'
import { holdLines, holdSteps } from '../../../src/net/platform/pod-hold.ts'
import { holdOf, podSetOf, setAccess } from '../../../src/net/platform/pod-set.ts'
import { keepsData } from '../../../src/net/platform/pod-volumes.ts'
import { needsHoldFirst } from '../../../src/operations/member/first-hold.ts'
import { ZkopsError } from '../../../src/support/errors.ts'
import { shellWords } from '../../../src/support/shell-words.ts'

const UNKNOWN = { dataDir: null, dataLogDir: null }
const entered = (exec: string) => containerOf({ id: 1, host: 'zk1', zone: null, ...UNKNOWN, config: null, exec })!
const STRATEGY = { type: 'RollingUpdate', rollingUpdate: { partition: 1 } }
const SERVER = { name: 'zk', command: ['start.sh'], readinessProbe: {} }
const ALL = ['zk-0', 'zk-1', 'zk-2']
const runningFor = (seconds: number) => ({ running: { startedAt: new Date(-1000 * seconds).toISOString() } })

/** R is ready, u is not, H is held and ready, h is held with its probe, s sleeps without a record, and r is released. */
function podOf(letter: string, name: string, status: object) {
  const ready = 'RH'.includes(letter)
  const container = { ...SERVER, ...('Hhs'.includes(letter) && { command: SLEEP }) }
  return {
    metadata: { name },
    spec: { containers: [letter === 'H' ? { ...container, readinessProbe: undefined } : container] },
    status: {
      conditions: [{ type: 'Ready', status: ready ? 'True' : 'False' }],
      containerStatuses: [{ name: 'zk', ready, state: runningFor(5), ...status }],
    },
  }
}

function setOf(letters: string, { spec = {}, metadata = {}, status = {}, exec = 'kubectl exec zk-1' } = {}) {
  const held = ALL.filter((_, i) => 'Hhr'.includes(letters[i]!))
  const records = Object.fromEntries(held.map((name) => [`held.zkops/${name}`, JSON.stringify(STRATEGY)]))
  const updateStrategy = held.length > 0 ? { type: 'OnDelete' } : STRATEGY
  const object = {
    metadata: { namespace: 'db', ...metadata, annotations: { ...records, ...metadata.annotations } },
    spec: { replicas: 3, updateStrategy, template: { spec: { containers: [SERVER] } }, ...spec },
  }
  const pods = ALL.map((name, i) => podOf(letters[i]!, name, status))
  return podSetOf(setAccess(entered(exec), object), object, pods, 0)
}

const LABELS = [
  ['owners-back', /original-owners":null/],
  ['owners', /^patch.*original-owners/],
  ['record', /^annotate.*--overwrite.*=/],
  ['forget', /^annotate/],
  ['freeze', /OnDelete/],
  ['thaw', /RollingUpdate/],
  ['sleep-ready', /"sleep".*"readinessProbe":null/],
  ['sleep', /"sleep"/],
  ['restore', /^patch/],
  ['undo', /^rollout/],
] as const

/** A deletion is shown as its ordinals. */
function outline(set, goal): string {
  const words = holdSteps(set, goal).flatMap((step) => {
    if (step.kind === 'wait') return step.until === 'ready' ? 'wait' : []
    const line = step.args.join(' ')
    return LABELS.find(([, pattern]) => pattern.test(line))?.[0] ?? line.replace(/\D/g, '')
  })
  return words.join(' ')
}

const PARALLEL = { spec: { podManagementPolicy: 'Parallel' } }
const ASLEEP = { spec: { template: { spec: { containers: [{ ...SERVER, command: SLEEP }] } } } }
const SAVED = { ...ASLEEP, metadata: { annotations: { 'zkops/original-containers': JSON.stringify([SERVER]) } } }
const HELM = { manager: 'helm', operation: 'Apply', time: '1', fieldsV1: 'all' }
const OWNED = { metadata: { managedFields: [HELM] } }
const RECORDED = { metadata: { annotations: { 'zkops/original-owners': JSON.stringify([HELM]) } } }

test.each([
  ['RRR', {}, {}, ''],
  ['RuR', OWNED, { hold: ['zk-1'] }, 'owners record freeze sleep 1 restore'],
  ['RuR', OWNED, { hold: ['zk-1'], isManual: true }, 'record freeze sleep 1 undo'],
  ['RhR', OWNED, { release: ['zk-1'] }, '1 thaw forget'],
  ['RhR', RECORDED, { release: ['zk-1'] }, '1 thaw forget'],
  ['RRR', RECORDED, {}, 'owners-back'],
  ['RuR', {}, { hold: ['zk-1'] }, 'record freeze sleep 1 restore'],
  ['RuR', {}, { hold: ['zk-1'], isManual: true }, 'record freeze sleep 1 undo'],
  ['RhR', {}, { hold: ['zk-1'] }, ''],
  ['RRR', {}, { hold: ALL }, 'record record record freeze sleep-ready 012 restore'],
  ['RRR', PARALLEL, { hold: ALL }, 'record record record freeze sleep 012 restore'],
  ['hRR', {}, { hold: ALL }, 'record record sleep-ready 012 restore'],
  ['HHH', {}, { release: ALL }, '2 1 0 thaw forget'],
  ['hhh', PARALLEL, { release: ALL }, '012 thaw forget'],
  ['HHH', {}, { release: ['zk-2'] }, '2 forget'],
  ['uuR', {}, { hold: ['zk-1'] }, 'wait record freeze sleep 1 restore'],
  ['uuu', {}, { hold: ['zk-1'], restart: ['zk-0'] }, 'record freeze sleep-ready 01 restore 0'],
  ['uHu', {}, { release: ['zk-1'], restart: ['zk-0'] }, 'sleep-ready 0 restore 1 0 thaw forget'],
  ['RrR', {}, { release: ['zk-1'] }, 'thaw forget'],
  ['RrR', { status: { state: { waiting: {} } } }, { release: ['zk-1'] }, 'thaw forget'],
  ['RrR', SAVED, {}, 'restore thaw forget'],
  ['RhR', ASLEEP, { release: ['zk-1'] }, 'undo'],
  ['shR', {}, {}, '0'],
  ['sRR', {}, {}, ''],
])('the steps for the pods %s, case %#', (letters, options, goal, expected) => {
  expect(outline(setOf(letters, options), goal)).toBe(expected)
})

test('the earlier owners return, except where another manager has written since', () => {
  const robbed = { ...HELM, fieldsV1: 'some' }
  const zkops = { manager: 'zkops', operation: 'Update', time: '2' }
  const editor = { manager: 'kubectl-edit', operation: 'Update', time: '1' }
  const status = { manager: 'controller', operation: 'Update', subresource: 'status', time: '3' }
  expect(ownersAfterHold([HELM, editor], [robbed, zkops, status])).toEqual([HELM, status, editor])
  const applied = { ...HELM, time: '3', fieldsV1: 'new' }
  expect(ownersAfterHold([HELM, editor], [applied, zkops])).toEqual([applied])
})

test('the commands name the context and namespace, and survive the second shell of ssh', () => {
  const server = serverOf({ id: 2, host: 'zk', exec: 'ssh bastion kubectl exec zk-1 -- sh -c {command}' }, {})
  const set = setOf('RhR', { exec: pinServer(server, { tool: 'kubectl', context: 'eu 1', namespace: 'db' }).exec! })
  const line = holdLines(set, { release: ['zk-1'] }).at(-2)!
  const { words } = shellWords(shellWords(line).words.slice(2).join(' '))
  expect(words.slice(0, 5)).toEqual(['kubectl', '--context', 'eu 1', '-n', 'db'])
  expect(JSON.parse(words.at(-1)!).spec.updateStrategy).toEqual(STRATEGY)
})

const EXITED = { terminated: {} }

test.each([
  ['u', { state: EXITED }, true],
  ['u', { state: { waiting: {} }, lastState: EXITED }, true],
  ['u', { state: runningFor(300), lastState: EXITED }, true],
  ['R', { state: runningFor(5), lastState: EXITED }, true],
  ['R', { state: runningFor(300), lastState: EXITED }, false],
  ['u', { state: runningFor(3600), lastState: EXITED }, false],
  ['u', { state: { waiting: {} } }, false],
  ['r', { state: { waiting: {} } }, false],
  ['u', {}, false],
  ['h', {}, false],
])('the pod %s with %j is held before it is read: %s', (letter, status, expected) => {
  const set = setOf(`${letter}RR`, { status })
  expect(needsHoldFirst(set, set.pods[0]!)).toBe(expected)
})

const ownedBy = (apiVersion: string) => ({ ownerReferences: [{ apiVersion, kind: 'Cluster', name: 'zk' }] })
const flux = (group: string) => ({
  labels: { [`${group}.toolkit.fluxcd.io/name`]: 'zk', [`${group}.toolkit.fluxcd.io/namespace`]: 'ops' },
})
const ARGO = { annotations: { 'argocd.argoproj.io/tracking-id': 'ops_zk:apps/StatefulSet:db/zk' } }
const CHART = { labels: { 'app.kubernetes.io/instance': 'zk' } }
const HEALS = { spec: { syncPolicy: { automated: { selfHeal: true } } } }
const STRIMZI = ownedBy('kafka.strimzi.io/v1beta2')
const PRAVEGA = ownedBy('zookeeper.pravega.io/v1beta1')

test.each([
  [ARGO, [HEALS], /run: argocd app set ops\/zk/],
  [ARGO, [{ spec: { syncPolicy: { automated: {} } } }], undefined],
  [ARGO, [], /cannot see.*zkops\/paused=true$/],
  [CHART, [HEALS], undefined],
  [{ ...CHART, managedFields: [{ manager: 'argocd-controller' }] }, [HEALS], /would revert/],
  [flux('kustomize'), [{}], /run: flux suspend kustomization zk -n ops$/],
  [flux('kustomize'), [{ spec: { suspend: true } }], undefined],
  [flux('helm'), [{}], undefined],
  [flux('helm'), [{ spec: { driftDetection: { mode: 'enabled' } } }], /flux suspend helmrelease/],
  [STRIMZI, [{}], /pause-reconciliation=true$/],
  [STRIMZI, [{ metadata: { annotations: { 'strimzi.io/pause-reconciliation': 'true' } } }], undefined],
  [ownedBy('zookeeper.stackable.tech/v1alpha1'), [{}], /reconciliationPaused/],
  [PRAVEGA, [{}], /--replicas=0.*zkops\/paused=true$/],
  [{ ...PRAVEGA, annotations: { 'zkops/paused': 'true' } }, [{}], undefined],
])('a controller that would revert the hold refuses it, case %#', (metadata, resources, why) => {
  const set = setOf('RRR', { metadata })
  const [refused] = controllersOf(set).map((controller) => revertRefusal(set, controller, resources))
  expect(refused?.why).toEqual(why && expect.stringMatching(why))
})

test('a hold needs the flag, a record of any earlier one, and lower pods that may restart', async () => {
  expect(holdRefusal('pod zk-1', true, null)).toBeNull()
  expect(holdRefusal('pod zk-1', false, null)?.why).toContain('pass --hold')
  expect(holdRefusal('pod zk-1', undefined, null)?.why).not.toContain('--hold')
  expect(foreignHoldRefusal(setOf('RsR'), ALL)?.code).toBe('refused.hold')
  expect(foreignHoldRefusal(setOf('RhR'), ALL)).toBeNull()
  const { refused } = await withRestarts({ ...setOf('uuR'), servers: new Map() }, { hold: ['zk-1'] }, {})
  expect(refused?.why).toContain('until zk-0 is ready')
})

test('a pod without a StatefulSet is never deleted', () => {
  const hold = (letter: string) => holdOf(entered('kubectl exec zk-1'), podOf(letter, 'zk-1', {}), UNKNOWN)
  expect(() => hold('R')).toThrow('not a pod of a StatefulSet')
  expect(hold('s')).toEqual({ isHeld: true })
})

test.each([
  ['persistentVolumeClaim', null, null, true],
  ['persistentVolumeClaim', '/data/zk', null, true],
  ['persistentVolumeClaim', '/data', '/datalog', false],
  ['emptyDir', null, null, false],
])('a pod with %s at /data keeps the directories %s and %s: %s', (kind, dataDir, dataLogDir, expected) => {
  const containers = [{ name: 'zk', volumeMounts: [{ name: 'data', mountPath: '/data' }] }]
  const spec = { containers, volumes: [{ name: 'data', [kind]: {} }] }
  expect(keepsData({ spec }, 'zk', { dataDir, dataLogDir })).toBe(expected)
})

test.each(['/data/zk', '/data/zk/version-2'])('an emptyDir at %s hides the claim above it', (mountPath) => {
  const volumeMounts = [
    { name: 'claim', mountPath: '/data' },
    { name: 'scratch', mountPath },
  ]
  const volumes = [
    { name: 'claim', persistentVolumeClaim: {} },
    { name: 'scratch', emptyDir: {} },
  ]
  const keeps = (dataDir) =>
    keepsData({ spec: { containers: [{ name: 'zk', volumeMounts }], volumes } }, 'zk', { dataDir, dataLogDir: null })
  expect([keeps('/data/zk'), keeps('/data/other')]).toEqual([false, true])
})

test('the variables of the image show a log directory outside the claim', () => {
  const env = [{ name: 'ZOO_DATA_LOG_DIR', value: '/datalog' }]
  const containers = [{ name: 'zk', env, volumeMounts: [{ name: 'data', mountPath: '/data' }] }]
  expect(keepsData({ spec: { containers, volumes: [{ name: 'data' }] } }, 'zk', UNKNOWN)).toBe(false)
})

test('a denied request lists the permissions of a hold', () => {
  const hintFor = (message) => withPermissionsHint(new ZkopsError('stopped.command', message)).hint
  expect(hintFor('Error from server (Forbidden): statefulsets.apps "zk" is forbidden')).toContain(
    'patch on statefulsets',
  )
  expect(hintFor('connection refused')).toBeUndefined()
})
