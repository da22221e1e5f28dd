/* The rules for pods, on the recordings of a real cluster. */

import { expect, test } from 'vitest'
import { proven } from '../../../src/ensemble/preflight/proof.ts'
import { checksOf } from '../../../src/operations/health/checks.ts'
import { restartSummary } from '../../../src/operations/health/restart-summary.ts'
import { RULES } from '../../../src/operations/health/rules/index.ts'
import { GET_HOSTS } from '../../../src/support/advice.ts'
import { type Replay, recordedReports } from '../../helpers/fixtures/kubernetes.ts'
import { blocked, type MemberEdit, type RuleCase } from './rule-cases.ts'
import { findings, limits } from './rule-views.ts'

const everyMember = (edit: MemberEdit): RuleCase['members'] => ({ 1: edit, 2: edit, 3: edit })
const ofKind = (objects, wanted: string) => objects.filter(({ kind }) => kind === wanted)

async function faultsIn(name: string, replay?: Replay, more: Partial<RuleCase> = {}) {
  const { found } = findings({ ...more, pods: await recordedReports(name, replay) })
  return found.filter(({ code, severity }) => code.endsWith('-unready') && severity !== 'info')
}

const PROBE =
  /is not ready \(containers with unready status: \[zookeeper\]\); its latest warning is "Readiness probe failed: nc: not found"$/

test.each<[string, Replay, (RegExp | string)[]]>([
  ['healthy', {}, []],
  ['one-unready', {}, [PROBE]],
  ['one-unready', { denied: ['events', 'node', 'endpointslices'] }, [/pod zk-1 is not ready \(containers .*\)$/]],
  ['all-unready', {}, [/^Service zk has no ready pod/, PROBE, PROBE, PROBE]],
  ['all-unready', { denied: ['endpointslices'] }, [/^no pod is ready/, PROBE, PROBE, PROBE]],
  ['wrong-selector', {}, [/^Service zk has no ready pod/]],
])('judges %s with %j', async (name, replay, messages) => {
  expect((await faultsIn(name, replay)).map(({ message }) => message)).toEqual(
    messages.map((one) => expect.stringMatching(one)),
  )
})

test('a server that responds on a lost node gets the name of that node', async () => {
  const edit = (objects) => {
    for (const condition of ofKind(objects, 'Pod')[2].status.conditions)
      condition.lastTransitionTime = '2026-11-25T11:00:00Z'
  }
  expect(await faultsIn('lost-node', { edit })).toMatchObject([
    {
      message: expect.stringMatching(/the kubelet of node node2 does not respond$/),
      remedy: expect.stringMatching(/describe node node2$/),
    },
  ])
})

test('pods get the time of a probe once their quorum has formed, unless they were unready before a restart', async () => {
  const members = everyMember({ metrics: { uptime: 1000 } })
  expect(await faultsIn('all-unready', {}, { members })).toEqual([])
  expect(await faultsIn('killed', {}, { members })).toMatchObject([{ code: 'health.pod-unready', member: '1' }])
})

test('a pod that is ending, or whose member has no leader, is not reported as unready', async () => {
  const edit = (objects) => {
    for (const { metadata } of ofKind(objects, 'Pod')) metadata.deletionTimestamp = '2026-11-25T12:00:30Z'
  }
  expect(await faultsIn('all-unready', { edit })).toEqual([])
  expect(await faultsIn('all-unready', {}, { members: everyMember({ answer: { state: 'looking' } }) })).toEqual([])
})

test('the Service of one pod of an ensemble is no outage', async () => {
  const edit = (objects) => {
    for (const slice of ofKind(objects, 'EndpointSlice')) {
      slice.endpoints = slice.endpoints.filter(({ targetRef }) => targetRef.name === 'zk-1')
    }
  }
  expect(await faultsIn('one-unready', { edit })).toMatchObject([{ code: 'health.pod-unready' }])
})

