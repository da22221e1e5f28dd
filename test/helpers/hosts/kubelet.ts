/*
 * A STAND-IN for the scheduler and the kubelet behind a real API server. It runs the pods with pods.ts, reports their
 * readiness, and serves kubectl exec and kubectl logs. It runs no liveness probe and does not restart a container that exits.
 */
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { PassThrough } from 'node:stream'
import { setTimeout as sleep } from 'node:timers/promises'
import { type WebSocket, WebSocketServer } from 'ws'
import { createCertificates } from '../certificates/client-tls.ts'
import type { ApiServer } from '../programs/kube-apiserver.ts'
import type { Host, Running } from './host.ts'
import type { Network } from './network.ts'
import { bootPodHost, inContainer, type PodSpec, type StartedContainer, startContainer } from './pods.ts'

interface PodObject {
  readonly metadata: { readonly name: string; readonly uid: string; readonly deletionTimestamp?: string }
  readonly spec: PodSpec & { readonly nodeName?: string }
}

interface RunningPod extends StartedContainer {
  readonly host: Host
  /** The commands that were started with kubectl exec. They end with the container. */
  readonly sessions: Set<Running>
  isReady?: boolean
}

const NODE = 'stand-in'
const PODS = 'namespaces/default/pods'
/** The first byte of each message of the protocol v5.channel.k8s.io. */
const CHANNEL = { stdin: 0, stdout: 1, stderr: 2, status: 3, close: 255 } as const

export async function startKubelet(api: ApiServer, network: Network, directory: string) {
  const hosts = new Map<number, Host>()
  const pods = new Map<string, RunningPod>()
  const pem = readFileSync((await createCertificates(directory)).server)
  const podIn = (url: string): RunningPod | undefined => pods.get(url.split('/')[3]!)
  const server = createServer({ key: pem, cert: pem }, ({ url }, response) => {
    const log = url!.includes('previous=true') ? undefined : podIn(url!)?.process.output()
    response.writeHead(log === undefined ? 400 : 200).end(log ?? 'previous terminated container not found')
  })
  const verifyClient = ({ req }: { req: { url?: string } }): boolean => podIn(req.url!) !== undefined
  new WebSocketServer({ server, verifyClient }).on('connection', (socket, { url }) =>
    exec(socket, podIn(url!)!, new URL(url!, 'https://kubelet').searchParams),
  )
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const status = {
    addresses: [{ type: 'InternalIP', address: '127.0.0.1' }],
    daemonEndpoints: { kubeletEndpoint: { Port: (server.address() as AddressInfo).port } },
  }
  await api.call('POST', 'nodes', { metadata: { name: NODE }, status })

  const list = async <T>(path: string): Promise<readonly T[]> => ((await api.call('GET', path)) as { items: T[] }).items
  const start = async (name: string, spec: PodSpec): Promise<RunningPod> => {
    const ordinal = Number(name.split('-').at(-1))
    const host = hosts.get(ordinal) ?? (await bootPodHost(network, ordinal, spec.containers[0]))
    hosts.set(ordinal, host)
    const maps = await list<{ metadata: { name: string }; data: Record<string, string> }>(
      'namespaces/default/configmaps',
    )
    const configMaps = new Map(maps.map(({ metadata, data }) => [metadata.name, data]))
    return { host, sessions: new Set(), ...(await startContainer(host, ordinal, spec, configMaps)) }
  }
  const stop = async (name: string): Promise<void> => {
    const pod = pods.get(name)
    pod?.process.kill('SIGTERM')
    await pod?.process.result
    pods.delete(name)
  }
  const sync = async ({ metadata: { name, uid, deletionTimestamp }, spec }: PodObject): Promise<unknown> => {
    if (deletionTimestamp !== undefined) {
      await stop(name)
      return api.call('DELETE', `${PODS}/${name}?gracePeriodSeconds=0`, undefined)
    }
    if (spec.nodeName === undefined)
      return api.call('POST', `${PODS}/${name}/binding`, { metadata: { name }, target: { name: NODE } })
    const pod = pods.get(name) ?? (await start(name, spec))
    pods.set(name, pod)
    const probe = inContainer(spec.containers[0].readinessProbe.exec.command)
    const isReady = (await pod.host.run(probe, { env: pod.env })).exitCode === 0
    if (isReady === pod.isReady) return undefined
    pod.isReady = isReady
    const ready = { type: 'Ready', status: isReady ? 'True' : 'False', lastTransitionTime: new Date() }
    const patch = { metadata: { uid }, status: { phase: 'Running', conditions: [ready] } }
    return api.call('PATCH', `${PODS}/${name}/status`, patch)
  }
  let isRunning = true
  const loop = (async () => {
    for (; isRunning; await sleep(2000)) await Promise.all((await list<PodObject>(PODS)).map(sync))
  })()
  return {
    /** The number of commands that were started with kubectl exec and still run. */
    sessions: (): number => [...pods.values()].reduce((sum, { sessions }) => sum + sessions.size, 0),
    async [Symbol.asyncDispose](): Promise<void> {
      isRunning = false
      await loop
      server.close().closeAllConnections()
    },
  }
}

/** As in a container runtime, a client that disconnects closes the command's input but does not kill it. */
function exec(socket: WebSocket, { host, env, sessions }: RunningPod, query: URLSearchParams): void {
  const input = new PassThrough()
  const command = host.spawn(inContainer(query.getAll('command')), { env, input, binary: true })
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
