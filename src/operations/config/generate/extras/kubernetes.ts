/*
 * Kubernetes: a StatefulSet with one pod per member, in order. The members are regenerated with the host names of the
 * pods, and keep their ports, roles and ids.
 */

import type { GeneratedValue } from '../../../../config/profiles/generated-value.ts'
import { memberLine, newMembers } from '../../../../config/profiles/members.ts'
import { volumesOf } from '../../../../config/profiles/space.ts'
import { valuesFor } from '../../../../config/profiles/values.ts'
import { isSecretSetting } from '../../../../config/secret-settings.ts'
import { sha256 } from '../../../../support/sha256.ts'
import { confFiles, type NewFile } from '../files.ts'
import { rendered } from '../templates.ts'
import { imageOf, memoryMib, probeScript, startScript, startSeconds, volumesIn } from './container.ts'
import {
  block,
  type ExtraInputs,
  file,
  type GeneratedMember,
  type MakeExtra,
  metricsPort,
  rejectExtra,
} from './extra.ts'
import { firstStartPath } from './first-start.ts'
import { withFilesInSecret } from './kubernetes-secret.ts'

/** The manifests that `kubectl apply` reads from the directory. */
export const MANIFESTS = ['configmap', 'services', 'disruption-budget', 'network-policy', 'statefulset'] as const
type Manifest = (typeof MANIFESTS)[number] | 'first-start'

const GIB = 2 ** 30
const CHECKSUM_DIGITS = 16
const PROBE_SECONDS = 10
const POD_SETTINGS = {
  quorumListenOnAllIPs: { value: 'true', why: "The pod's own DNS name may not resolve yet when the server starts." },
  electionPortBindRetry: { value: '0', why: 'The server keeps trying to bind the election port instead of exiting.' },
}
/** The configuration is stored on the data volume, so that a membership change outlives the pod. */
const CLAIM_BY_VOLUME: Readonly<Record<string, string>> = { conf: 'data', data: 'data', log: 'log' }

/** The name of a pod in the headless service. */
export function podHost(name: string, ordinal: number): string {
  return `${name}-${ordinal}.${name}-headless`
}

export const kubernetes: MakeExtra = (inputs) => {
  if (inputs.release.minor < 5) {
    rejectExtra(
      'kubernetes',
      '3.4 keeps the membership in zoo.cfg, which cannot be shared by all pods',
      'Use --zookeeper 3.5 or newer.',
    )
  }

  const layout = podLayoutOf(inputs)
  const manifests = Object.entries(manifestValues(layout, inputs)).map(([manifest, values]) => {
    const template = `kubernetes/${manifest}.yaml`
    const path = manifest === 'first-start' ? firstStartPath() : template
    return file(path, rendered(template, values))
  })
  return layout.pod.values.some(isSecretSetting) ? withFilesInSecret(manifests, inputs.name) : manifests
}

interface PodLayout {
  readonly ids: readonly string[]
  readonly ports: Readonly<Record<'client' | 'quorum' | 'election', number>>
  /** The first pod, whose settings all pods share. */
  readonly pod: GeneratedMember
}

/** Regenerates the members with the host names of the pods, and the ports of the first member. */
function podLayoutOf(inputs: ExtraInputs): PodLayout {
  const { name, members, paths, profile } = inputs
  const [address] = members[0]!.line.addresses
  const ports = { client: members[0]!.line.client!.port, quorum: address!.quorumPort, election: address!.electionPort! }
  const pods = newMembers(
    members.map(({ id, line: { role } }, i) =>
      memberLine(`${id}=${podHost(name, i)}:${ports.quorum}:${ports.election}:${role};${ports.client}`),
    ),
  )
  const podProfile = { ...profile, settings: { ...POD_SETTINGS, ...profile.settings } }
  const values = valuesFor(pods[0]!, paths, { ...inputs, profile: podProfile, members: pods }).map(forAnyPod)
  const pod = { member: pods[0]!, paths, values }

  return { ids: pods.map(({ id }) => String(id)), ports, pod }
}

function configMapEntries({ ids, pod }: PodLayout, inputs: ExtraInputs): string {
  const { release, profile } = inputs
  const { paths, values } = pod
  const configFiles = confFiles({ release, profile: profile.name, label: ids.join(', '), values })
  const scripts = [file('start.sh', startScript(paths, inputs)), file('probe.sh', probeScript(pod))]
  return block([...configFiles, ...scripts].map(configMapEntry))
}

/** The values for the template of each manifest. */
function manifestValues(
  layout: PodLayout,
  inputs: ExtraInputs,
): Record<Manifest, Readonly<Record<string, string | number>>> {
  const { name, paths, profile } = inputs
  const { ids, ports, pod } = layout
  const files = configMapEntries(layout, inputs)

  const peerPorts = { quorumPort: ports.quorum, electionPort: ports.election }
  const namedPorts = Object.entries(ports)
  const publicPorts = [ports.client]
  if (inputs.metrics) {
    namedPorts.push(['metrics', metricsPort(pod)])
    publicPorts.push(metricsPort(pod))
  }

  return {
    configmap: { name, files },
    'first-start': { name },
    services: { name, clientPort: ports.client, ...peerPorts },
    'disruption-budget': { name },
    'network-policy': {
      name,
      ...peerPorts,
      openPorts: block(publicPorts.map((port) => `        - port: ${port}`)),
    },
    statefulset: {
      name,
      image: imageOf(inputs),
      replicas: ids.length,
      ids: ids.join(' '),
      // No node could run a pod that requests more than its cores.
      cores: Math.min(profile.cores, inputs.facts.cores ?? profile.cores),
      confDir: paths.confDir,
      dataDir: paths.dataDir,
      logDir: paths.logDir ?? paths.dataDir,
      sum: sha256(files).slice(0, CHECKSUM_DIGITS),
      startChecks: Math.ceil(startSeconds(pod) / PROBE_SECONDS),
      memoryMib: memoryMib(pod, inputs),
      ports: block(
        namedPorts.map(([portName, port]) => `            - name: ${portName}\n              containerPort: ${port}`),
      ),
      mounts: renderMounts(inputs),
      claims: renderClaims(inputs),
    },
  }
}

/** All pods share the same files, so no setting may name a particular pod. */
function forAnyPod(value: GeneratedValue): GeneratedValue {
  if (value.key !== 'metricsProvider.httpHost') return value
  return { ...value, value: '0.0.0.0', why: 'All addresses of the pod; the network policy restricts access.' }
}

/** Formats a file as a ConfigMap entry with a literal block scalar. */
function configMapEntry({ name, text }: NewFile): string {
  return `  ${name}: |2\n${text.replace(/^(?=.)/gm, '    ')}`
}

function renderMounts({ paths }: ExtraInputs): string {
  return block(
    volumesIn(paths).map(
      ({ volume, path }) =>
        `            - name: ${CLAIM_BY_VOLUME[volume]}\n              mountPath: ${path}\n              subPath: ${volume}`,
    ),
  )
}

function renderClaims(inputs: ExtraInputs): string {
  const { dataBytes, logBytes } = volumesOf(inputs)
  const sizes = inputs.paths.logDir === null ? { data: dataBytes + logBytes } : { data: dataBytes, log: logBytes }
  return block(
    Object.entries(sizes).map(([volume, bytes]) =>
      rendered('kubernetes/claim.yaml', { volume, sizeGib: Math.ceil(bytes / GIB) }),
    ),
  )
}
