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

/** Extracts the pod name from a host such as `zk-0.zk-headless`. `zk-1`, `zk-2` and `zk-3` may be ordinary hosts. */
export function podOfHost(host: string, all: readonly PodFields[]): string | undefined {
  const inStatefulSet = /\.svc(\.|$)|headless/.test(host) || all.some((one) => /^[^.]+-0(\.|$)/.test(one.host))
  return inStatefulSet ? /^[^.]+-\d+(?=\.|$)/.exec(host)?.[0] : undefined
}

/** Uses explicit fields first, then the host name, then the naming convention of the generated manifests. */
export function podOf(own: PodFields, all: readonly PodFields[], ensemble: string | null): Pod {
  const fromHost = podOfHost(own.host, all)
  const given = own.pod?.replaceAll('{id}', String(own.id))
  const suffix = (/-(\d+)$/.exec(given ?? '') ?? /-(\d+)$/.exec(fromHost ?? ''))?.[1]
  const position = new Set(all.map(({ id }) => id).filter((id) => id < own.id)).size
  const ordinal = own.ordinal ?? (suffix === undefined ? position : Number(suffix))
  const generated = ensemble === null ? null : `${ensemble}-${ordinal}`
  return { ordinal, pod: given?.replaceAll('{ordinal}', String(ordinal)) ?? fromHost ?? generated }
}
