/*
 * A STAND-IN for the scheduler and the kubelet behind a real API server. It runs the pods with an image of pods.ts, reports
 * their state, and serves kubectl exec and kubectl logs. It runs no liveness probe. A container that exits is restarted once,
 * and then stays in CrashLoopBackOff for `backOffMs` after each exit. A pod with a node selector is unschedulable.
 * A container named SIDECAR runs nothing: it shares the pod's network, and sees neither its processes nor its files.
 */
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { PassThrough } from 'node:stream'
import { setTimeout as sleep } from 'node:timers/promises'
import { type WebSocket, WebSocketServer } from 'ws'
import { call } from '../../../src/support/shell-words.ts'
import { createCertificates } from '../certificates/client-tls.ts'
import type { ApiServer } from '../programs/kube-apiserver.ts'
import type { Host, Running } from './host.ts'
import type { Network } from './network.ts'
import { GENERATED_IMAGE, type Image, inContainer, type PodSpec, type StartedContainer } from './pods.ts'

interface PodObject {
  readonly metadata: { readonly name: string; readonly uid: string; readonly deletionGracePeriodSeconds?: number }
  readonly spec: PodSpec & { readonly nodeName?: string; readonly nodeSelector?: object }
}

interface RunningPod {
  readonly host: Host
  readonly container: StartedContainer
  readonly restartCount: number
  readonly startedAt: Date
  /** The commands that were started with kubectl exec. They end with the container. */
  readonly sessions: Set<Running>
  hasExited: boolean
  /** The last container that has exited. */
  last?: { readonly exitCode: number; readonly log: string; readonly atMs: number } | undefined
  reported?: string
}

export const SIDECAR = 'sidecar'
const HIDE_SERVER = 'for directory in /opt /bitnami; do mount -t tmpfs image $directory; done; exec "$@"'
const IN_SIDECAR = ['unshare', '--pid', '--fork', '--mount-proc', 'sh', '-c', HIDE_SERVER, '-']
/** Without a limit, one probe that gets no answer would stop the reports of all pods. */
const PROBE_SECONDS = '30'
/** The first byte of each message of the protocol v5.channel.k8s.io. */
const CHANNEL = { stdin: 0, stdout: 1, stderr: 2, status: 3, close: 255 } as const
const UNSCHEDULABLE = {
  type: 'PodScheduled',
  status: 'False',
  reason: 'Unschedulable',
  message: "0/1 nodes are available: 1 node(s) didn't match Pod's node affinity/selector.",
}

