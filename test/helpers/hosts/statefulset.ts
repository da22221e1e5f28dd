/*
 * A STAND-IN for kubectl, the StatefulSet controller and the kubelet. It reads the generated manifests, and runs their pods
 * and readiness probes with pods.ts. Unlike a cluster, it does not restart a container that exits, ignores minReadySeconds,
 * and updates pods only during `rollout status`.
 */
import { readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { parseAllDocuments } from 'yaml'
import type { Host, Running } from './host.ts'
import type { Network } from './network.ts'
import { bootPodHost, inContainer, NAME, type PodSpec, startContainer } from './pods.ts'
import { modeOf } from './server.ts'
import { until } from './until.ts'

interface Template {
  readonly spec: PodSpec
}

interface Pod {
  readonly template: Template
  readonly process: Running
  exited: boolean
}

export class StatefulSetStandIn {
  readonly #network: Network
  readonly #release: string
  readonly #hosts: Host[] = []
  readonly #pods = new Map<number, Pod>()
  readonly #configMaps = new Map<string, Readonly<Record<string, string>>>()
  #template: Template | undefined
  /** Additional variables of new pods, as from `kubectl set env`. */
  env: Readonly<Record<string, string>> = {}

  constructor(network: Network, release = '3.9') {
    this.#network = network
    this.#release = release
  }

  /** Throws for an unknown command, and for a rollout that cannot complete. */
  async kubectl(...words: readonly string[]): Promise<void> {
    const line = words.join(' ')
    const match = (pattern: string): string | undefined => new RegExp(`^${pattern}$`).exec(line)?.[1]
    const replicas = match(`scale statefulset ${NAME} --replicas=(\\d+)`)
    const ordinal = match(`delete pod ${NAME}-(\\d+)`)
    const files = words.filter((_, i) => words[i - 1] === '-f')
    if (line === `rollout status statefulset ${NAME}`) await this.#rollOut()
    else if (replicas !== undefined) await this.#scale(Number(replicas))
    else if (ordinal !== undefined) await this.#recreate(Number(ordinal))
    else if (line.startsWith('apply -f ')) await this.#apply(files)
    else if (line.startsWith('delete -f '))
      for (const one of objectsIn(files)) this.#configMaps.delete(one.metadata.name)
    else throw new Error(`the stand-in cannot run: kubectl ${line}`)
  }

  /** The container's output, without the lines that polling causes. */
  log(ordinal: number): string {
    return this.#pods
      .get(ordinal)!
      .process.output()
      .replace(/^.*Processing srvr.*\n/gm, '')
  }

  /** The voters that a pod's server counts. Without reconfig, /zookeeper/config can show an older list. */
  async voters(ordinal: number): Promise<number[]> {
    const conf = await this.#hosts[ordinal]!.must("bash -c 'exec 3<>/dev/tcp/127.0.0.1/2181; printf conf >&3; cat <&3'")
    return [...conf.matchAll(/^server\.(\d+)=.*:participant/gm)].map(([, id]) => Number(id)).sort((a, b) => a - b)
  }

  /** The ordinals of the pods that report being the leader. */
  async leaders(): Promise<number[]> {
    const modes = await Promise.all(this.#hosts.map(modeOf))
    return modes.flatMap((mode, ordinal) => (mode === 'leader' ? [ordinal] : []))
  }

  /** Waits until a pod is ready, and returns null. Returns the reason if it has exited, or serves but stays unready. */
  async settled(ordinal: number): Promise<string | null> {
    const [pod, host] = [this.#pods.get(ordinal)!, this.#hosts[ordinal]!]
    const probe = inContainer(pod.template.spec.containers[0].readinessProbe!.exec.command)
    return until(
      async () => `pod ${ordinal} is ready:\n${this.log(ordinal).slice(-3000)}`,
      async () => {
        if (pod.exited) return `exited: ${this.log(ordinal).slice(-3000)}`
        if ((await modeOf(host)) === undefined) return false
        const { exitCode, stdout } = await host.run(probe)
        return exitCode === 0 ? null : stdout !== '' && `not ready: ${stdout}`
      },
    )
  }

  async #apply(files: readonly string[]): Promise<void> {
    for (const { kind, metadata, data, stringData, spec } of objectsIn(files)) {
      if (kind === 'ConfigMap') this.#configMaps.set(metadata.name, data)
      if (kind === 'Secret') this.#configMaps.set(metadata.name, stringData)
      if (kind !== 'StatefulSet') continue
      this.#template = spec.template
      await this.#scale(spec.replicas)
    }
  }

  async #scale(replicas: number): Promise<void> {
    for (const ordinal of this.#pods.keys()) if (ordinal >= replicas) await this.#delete(ordinal)
    for (let ordinal = this.#pods.size; ordinal < replicas; ordinal++) await this.#create(ordinal)
  }

  /** Replaces outdated pods from the highest ordinal down, each when those above it are ready. */
  async #rollOut(): Promise<void> {
    for (let ordinal = this.#pods.size - 1; ordinal >= 0; ordinal--) {
      const isOutdated = JSON.stringify(this.#pods.get(ordinal)!.template) !== JSON.stringify(this.#template)
      if (isOutdated) await this.#recreate(ordinal)
      const problem = await this.settled(ordinal)
      if (problem !== null) throw new Error(`the rollout stops at pod ${ordinal}: ${problem}`)
    }
  }

  async #recreate(ordinal: number): Promise<void> {
    await this.#delete(ordinal)
    await this.#create(ordinal)
  }

  async #delete(ordinal: number): Promise<void> {
    const { process } = this.#pods.get(ordinal)!
    process.kill('SIGTERM')
    await process.result
    this.#pods.delete(ordinal)
  }

  async #create(ordinal: number): Promise<void> {
    const template = this.#template!
    const [container] = template.spec.containers
    const host = (this.#hosts[ordinal] ??= await bootPodHost(this.#network, ordinal, container, this.#release))
    const { process } = await startContainer(host, ordinal, template.spec, this.#configMaps, this.env)
    const pod = { template, process, exited: false }
    void pod.process.result.then(() => (pod.exited = true))
    this.#pods.set(ordinal, pod)
  }
}

/** Like kubectl, it reads the manifests in a directory, but not those in its subdirectories. */
function objectsIn(paths: readonly string[]) {
  return paths
    .flatMap((path) =>
      statSync(path).isDirectory()
        ? readdirSync(path)
            .sort()
            .map((name) => join(path, name))
        : path,
    )
    .filter((file) => file.endsWith('.yaml'))
    .flatMap((file) => parseAllDocuments(readFileSync(file, 'utf8')).map((document) => document.toJS()))
}
