/* A pod as root on its node sees it, for injecting faults and for observing without zkops. */
import { join } from 'node:path'
import { quoted } from '../../../../src/support/shell-words.ts'
import { Host, type Running, type RunOptions } from '../host.ts'

/** The server's container in both layouts. */
const CONTAINER = 'zookeeper'

/**
 * Its commands run with the node's tools, in the pod's network if it has one, and with its claims at the container's paths.
 * So they also work while the container does not run.
 */
export class Pod extends Host {
  readonly #nodes: Host
  readonly #pidCommand: string
  /** The directory on the node for each path in the container. */
  readonly #volumes: ReadonlyMap<string, string>

  constructor(nodes: Host, namespace: string, name: string, volumes: ReadonlyMap<string, string> = new Map()) {
    super(name, '127.0.0.1', () => 0, false)
    this.#nodes = nodes
    this.#pidCommand = `pod-pid ${namespace} ${name}`
    this.#volumes = volumes
  }

  override spawn(line: string, options?: RunOptions): Running {
    const mounts = [...this.#volumes].map(([path, source]) => `mount --mkdir --bind ${source} ${path} && `).join('')
    const script = `${mounts}if pid=$(${this.#pidCommand}); then set -- nsenter -t $pid -n; else set -- unshare -n; fi
      exec "$@" sh -c ${quoted(`nft -f /etc/faults.nft; ${line}`)}`
    return this.#nodes.spawn(`exec unshare --mount sh -c ${quoted(script)}`, options)
  }

  override pathOf(file: string): string {
    const [path, source] = [...this.#volumes].find(([one]) => `${file}/`.startsWith(`${one}/`))!
    return this.#nodes.pathOf(source + file.slice(path.length))
  }

  /** Kills the server's container, if it runs. The kubelet then restarts it. */
  async kill(): Promise<void> {
    await this.#nodes.must(`! pid=$(${this.#pidCommand} ${CONTAINER}) || kill -9 "$pid"`)
  }

  async isRunning(): Promise<boolean> {
    return (await this.#nodes.run(`${this.#pidCommand} ${CONTAINER}`)).exitCode === 0
  }

  /** The server's response to a four-letter command, or nothing if it does not respond. */
  async ask(word: string): Promise<string> {
    return (await this.run(`timeout 20 bash -c 'exec 3<>/dev/tcp/127.0.0.1/2181 && printf ${word} >&3 && cat <&3'`))
      .stdout
  }

  /** The mode that `srvr` reports, or undefined if the server does not serve. */
  async mode(): Promise<string | undefined> {
    return /^Mode: (\w+)/m.exec(await this.ask('srvr'))?.[1]
  }
}

/** The fields of a pod and of a claim that lead from a path to its volume. */
interface Specification {
  readonly volumeName: string
  readonly containers: readonly {
    readonly name: string
    readonly volumeMounts: readonly { readonly name: string; readonly mountPath: string; readonly subPath?: string }[]
  }[]
  readonly volumes: readonly {
    readonly name: string
    readonly persistentVolumeClaim?: { readonly claimName: string }
  }[]
}

export async function podOf(nodes: Host, namespace: string, name: string): Promise<Pod> {
  const items: { metadata: { name: string }; spec: Specification }[] = JSON.parse(
    await nodes.must(`kubectl -n ${namespace} get pods,pvc -o json`),
  ).items
  const specOf = (wanted: string) => items.find(({ metadata }) => metadata.name === wanted)!.spec
  const { containers, volumes } = specOf(name)
  const directories = new Map<string, string>()
  for (const mount of containers.find((one) => one.name === CONTAINER)!.volumeMounts) {
    const claim = volumes.find((one) => one.name === mount.name)!.persistentVolumeClaim?.claimName
    if (claim !== undefined)
      directories.set(mount.mountPath, join('/volumes', specOf(claim).volumeName, mount.subPath ?? ''))
  }
  return new Pod(nodes, namespace, name, directories)
}
