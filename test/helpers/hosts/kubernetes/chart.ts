/* A MOCK of Bitnami's chart: the objects and fields of it that zkops and its guide meet. */
import type { Cluster } from './cluster.ts'

export interface ChartValues {
  readonly namespace?: string
  readonly replicaCount?: number
  readonly tag?: string
  readonly updateStrategy?: 'RollingUpdate' | 'OnDelete'
  /** Variables of the image, such as ZOO_SNAPCOUNT. */
  readonly env?: Readonly<Record<string, string>>
  /** Changes the specification of the StatefulSet. */
  readonly edit?: (spec: ReturnType<typeof statefulSetSpec>) => void
}

export const CLAIM = '/bitnami/zookeeper'
const LABELS = { 'app.kubernetes.io/name': 'zookeeper', 'app.kubernetes.io/instance': 'zk' }
const OTHER_NODE = {
  weight: 1,
  podAffinityTerm: { topologyKey: 'kubernetes.io/hostname', labelSelector: { matchLabels: LABELS } },
}
const PORTS = Object.entries({ client: 2181, follower: 2888, election: 3888 })
const SETUP = '#!/bin/bash\nexport ZOO_SERVER_ID=$(($(hostname -s | grep -o "[0-9]*$") + 1))\nexec /run.sh\n'

const probe = () => ({
  exec: { command: ['bash', '-ec', 'echo ruok | timeout 2 nc -w 2 localhost 2181 | grep imok'] },
  periodSeconds: 10,
  timeoutSeconds: 5,
  failureThreshold: 6,
})

function statefulSetSpec({ namespace = 'default', replicaCount = 3, tag = '3.9', updateStrategy, env }: ChartValues) {
  const servers = Array.from(
    { length: replicaCount },
    (_, i) => `zk-${i}.zk-headless.${namespace}.svc.cluster.local:2888:3888::${i + 1}`,
  )
  const variables = { ZOO_SERVERS: servers.join(' '), ZOO_LOG_LEVEL: 'ERROR', ZOO_TICK_TIME: '2000', ...env }
  const container = {
    name: 'zookeeper',
    image: `bitnami/zookeeper:${tag}`,
    securityContext: { runAsUser: 1001 },
    command: ['/scripts/setup.sh'],
    env: Object.entries(variables).map(([name, value]) => ({ name, value })),
    ports: PORTS.map(([name, containerPort]) => ({ name, containerPort })),
    livenessProbe: { ...probe(), initialDelaySeconds: 30 },
    readinessProbe: { ...probe(), initialDelaySeconds: 5 },
    volumeMounts: [
      { name: 'scripts', mountPath: '/scripts/setup.sh', subPath: 'setup.sh' },
      { name: 'data', mountPath: CLAIM },
    ],
  }
  return {
    replicas: replicaCount,
    serviceName: 'zk-headless',
    podManagementPolicy: 'Parallel',
    updateStrategy: updateStrategy && { type: updateStrategy },
    selector: { matchLabels: LABELS },
    template: {
      metadata: { labels: LABELS },
      spec: {
        affinity: { podAntiAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [OTHER_NODE] } },
        securityContext: { fsGroup: 1001 },
        containers: [container],
        volumes: [{ name: 'scripts', configMap: { name: 'zk-scripts', defaultMode: 0o755 } }],
      },
    },
    volumeClaimTemplates: [
      {
        metadata: { name: 'data' },
        spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '8Gi' } } },
      },
    ],
  }
}

function objectsOf(values: ChartValues): readonly object[] {
  const spec = statefulSetSpec(values)
  values.edit?.(spec)
  const named = (name: string) => ({ metadata: { name, labels: LABELS } })
  const service = { selector: LABELS, ports: PORTS.map(([name, port]) => ({ name: `tcp-${name}`, port })) }
  const headless = { ...service, clusterIP: 'None', publishNotReadyAddresses: true }
  const budget = { maxUnavailable: 1, selector: { matchLabels: LABELS } }
  return [
    { apiVersion: 'v1', kind: 'ConfigMap', ...named('zk-scripts'), data: { 'setup.sh': SETUP } },
    { apiVersion: 'v1', kind: 'Service', ...named('zk-headless'), spec: headless },
    { apiVersion: 'v1', kind: 'Service', ...named('zk'), spec: service },
    { apiVersion: 'policy/v1', kind: 'PodDisruptionBudget', ...named('zk'), spec: budget },
    { apiVersion: 'apps/v1', kind: 'StatefulSet', ...named('zk'), spec },
  ]
}

/** Applies the chart as `helm upgrade --install` does, without waiting. */
export async function applyChart({ operator }: Cluster, values: ChartValues = {}): Promise<void> {
  const { namespace = 'default' } = values
  const space = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } }
  const input = JSON.stringify({ apiVersion: 'v1', kind: 'List', items: [space, ...objectsOf(values)] })
  await operator.must(`kubectl -n ${namespace} apply --server-side --force-conflicts --field-manager=helm -f -`, {
    user: 'admin',
    input,
  })
}

/** Applies the chart, and waits until its pods are updated and ready, and serve. */
export async function installChart(cluster: Cluster, values: ChartValues = {}): Promise<void> {
  await applyChart(cluster, values)
  await cluster.serving(values.namespace)
}
