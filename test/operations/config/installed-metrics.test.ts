/* The Prometheus files of an existing ensemble. The facts of its members are made up; pod-metrics.hosts.test.ts reads real ones. */
import { expect, test } from 'vitest'
import { PROMETHEUS_PROVIDER } from '../../../src/config/prometheus.ts'
import { metricsSwitchOf } from '../../../src/ensemble/config-source.ts'
import { metricsPortOf, prometheusSteps } from '../../../src/operations/config/generate/installed/metrics.ts'
import { nameOfPods } from '../../../src/operations/config/generate/installed/pods.ts'
import { checkedName } from '../../../src/operations/config/generate/options.ts'
import { ZkopsError } from '../../../src/support/errors.ts'

const PROVIDER = { key: 'metricsProvider.className', value: PROMETHEUS_PROVIDER }
const PORT = { key: 'metricsProvider.httpPort', value: '9141' }

const member = (id: number, values?: object[]) => ({ server: { id, host: `zk${id}`, exec: null }, values })
const unread = (id: number) => ({ ...member(id), error: new ZkopsError('usage', 'no route') })
const pod = (namespace: string, name: string) => ({
  id: 1,
  host: name,
  exec: `kubectl -n ${namespace} exec -i ${name} -- sh -c {command}`,
})

test.each([
  ['configured', [member(1, [PROVIDER, PORT])], '9141', /^Merge/],
  ["the server's default", [member(1, [PROVIDER])], '7000', /^Merge/],
  ['not enabled', [member(1, [])], '7000', /zkops roll config .* --set metricsProvider.httpPort=7000$/],
  [
    'not enabled in a managed file',
    [{ ...member(1, []), manager: 'Ansible' }],
    '7000',
    /=7000 in zoo.cfg with Ansible.*--if-pending$/,
  ],
  ['unknown', [unread(1)], '7000', /port of server 1 \(zk1\) is unknown: no route.* assumes 7000/],
  ['known for another member', [unread(1), member(2, [PROVIDER, PORT])], '9141', /server 1 \(zk1\) is unknown.* 9141/],
])('a metrics port that is %s', (_, members, port, firstStep) => {
  expect(metricsPortOf(members[0], members)).toBe(port)
  expect(prometheusSteps(members, 'out')[0]).toMatch(firstStep)
})

test("a chart without metrics is told the chart's value, and not to load the file", () => {
  const members = [{ server: pod('prod', 'zk-0'), values: [], metricsSwitch: metricsSwitchOf('image=bitnami') }]
  expect(prometheusSteps(members, 'out')).toEqual([expect.stringMatching(/^Do not load .*metrics.enabled=true/)])
})

test('the default names of pods are valid, and differ by namespace and StatefulSet', () => {
  const long = 'a'.repeat(50)
  const pods = [pod('prod', 'zk-0'), pod('prod', 'kafka-zk-2'), pod('1st', 'zk-0'), pod(long, 'a-0'), pod(long, 'b-0')]
  const names = pods.map((server) => checkedName(nameOfPods({ servers: [server] })))
  expect(names.slice(0, 3)).toEqual(['prod-zk', 'prod-kafka-zk', 'zk-1st-zk'])
  expect(new Set(names).size).toBe(pods.length)
  expect(nameOfPods({ servers: [member(1).server] })).toBeUndefined()
})
