/* Whether a platform rewrites a member's zoo.cfg, and where its settings are changed instead. */
import { hostname } from 'node:os'
import { PROMETHEUS_PROVIDER } from '../config/prometheus.ts'
import { capitalized } from '../support/capitalized.ts'
import { quoted } from '../support/shell-words.ts'

/** Where the start script of each image takes its settings from. */
const SETTING_SOURCES: Readonly<Record<string, string>> = {
  bitnami:
    "the container's ZOO_* or ZOO_CFG_* environment variables, which the chart sets from its values and extraEnvVars",
  confluent: "the container's ZOOKEEPER_* environment variables",
  official: "the container's ZOO_* environment variables, or ZOO_CFG_EXTRA for any other key",
  pravega: 'spec.config of the ZookeeperCluster resource',
  pulsar: "zookeeper.configData in the chart's values, or the container's PULSAR_PREFIX_* environment variables",
  strimzi: 'spec.zookeeper.config of the Kafka resource',
}

/** Where each image takes its JVM flags from. */
const FLAG_SOURCES: Readonly<Record<string, string>> = {
  bitnami: "the container's ZOO_HEAP_SIZE and JVMFLAGS, which the chart sets from heapSize and jvmFlags",
  confluent: "the container's KAFKA_HEAP_OPTS and KAFKA_OPTS",
  official: "the container's JVMFLAGS",
  pravega: 'SERVER_JVMFLAGS in spec.pod.env of the ZookeeperCluster resource',
  pulsar: "PULSAR_MEM and PULSAR_EXTRA_OPTS, in the container or in the chart's zookeeper.configData",
  strimzi: 'spec.zookeeper.jvmOptions of the Kafka resource',
}

/**
 * Prints one `name=value` line per fact. A `source` is a second zoo.cfg from which a start script builds the one in use,
 * even on a persistent volume: the one in a mounted ConfigMap or Secret, or in /conf, where operators put it. The start
 * script of generated containers names its source in `.zkops-source`. The other facts are:
 *
 *   file       the real path of the zoo.cfg
 *   host       the name of the host or container
 *   image      the container image, recognised by its paths; a key of SETTING_SOURCES
 *   mount      "POINT OPTIONS ROOT", once for each mount that contains the file
 */
export const factsScript = (file: string): string => `file=$(readlink -f -- ${quoted(file)}); dir=$(dirname -- "$file")
echo "file=$file"; echo "host=$(uname -n)"
template() { [ -f "$1" ] && [ "$(readlink -f -- "$1")" != "$file" ] && echo "source=$1"; }
[ -f /conf/env.sh ] && template /conf/zoo.cfg
case $file in
  /opt/bitnami/*) echo image=bitnami ;;
  /pulsar/conf/*) echo image=pulsar ;;
  /conf/*) [ -f /docker-entrypoint.sh ] && echo image=official ;;
  /data/conf/*) { [ -f /conf/env.sh ] || [ -f /usr/local/bin/zookeeperStart.sh ]; } && echo image=pravega ;;
  /tmp/*) { [ -n "$ZOOKEEPER_CONFIGURATION" ] || [ -f /opt/kafka/zookeeper_run.sh ]; } && echo image=strimzi ;;
  /etc/kafka/*) [ -d /etc/confluent/docker ] && echo image=confluent ;;
esac
[ -r /proc/self/mountinfo ] && while read -r _ _ _ root point options _; do
  case $file/ in "\${point%/}"/*) echo "mount=$point $options $root" ;; esac
  case $root in *kubernetes.io~configmap*|*kubernetes.io~secret*|*kubernetes.io~projected*)
    case $point in */zoo.cfg) template "$point" ;; *) template "$point/zoo.cfg" ;; esac ;;
  esac
done < /proc/self/mountinfo
[ -n "$POD_IDS$MEMBER_ID" ] && template "\${FILES:-/zkops}/zoo.cfg"
[ -f "$dir/.zkops-source" ] && echo "source=$(head -n 1 "$dir/.zkops-source")"`

const factsOf = (facts: string, name: string): string[] =>
  facts.split('\n').flatMap((line) => (line.startsWith(`${name}=`) ? [line.slice(name.length + 1)] : []))

export const factOf = (facts: string, name: string): string | undefined => factsOf(facts, name).at(-1)

/** Where the JVM flags of a container are set. */
export function flagSourceOf(facts: string): string {
  const generic = "the java.env of its ConfigMap or mounted directory, or else in the container's SERVER_JVMFLAGS"
  return FLAG_SOURCES[factOf(facts, 'image') ?? ''] ?? generic
}

/** What enables the Prometheus endpoint of a container, as the object of "Set". */
export function metricsSwitchOf(facts: string): string {
  const image = factOf(facts, 'image') ?? ''
  if (image === 'bitnami') return "the chart's value metrics.enabled=true, or else ZOO_ENABLE_PROMETHEUS_METRICS=yes"
  const place = SETTING_SOURCES[image] ?? 'the ConfigMap, Helm values or mounted file that zoo.cfg comes from'
  return `metricsProvider.className=${PROMETHEUS_PROVIDER} through ${place}`
}

