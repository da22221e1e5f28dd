/* A failed probe of a pod's peer port. The probes are a MOCK, and kubectl replays a cluster with a pending update. */

import { afterEach, expect, test, vi } from 'vitest'
import { inventoryEnsemble } from '../../../src/config/inventory/inventory.ts'
import * as paths from '../../../src/ensemble/network/paths.ts'
import { proven } from '../../../src/ensemble/preflight/proof.ts'
import * as podReports from '../../../src/net/platform/pod-reports.ts'
import { podsInTransit } from '../../../src/operations/health/pods.ts'
import { preflightMembers } from '../../../src/operations/health/preflight-members.ts'
import { restartSummary } from '../../../src/operations/health/restart-summary.ts'
import { pathAnswers } from '../../../src/operations/preflight/running-paths.ts'
import { findTarget } from '../../helpers/cli/target.ts'
import { RECORDED_AT, type Replay, recordedReports } from '../../helpers/fixtures/kubernetes.ts'
import { findings, overview } from './rule-views.ts'

afterEach(() => vi.restoreAllMocks())

const { servers } = inventoryEnsemble('zk', {
  servers: [1, 2, 3].map((id) => ({ id, host: `zk${id}` })),
  exec: 'kubectl exec -i {pod} -- sh -c',
})
const target = { ...(await findTarget({ connect: 'zk1:2181' })).target, servers }
const { signal } = new AbortController()
const LATER_MS = RECORDED_AT + 3_600_000
const CUT_OFF = [
  { from: 2, to: 1 },
  { from: 3, to: 1 },
]

async function answersAfter(failedProbes, replay: Replay = {}) {
  const reports = [...(await recordedReports('pending', replay)).values()]
  vi.spyOn(Date, 'now').mockReturnValue(LATER_MS)
  vi.spyOn(paths, 'probePaths').mockResolvedValue({ faults: failedProbes.map((one) => ({ ...one, problem: 'fails' })) })
  vi.spyOn(podReports, 'readPodReports').mockImplementation(async (containers) =>
    containers.map((container, i) => ({ ...reports[i], container })),
  )
  const view = overview({})
  const members = preflightMembers(view, new Map(), target)
  return pathAnswers(members, view, target, signal, () => podsInTransit(view.members, target, signal))
}

const firstPod = (change): Replay => ({
  edit: (objects) => change(objects.find(({ kind, metadata }) => kind === 'Pod' && metadata.name === 'zk-0')),
})
const withState = (state) => firstPod(({ status }) => Object.assign(status.containerStatuses[0], { state }))
const ENDING = firstPod(({ metadata }) => Object.assign(metadata, { deletionTimestamp: '2026-11-25T13:00:30Z' }))

test('is a fault if the pod keeps running, although its rolling update is pending', async () => {
  const edit = (objects) => {
    const updateStrategy = { type: 'RollingUpdate', rollingUpdate: { partition: 0 } }
    Object.assign(objects.find(({ kind }) => kind === 'StatefulSet').spec, { updateStrategy })
  }
  expect(await answersAfter(CUT_OFF, { edit })).toMatchObject([{ answer: 'no', fault: 'blocked-path', server: 1 }])
})

test.each([
  ['is ending', ENDING],
  ['is gone', firstPod(({ metadata }) => Object.assign(metadata, { name: 'other' }))],
  ['has not started again', withState({ waiting: { reason: 'ContainerCreating' } })],
  ['has just started', withState({ running: { startedAt: new Date(LATER_MS - 20_000).toISOString() } })],
])('is only a note if the pod %s, and leaves its restart unknown', async (_, replay) => {
  const answers = await answersAfter(CUT_OFF, replay)
  expect(answers).toMatchObject([{ answer: 'unknown', question: 'paths', server: 1 }])

  const { found, view } = findings({ nextStart: [...answers, { ...proven('unchanged'), question: 'start' }] })
  expect(found).toMatchObject([{ severity: 'info', message: expect.stringContaining('reach each other') }])
  expect(restartSummary(view).members[0].answer).toBe('unknown')
})

test('is still a fault between the other pods', async () => {
  expect(await answersAfter([...CUT_OFF, { from: 2, to: 3 }], ENDING)).toMatchObject([
    { answer: 'no', server: 2 },
    { answer: 'unknown', server: 1 },
  ])
})