export async function startKubelet(
  api: ApiServer,
  network: Network,
  directory: string,
  image: Image = GENERATED_IMAGE,
  backOffMs: number = Number.POSITIVE_INFINITY,
  namespace = 'default',
) {
  const node = namespace === 'default' ? 'stand-in' : `stand-in-${namespace}`
  const podsPath = `namespaces/${namespace}/pods`
  const hosts = new Map<number, Host>()
  const pods = new Map<string, RunningPod>()
  const pem = readFileSync((await createCertificates(directory)).server)
  const podIn = (url: string): RunningPod | undefined => pods.get(url.split('/')[3]!)
  const server = createServer({ key: pem, cert: pem }, ({ url }, response) => {
    const log = url!.includes('previous=true') ? podIn(url!)?.last?.log : podIn(url!)?.container.process.output()
    response.writeHead(log === undefined ? 400 : 200).end(log ?? 'previous terminated container not found')
  })
  const verifyClient = ({ req }: { req: { url?: string } }): boolean => podIn(req.url!)?.hasExited === false
  new WebSocketServer({ server, verifyClient }).on('connection', (socket, { url }) =>
    exec(socket, podIn(url!)!, new URL(url!, 'https://kubelet')),
  )
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const status = {
    addresses: [{ type: 'InternalIP', address: '127.0.0.1' }],
    daemonEndpoints: { kubeletEndpoint: { Port: (server.address() as AddressInfo).port } },
  }
  await api.call('POST', 'nodes', { metadata: { name: node }, status })

  const list = async <T>(path: string): Promise<readonly T[]> => ((await api.call('GET', path)) as { items: T[] }).items
  const start = async (name: string, spec: PodSpec, before?: RunningPod): Promise<RunningPod> => {
    const ordinal = Number(name.split('-').at(-1))
    const host = hosts.get(ordinal) ?? (await image.boot(network, ordinal, spec.containers[0]))
    hosts.set(ordinal, host)
    const maps = await list<{ metadata: { name: string }; data: Record<string, string> }>(
      `namespaces/${namespace}/configmaps`,
    )
    const container = await image.start(host, ordinal, spec, new Map(maps.map((one) => [one.metadata.name, one.data])))
    const restartCount = before === undefined ? 0 : before.restartCount + 1
    const pod: RunningPod = {
      host,
      container,
      restartCount,
      startedAt: new Date(),
      sessions: new Set(),
      hasExited: false,
      last: before?.last,
    }
    void container.process.result.then(({ exitCode }) => {
      pod.hasExited = true
      pod.last = { exitCode: exitCode ?? 137, log: container.process.output(), atMs: Date.now() }
    })
    pods.set(name, pod)
    return pod
  }
  const stop = async (name: string, graceSeconds: number): Promise<void> => {
    const process = pods.get(name)?.container.process
    process?.kill('SIGTERM')
    const kill = setTimeout(() => process?.kill('SIGKILL'), 1000 * graceSeconds)
    await process?.result
    clearTimeout(kill)
    pods.delete(name)
  }
  const sync = async ({
    metadata: { name, uid, deletionGracePeriodSeconds },
    spec: whole,
  }: PodObject): Promise<unknown> => {
    const spec: PodObject['spec'] = { ...whole, containers: [whole.containers.find((one) => one.name !== SIDECAR)!] }
    const report = (podStatus: object) =>
      api.call('PATCH', `${podsPath}/${name}/status`, { metadata: { uid }, status: podStatus })
    if (deletionGracePeriodSeconds !== undefined) {
      await stop(name, deletionGracePeriodSeconds)
      return api.call('DELETE', `${podsPath}/${name}?gracePeriodSeconds=0`, undefined)
    }
    if (spec.nodeSelector !== undefined) return report({ conditions: [UNSCHEDULABLE] })
    if (spec.nodeName === undefined)
      return api.call('POST', `${podsPath}/${name}/binding`, { metadata: { name }, target: { name: node } })
    const known = pods.get(name)
    const isDue = known?.hasExited && (known.restartCount === 0 || Date.now() - known.last!.atMs > backOffMs)
    const pod = known === undefined || isDue ? await start(name, spec, known) : known
    const command = inContainer(spec.containers[0].readinessProbe?.exec.command ?? ['true'])
    const probe = call('timeout', PROBE_SECONDS, 'sh', '-c', command)
    const ready = !pod.hasExited && (await pod.host.run(probe, { env: pod.container.env })).exitCode === 0
    const container = containerStatus(pod, spec.containers[0].name, ready)
    if (JSON.stringify(container) === pod.reported) return undefined
    pod.reported = JSON.stringify(container)
    const condition = { type: 'Ready', status: ready ? 'True' : 'False', lastTransitionTime: new Date() }
    return report({ phase: 'Running', conditions: [condition], containerStatuses: [container] })
  }
  let isRunning = true
  const loop = (async () => {
    for (; isRunning; await sleep(1000)) await Promise.all((await list<PodObject>(podsPath)).map(sync))
  })()
  return {
    /** The host whose directories are the volumes of a pod. */
    hostOf: (ordinal: number): Host => hosts.get(ordinal)!,
    /** The number of commands that were started with kubectl exec and still run. */
    sessions: (): number => [...pods.values()].reduce((sum, { sessions }) => sum + sessions.size, 0),
    async [Symbol.asyncDispose](): Promise<void> {
      isRunning = false
      await loop
      server.close().closeAllConnections()
    },
  }
}

function containerStatus(
  { hasExited, last, restartCount, startedAt }: RunningPod,
  name: string,
  ready: boolean,
): object {
  const terminated = last && { terminated: { reason: 'Error', exitCode: last.exitCode } }
  const exited = restartCount === 0 ? terminated : { waiting: { reason: 'CrashLoopBackOff' } }
  const lastState = restartCount === 0 ? {} : terminated
  return { name, ready, restartCount, state: hasExited ? exited : { running: { startedAt } }, lastState }
}

/** As in a container runtime, a client that disconnects closes the command's input but does not kill it. */
function exec(socket: WebSocket, { host, container: { env }, sessions }: RunningPod, url: URL): void {
  const query = url.searchParams
  const words = query.getAll('command')
  const line = url.pathname.endsWith(`/${SIDECAR}`) ? `exec ${call(...IN_SIDECAR, ...words)}` : inContainer(words)
  const input = new PassThrough()
  const command = host.spawn(line, { env, input, binary: true })
  const send = (channel: number, bytes: Buffer | string): void =>
    socket.send(Buffer.concat([Buffer.of(channel), Buffer.from(bytes)]))
  sessions.add(command)
  if (!query.has('input')) input.end()
  socket.on('message', (message: Buffer) => {
    if (message[0] === CHANNEL.stdin) input.write(message.subarray(1))
    if (message[0] === CHANNEL.close) input.end()
  })
  socket.on('close', () => input.end()).on('error', () => {})
  command.stdout.on('data', (bytes) => send(CHANNEL.stdout, bytes))
  command.stderr.on('data', (bytes) => send(CHANNEL.stderr, bytes))
  void command.result.then(({ exitCode }) => {
    sessions.delete(command)
    const causes = [{ reason: 'ExitCode', message: String(exitCode ?? 137) }]
    const failure = { status: 'Failure', reason: 'NonZeroExitCode', details: { causes } }
    send(CHANNEL.status, JSON.stringify(exitCode === 0 ? { status: 'Success' } : failure))
    socket.close(1000)
  })
}