/** Whether the image builds zoo.cfg from the container's environment at every start. */
export const followsEnvironment = (facts: string): boolean => factOf(facts, 'image') === 'confluent'

const MANAGED_HEADER =
  /^\s*#.*?\b(?:(ansible|puppet|chef|salt)[ -]managed|(?:managed|generated|maintained) (?:by|with|via) (ansible|puppet|chef|salt(?:stack)?|cfengine))\b/im

/** The tool, such as Ansible, that a comment in the file names as its manager. zkops does not edit such a file. */
export function managerOf(text: string = ''): string | undefined {
  const [, before, name = before] = MANAGED_HEADER.exec(text) ?? []
  return name && capitalized(name)
}

/** Continues a sentence whose subject is the file. Undefined unless it has a manager. */
export function whyManaged(text: string): string | undefined {
  const tool = managerOf(text)
  if (tool === undefined) return undefined
  return `is managed by ${tool}, according to a comment in it, so the next run of ${tool} would revert the change. Make the change there`
}

interface Regeneration {
  /** Continues a sentence whose subject is the file. */
  readonly reason: string
  readonly remedy: string
}

/** The reason and the remedy of `regenerationOf` as one text. */
export function regeneratedFrom(facts: string, recreated: boolean): string | undefined {
  const regeneration = regenerationOf(facts, recreated)
  return regeneration === undefined ? undefined : `${regeneration.reason}. ${regeneration.remedy}`
}

/** Explains why an edit would be lost and where to make it instead. `recreated`: a restart creates a new container. */
export function regenerationOf(facts: string, recreated: boolean): Regeneration | undefined {
  const source = factOf(facts, 'source')
  const image = factOf(facts, 'image')
  const place = SETTING_SOURCES[image ?? '']
  const alwaysRegenerates = image === 'pravega' || image === 'strimzi' || image === 'confluent'
  if (alwaysRegenerates) {
    return { reason: 'is regenerated at every start', remedy: `Edit ${place}` }
  }
  if (source !== undefined) {
    return {
      reason: `is regenerated from ${source} at every start`,
      remedy: 'Edit the ConfigMap or the host file that is mounted there',
    }
  }

  const mount = innermostMount(facts)
  const mounted = mountedFileRegeneration(factOf(facts, 'file') ?? '', mount)
  if (mounted !== undefined) return mounted

  const isEphemeral = mount.point === '/' || EPHEMERAL_VOLUME.test(mount.root)
  const hasNoConfigVolume = image === 'bitnami' || image === 'pulsar'
  // If the script reports this machine's host name, it did not run in a separate container, and its files persist.
  const isLost = hasNoConfigVolume || (isEphemeral && factOf(facts, 'host') !== hostname())
  if (!recreated || !isLost) return undefined
  return {
    reason: 'is not on a persistent volume and is regenerated with the container',
    remedy: `Edit ${place ?? 'the ConfigMap, Helm values or environment variables of the container'}`,
  }
}

/** An emptyDir of Kubernetes, or an anonymous volume of Docker. */
const EPHEMERAL_VOLUME = /kubernetes\.io~empty-dir|\/volumes\/[0-9a-f]{64}(\/|$)/

const CONFIG_VOLUME = /kubernetes\.io~(configmap|secret|projected)/

/** The kubelet keeps the files of such a volume in a directory like ..2024_01_31_12_00_00.123. */
const KUBELET_REVISION_DIRECTORY = /\/\.\.\d{4}_[\d_.]+\//

interface Mount {
  readonly point: string | undefined
  readonly options: string
  readonly root: string
}

function innermostMount(facts: string): Mount {
  const mounts = factsOf(facts, 'mount').map((line) => line.split(' '))
  const [point, options = '', root = ''] = mounts.sort(([a], [b]) => a!.length - b!.length).at(-1) ?? []
  return { point, options, root }
}

function mountedFileRegeneration(file: string, { point, options, root }: Mount): Regeneration | undefined {
  if (CONFIG_VOLUME.test(root) || KUBELET_REVISION_DIRECTORY.test(file)) {
    return {
      reason: 'is mounted from a ConfigMap or Secret',
      remedy: 'Edit that object, or the Helm values that create it',
    }
  }
  // A read-only root, such as that of a temporary container, is not mounted from anywhere that could be edited.
  const isReadOnlyMount = point !== '/' && options.split(',').includes('ro')
  if (point === file || isReadOnlyMount) {
    return {
      reason: `is ${point === file ? 'a bind mount' : 'on a read-only mount'}`,
      remedy: 'Edit the file where it is mounted from',
    }
  }
  return undefined
}
