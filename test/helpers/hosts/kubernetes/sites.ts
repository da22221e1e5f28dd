/* The two ways in which a site installs and changes its StatefulSet, each as the guide describes it. */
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
    await applyChart(cluster, {
      replicaCount: all.size,
      tag: all.release,
      env: { ZOO_MAX_CLIENT_CNXNS: String(all.maxClientCnxns ?? 60), ZOO_PRE_ALLOC_SIZE: '1024' },
      edit: all.hasBackups ? addArchiver : undefined,
    })
    await cluster.serving()
    const [init] = commandsUnder('Connect')
    if (isFirst || wanted.size !== undefined) await cluster.type(`rm -f zkops.yaml && ${init}`)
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
