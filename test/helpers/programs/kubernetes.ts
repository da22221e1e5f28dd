/* The programs of a Kubernetes cluster, from conda-forge. */
import { installProgram } from './conda.ts'

const RELEASE = '1.34.3'
const PACKAGES = {
  etcd: 'etcd=3.4.16',
  coredns: 'coredns=1.8.4',
  kubectl: `kubernetes-client=${RELEASE}`,
  kubelet: `kubernetes-node=${RELEASE}`,
  'kube-apiserver': `kubernetes-server=${RELEASE}`,
  'kube-controller-manager': `kubernetes-server=${RELEASE}`,
  'kube-scheduler': `kubernetes-server=${RELEASE}`,
}

type Name = keyof typeof PACKAGES

export const kubernetesProgram = (name: Name): Promise<string> => installProgram(name, PACKAGES[name])

/** The path of each program by its name. */
export async function kubernetesPrograms(): Promise<Record<Name, string>> {
  const names = Object.keys(PACKAGES) as Name[]
  return Object.fromEntries(await Promise.all(names.map(async (name) => [name, await kubernetesProgram(name)])))
}
