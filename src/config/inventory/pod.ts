/* The values of {pod} and {ordinal}. StatefulSet ordinals start at 0, whereas server ids usually start at 1. */

export interface PodFields {
  readonly id: number
  readonly host: string
  /** May contain {ordinal} and {id}. */
  readonly pod?: string | null | undefined
  readonly ordinal?: number | null | undefined
}

export interface Pod {
  readonly pod: string | null
  readonly ordinal: number
}

const POD_NAME = /^[^.]+-\d+(?=\.|$)/

/** Extracts the pod name from a host such as `zk-0.zk-headless`. `zk-1`, `zk-2` and `zk-3` may be ordinary hosts. */
export function podOfHost(host: string, servers: readonly PodFields[]): string | undefined {
  const inStatefulSet =
    /\.svc(\.|$)|headless/.test(host) || servers.some((server) => /^[^.]+-0(\.|$)/.test(server.host))
  return inStatefulSet ? POD_NAME.exec(host)?.[0] : undefined
}

/** Uses explicit fields first, then the host name, then the naming convention of the generated manifests. */
export function podOf(server: PodFields, servers: readonly PodFields[], ensemble: string | null): Pod {
  const fromHost = podOfHost(server.host, servers)
  const configuredPod = server.pod?.replaceAll('{id}', String(server.id))
  const suffix = (/-(\d+)$/.exec(configuredPod ?? '') ?? /-(\d+)$/.exec(fromHost ?? ''))?.[1]
  const position = new Set(servers.map(({ id }) => id).filter((id) => id < server.id)).size
  const ordinal = server.ordinal ?? (suffix === undefined ? position : Number(suffix))
  const generated = ensemble === null ? (POD_NAME.exec(server.host)?.[0] ?? null) : `${ensemble}-${ordinal}`
  return { ordinal, pod: configuredPod?.replaceAll('{ordinal}', String(ordinal)) ?? fromHost ?? generated }
}
