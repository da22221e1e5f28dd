/* Recognizes the name that a headless Service gives to a pod of a StatefulSet. Pure. */

/** Matches zk-0.any.prod.svc with any domain after it, and zk-0.zk-headless. */
const POD_HOST =
  /^(?<pod>(?<set>[a-z\d-]+)-\d+)\.(?:[a-z\d-]+\.(?<namespace>[a-z\d-]+)\.svc(?:\.|$)|\k<set>(?:-[a-z\d-]+)?$)/

/** The kubectl:// address of the pod with this host name. */
export function podAddressOf(host: string): string | undefined {
  const { pod, namespace } = POD_HOST.exec(host)?.groups ?? {}
  return pod && `kubectl://${namespace ? `${namespace}/` : ''}${pod}`
}