test.each([
  [[], ['ok', 'ok']],
  [['endpointslices'], ['ok', 'unknown']],
  [['pod'], ['unknown', 'unknown']],
])('if the Role denies %j, the checks are %j', async (denied, statuses) => {
  const { view, found } = findings({ pods: await recordedReports('healthy', { denied }) })
  const { checks, toCheckMore } = checksOf(
    view,
    RULES.filter(({ code }) => code.endsWith('-unready')),
    limits,
    found,
  )
  expect(checks.map(({ status }) => status)).toEqual(statuses)
  expect(toCheckMore?.includes('list on endpointslices') ?? false).toBe(denied.length > 0)
})

/** Puts the pods on these nodes, in a cluster of `size` nodes. A pending pod has none. */
const placed = (nodes: readonly (string | undefined)[], size: number) => (objects) => {
  for (const [i, pod] of ofKind(objects, 'Pod').entries()) pod.spec.nodeName = nodes[i]
  const others = objects.filter(({ kind }) => kind !== 'Node')
  const cluster = Array.from({ length: size }, (_, i) => ({ kind: 'Node', metadata: { name: `n${i + 1}` } }))
  objects.splice(0, objects.length, ...others, ...cluster)
}

test.each([
  [['n1', 'n2', 'n3'], 3, [], 'ok', []],
  [['n1', 'n2', undefined], 3, [], 'ok', []],
  [['n2', 'n2', 'n3'], 3, [], 'warning', ['warning: 2 of the 3 voters are on node n2']],
  [['n2', 'n2', undefined], 3, [], 'warning', ['warning: 2 of the 3 voters are on node n2']],
  [['n1', 'n1', 'n1'], 3, [], 'warning', ['warning: 3 of the 3 voters are on node n1']],
  [['n1', 'n1', 'n1'], 1, [], 'ok', ['info: 3 of the 3 voters are on node n1']],
  [['n1', 'n1', 'n1'], 1, ['node'], 'warning', ['warning: 3 of the 3 voters are on node n1']],
  [['n2', 'n2', 'n3'], 3, ['pod'], 'unknown', []],
])('pods on %j of %d nodes, with a Role that denies %j, are %s', async (nodes, size, denied, status, texts) => {
  const { view, found } = findings({ pods: await recordedReports('healthy', { edit: placed(nodes, size), denied }) })
  const isOwn = ({ code }): boolean => code === 'health.domain-majority'
  expect(found.filter(isOwn).map(({ severity, message }) => `${severity}: ${message.split(':')[0]}`)).toEqual(texts)
  expect(checksOf(view, RULES.filter(isOwn), limits, found).checks).toMatchObject([{ status }])
})

test.each([
  ['OnDelete', 'warning'],
  ['RollingUpdate', 'info'],
])('with %s, a pending revision is a %s', async (type, severity) => {
  const edit = (objects) =>
    (ofKind(objects, 'StatefulSet')[0].spec.updateStrategy = { type, rollingUpdate: { partition: 0 } })
  const pods = await recordedReports('pending', { edit })
  const { running, next } = pods.get('1')!.start!.revision!
  const { found } = findings({ pods, pending: [{ subject: 'revision', running, next }] })
  expect(found).toMatchObject([{ code: 'health.restart-pending', severity }])
})

test('without kubectl, pods are not checked, and their restart is not proven', () => {
  const members = { 1: { address: { host: 'zk-0.zk-headless' } } }
  const { view, found } = findings({ members, nextStart: { ...proven('unchanged'), question: 'start', server: 1 } })
  const { checks, toCheckMore } = checksOf(view, RULES, limits, found)
  expect(checks.find(({ code }) => code === 'health.pod-unready')!.status).toBe('unknown')
  expect(toCheckMore).toBe(GET_HOSTS)
  expect(restartSummary(view).members[0]!.answer).toBe('unknown')
})

test('without kubectl, the remedy for an unreachable pod is the access to it', () => {
  const { found } = findings({ members: { 3: { ...blocked, address: { host: 'zk-2.zk-headless' } } } })
  expect(found.find(({ code }) => code === 'health.member-unreachable')!.remedy).toContain(GET_HOSTS)
})
