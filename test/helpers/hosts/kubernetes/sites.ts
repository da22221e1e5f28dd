/* The two ways in which a site installs and changes its StatefulSet, each as the guide describes it. */
import { expect } from 'vitest'
import { parse } from 'yaml'
import { RecordedPage } from '../../documents/recorded-page.ts'
import { until } from '../until.ts'
import { applyChart, type ChartValues, installChart } from './chart.ts'
import type { Cluster } from './cluster.ts'
import { follow, generate, generateCommand, stepsIn } from './generated.ts'
import { commandsUnder, GUIDE, yamlUnder } from './guide.ts'

export interface Wanted {
  readonly size?: number
  readonly release?: string
  readonly maxClientCnxns?: number
  readonly hasBackups?: boolean
}

/** Deploys what is wanted, on top of all earlier calls, and waits until the pods serve. `blunder` precedes the apply. */
export type Deploy = (wanted: Wanted, blunder?: () => Promise<void>) => Promise<void>

const BACKUP_CLAIM = `{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: zk-backup},
  spec: {accessModes: [ReadWriteMany], resources: {requests: {storage: 1Gi}}}}`
const createBackupClaim = ({ type }: Cluster) => type(`echo '${BACKUP_CLAIM}' | kubectl create -f -`)

function generatedSite(cluster: Cluster): Deploy {
  let all: Wanted = {}
  return async (wanted, blunder) => {
    const isFirst = Object.keys(all).length === 0
    all = { ...all, ...wanted }
    const { size = 3, release, maxClientCnxns = 60, hasBackups } = all
    const flags = `--zookeeper ${release} --set maxClientCnxns=${maxClientCnxns} ${hasBackups ? '--repo /backups' : ''}`
    const printed = await generate(cluster, generateCommand(size, flags))
    if (isFirst) new RecordedPage(GUIDE).expectOutput(generateCommand(3), printed)
    for (const step of stepsIn(printed)) {
      if (step.startsWith('Apply all')) await blunder?.()
      await (step.startsWith('Create the claim zk-backup') ? createBackupClaim(cluster) : follow(cluster, step))
    }
    // The guide's commands run next to the inventory.
    await cluster.type('ln -sf members/zkops.yaml .')
    await cluster.serving()
  }
}

/** Follows the guide. Only the step from four members to three may leave a restart without a leader. */
async function resizeChart(cluster: Cluster, values: ChartValues): Promise<void> {
  const size = values.replicaCount!
  const [status, deletePod, init] = commandsUnder('Installed by a chart')
  const oldSize = Number(await cluster.kubectl("get sts/zk -o 'jsonpath={.spec.replicas}'"))
  const leaderOnceJoined = () =>
    until(
      'every pod leads or follows',
      async () => {
        const { stdout } = await cluster.shell(status!.replace('zk-3', `zk-${size - 1}`))
        const joined = stdout.match(/^\d+ .* (leading|following) /gm) ?? []
        return joined.length === size && /^\d+ +(zk-\d+).* leading /m.exec(stdout)?.[1]
      },
      { timeoutMs: 600_000, longestPauseMs: 3000 },
    )

  await applyChart(cluster, { ...values, updateStrategy: 'OnDelete' })
  await cluster.shows(`pod zk-${size}`, /NotFound/)
  const leader = await leaderOnceJoined()
  const oldPods = Array.from({ length: Math.min(size, oldSize) }, (_, ordinal) => `zk-${ordinal}`)
  for (const pod of oldPods.filter((name) => name !== leader)) {
    await cluster.type(deletePod!.replace('POD', pod))
    const nextLeader = await leaderOnceJoined()
    if (size > 3) expect(nextLeader).toBe(leader)
  }
  if (oldPods.includes(leader)) await cluster.type(deletePod!.replace('POD', leader))
  await leaderOnceJoined()
  await cluster.type(size > oldSize ? init! : `sed -i '/{id: ${oldSize},/d' zkops.yaml`)
}

function chartSite(cluster: Cluster): Deploy {
  let all: Wanted = {}
  const { sidecars, extraVolumes } = parse(yamlUnder('Schedule backups'))
  const addArchiver: ChartValues['edit'] = ({ template: { spec } }) => {
    spec.containers.push(...sidecars)
    spec.volumes.push(...extraVolumes)
  }
  return async (wanted, blunder) => {
    const isFirst = Object.keys(all).length === 0
    all = { ...all, ...wanted }
    if (wanted.hasBackups) await createBackupClaim(cluster)
    await blunder?.()
    const values: ChartValues = {
      replicaCount: all.size,
      tag: all.release,
      updateStrategy: 'RollingUpdate',
      env: { ZOO_MAX_CLIENT_CNXNS: String(all.maxClientCnxns ?? 60), ZOO_PRE_ALLOC_SIZE: '1024' },
      edit: all.hasBackups ? addArchiver : undefined,
    }
    if (!isFirst && wanted.size !== undefined) await resizeChart(cluster, values)
    await installChart(cluster, values)
    if (isFirst) await cluster.type(commandsUnder('Connect')[0]!)
    if (wanted.hasBackups) for (const command of commandsUnder('Schedule backups')) await cluster.type(command)
  }
}

export const SITES = { 'the generated manifests': generatedSite, "Bitnami's layout": chartSite }

/** Installs a second ensemble with the same names in another namespace. The result describes its pods and its data. */
export async function installBystander(cluster: Cluster): Promise<() => Promise<string>> {
  await installChart(cluster, {
    namespace: 'other',
    replicaCount: 1,
    edit: (spec) => (spec.template.spec.nodeName = 'node1'),
  })
  const pod = await cluster.pod('zk-0', 'other')
  const fields = '{.items[*].metadata.uid} {.items[*].metadata.generation} {..restartCount}'
  const zxid = () => until('the bystander responds', async () => /Zxid.*/.exec(await pod.ask('srvr'))?.[0])
  return async () => `${await zxid()} ${await cluster.kubectl(`-n other get sts,pods -o 'jsonpath=${fields}'`)}`
}
