/*
 * The generated StatefulSet as a site. kubectl, the API server, the controller and ZooKeeper are real. The kubelet and the
 * container runtime are stand-ins. It must be deployed within a test of Vitest, with which everything ends.
 */
import { mkdirSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { onTestFinished } from 'vitest'
import { createOpensslCa } from '../helpers/certificates/quorum-tls.ts'
import { type CliResult, run } from '../helpers/cli/run.ts'
import { scratchDirectory } from '../helpers/fixtures/volumes.ts'
import { PLAIN_PORT } from '../helpers/hosts/client-tls.ts'
import { controlsOf } from '../helpers/hosts/controls.ts'
import type { HostEnsemble } from '../helpers/hosts/ensemble.ts'
import type { Running } from '../helpers/hosts/host.ts'
import { startKubelet } from '../helpers/hosts/kubelet.ts'
import { startNetwork } from '../helpers/hosts/network.ts'
import { addOtherContext } from '../helpers/hosts/other-context.ts'
import { GENERATED_IMAGE, type Image, NAME } from '../helpers/hosts/pods.ts'
import { until } from '../helpers/hosts/until.ts'
import { startWitness } from '../helpers/hosts/witness.ts'
import { startApiServer } from '../helpers/programs/kube-apiserver.ts'
import type { Site, SiteLayout } from './operator-site.ts'

/** The successive containers of one pod name. */
interface Slot {
  starts: number
  process?: Running
  isRunning: boolean
  /** The next container does not start yet, so that a fault can change its volumes. */
  isDelayed: boolean
}

const IDS = [1, 2, 3]

const unsupported = (): never => {
  throw new Error('this fault cannot be injected into a pod')
}

function watchedImage(slots: readonly Slot[]): Image {
  return {
    ...GENERATED_IMAGE,
    async start(host, ordinal, ...rest) {
      const slot = slots[ordinal]!
      await until(`pod ${ordinal} may start`, () => !slot.isDelayed)
      const container = await GENERATED_IMAGE.start(host, ordinal, ...rest)
      Object.assign(slot, { starts: slot.starts + 1, process: container.process, isRunning: true })
      void container.process.result.then(() => (slot.isRunning = false))
      return container
    },
  }
}

export async function deployPods(layout: SiteLayout, zkops: string): Promise<Site> {
  const cwd = scratchDirectory()
  const api = await startApiServer(cwd)
  await api.startControllers()
  const network = await startNetwork()
  onTestFinished(() => network[Symbol.asyncDispose]())
  const slots = IDS.map((): Slot => ({ starts: 0, isRunning: false, isDelayed: false }))
  const slotOf = (id: number): Slot => slots[id - 1]!
  const kubelet = await startKubelet(api, network, cwd, watchedImage(slots))
  onTestFinished(() => kubelet[Symbol.asyncDispose]())
  mkdirSync(join(cwd, 'bin'))
  symlinkSync(join(zkops, 'bin/run.js'), join(cwd, 'bin/zkops'))
  const env = { ...api.env, PATH: `${cwd}/bin:${api.env.PATH}`, XDG_CONFIG_HOME: cwd, XDG_STATE_HOME: cwd }
  const shell = (line: string): Promise<CliResult> => run('sh', ['-c', line], { cwd, env })
  const must = async (line: string): Promise<string> => {
    const { exitCode, stdout, stderr } = await shell(line)
    if (exitCode !== 0) throw new Error(`${line} exited with ${exitCode}:\n${stdout}${stderr}`)
    return stdout
  }
  const settings = `--set preAllocSize=1024 --set snapCount=${layout.snapCount} --set autopurge.purgeInterval=0`
  const flags = `--profile small --with kubernetes --name ${NAME} --server a,b,c ${settings}`
  const printed = await must(`zkops config generate ${flags} --output members --execute`)
  await must(/kubectl apply .*/.exec(printed)![0])
  await until('all pods run', () => slots.every(({ isRunning }) => isRunning))

  const kill = async (...ids: number[]): Promise<void> => {
    for (const id of ids) slotOf(id).isDelayed = true
    await must(`kubectl delete pod --wait=false ${ids.map((id) => `${NAME}-${id - 1}`).join(' ')}`)
    for (const id of ids) slotOf(id).process!.kill('SIGKILL')
    await Promise.all(ids.map((id) => slotOf(id).process!.result))
  }
  const start = async (slot: Slot): Promise<void> => {
    const { starts } = slot
    slot.isDelayed = false
    await until('the container starts', () => slot.starts > starts)
  }
  const hosts = new Map(IDS.map((id) => [id, kubelet.hostOf(id - 1)]))
  const ensemble: HostEnsemble = {
    ...controlsOf(network, await network.start('operator'), hosts, IDS),
    stop: kill,
    start: async (...ids) => void (await Promise.all(ids.map(slotOf).map(start))),
    starts: async (id) => slotOf(id).starts,
    log: async (id) => slotOf(id).process!.output(),
    signal: unsupported,
    writeInventory: unsupported,
    startJoiner: unsupported,
    addHost: unsupported,
  }
  await ensemble.serving()
  const witness = await startWitness(network, IDS)
  const address = `--connect kubectl://${NAME}-${layout.route.entry - 1}`
  const isSaved = layout.route.via === 'inventory'
  if (isSaved) await must(`zkops config inventory init ${address} --execute`)
  const bystander = await addOtherContext(api)
  // Only an address that the operator types means the current context.
  const switched = (line: string): Promise<CliResult> => bystander.during(() => shell(line))
  const authority = createOpensslCa()
  return {
    layout,
    ensemble,
    witness,
    authority,
    ports: [PLAIN_PORT],
    bystander,
    terminalAt: () => ({
      shell: switched,
      zkops: (args) => (isSaved ? switched(`zkops ${args}`) : shell(`zkops ${args} ${address}`)),
    }),
    connectionFlags: '--timeout 20s',
    loginOn: unsupported,
    kill,
    isRunning: async (id) => slotOf(id).isRunning,
    [Symbol.asyncDispose]: async () => authority[Symbol.dispose](),
  }
}
