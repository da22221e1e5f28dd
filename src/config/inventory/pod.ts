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

const SERVICE_DOMAIN = /\.svc(\.|$)|headless/
const FIRST_POD = /^[^.]+-0(\.|$)/
const POD_NAME = /^[^.]+-\d+(?=\.|$)/

/** Extracts the pod name from a host such as `zk-0.zk-headless`. `zk-1`, `zk-2` and `zk-3` may be ordinary hosts. */
export function podOfHost(host: string, servers: readonly PodFields[]): string | undefined {
  const inStatefulSet = SERVICE_DOMAIN.test(host) || servers.some((server) => FIRST_POD.test(server.host))
  return inStatefulSet ? POD_NAME.exec(host)?.[0] : undefined
}

/** Uses explicit fields first, then the host name, then the naming convention of the generated manifests. */
export function podOf(server: PodFields, servers: readonly PodFields[], ensemble: string | null): Pod {
  const fromHost = podOfHost(server.host, servers)
  const configuredPod = server.pod?.replaceAll('{id}', String(server.id))
  const ordinalInName = trailingNumber(configuredPod) ?? trailingNumber(fromHost)
  const lowerIds = new Set(servers.map(({ id }) => id).filter((id) => id < server.id))
  const ordinal = server.ordinal ?? ordinalInName ?? lowerIds.size

  if (configuredPod !== undefined) return { ordinal, pod: configuredPod.replaceAll('{ordinal}', String(ordinal)) }
  if (fromHost !== undefined) return { ordinal, pod: fromHost }
  if (ensemble !== null) return { ordinal, pod: `${ensemble}-${ordinal}` }
  return { ordinal, pod: POD_NAME.exec(server.host)?.[0] ?? null }
}

function trailingNumber(podName = ''): number | undefined {
  const match = /-(\d+)$/.exec(podName)
  return match === null ? undefined : Number(match[1])
}
