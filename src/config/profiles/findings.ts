import { type FindingCatalogue, findingFactory } from '../../support/finding.ts'

export const DETECT_FINDINGS = {
  'detect.swap': {
    summary: 'The server may be swapped out.',
    cause:
      'Swap is enabled, and vm.swappiness is above 1. A garbage collection that touches swapped pages takes seconds.',
    evidence: 'Size of the swap and swappiness.',
    remedy: 'Turn swap off, or set vm.swappiness=1.',
    source: "Administrator's Guide: do not swap",
  },
  'detect.huge-pages': {
    summary: 'Transparent huge pages are always on.',
    cause: 'The server stalls while the kernel merges pages.',
    evidence: '/sys/kernel/mm/transparent_hugepage/enabled.',
    remedy: 'Set transparent huge pages to madvise or never.',
    source: 'zkops config detect',
  },
  'detect.open-files': {
    summary: 'The open file limit is low.',
    cause: 'The limit is below 8192, and each connection uses a file descriptor.',
    evidence: 'The hard limit of this process.',
    remedy: 'Raise the limit, as the generated systemd unit does.',
    source: 'zkops config profiles',
  },
  'detect.fsync-slow': {
    summary: 'The fsync latency of the device is high.',
    cause:
      'The 99th percentile of appends with fdatasync exceeds 20 ms (an error above 100 ms). Every write waits for an fsync.',
    evidence: 'Percentiles.',
    remedy: 'Use a dedicated SSD with power-loss protection.',
    source: 'FileTxnLog, "fsync-ing the write ahead log"',
  },
} satisfies FindingCatalogue

export const GENERATE_FINDINGS = {
  'generate.log-device-unknown': {
    summary: 'The device type of dataLogDir is unknown.',
    cause: 'The profile requires a dedicated device, and neither --log-device nor --detect identified it.',
    evidence: 'The directory, and the device type that the profile requires.',
    remedy: 'Pass --log-device, or --detect with the address of a member.',
    source: 'deployment guide: a dedicated transaction log device',
  },
  'generate.log-device-shared': {
    summary: 'Transaction logs would share a device.',
    cause: 'dataLogDir is inside dataDir or on the same device, or --log-device is shared.',
    evidence: 'The directories.',
    remedy: 'Put dataLogDir on a dedicated device; a partition of a shared device is not enough.',
    source: 'deployment guide: a dedicated transaction log device',
  },
  'generate.log-device-slow': {
    summary: 'Transaction logs would be on a slow device.',
    cause: 'The device is a spinning disk or network disk, and every write waits for an fsync on it.',
    evidence: 'The directory and the device type.',
    remedy: 'Use a local SSD with power-loss protection.',
    source: 'deployment guide; configuration parameters, dataLogDir',
  },
  'generate.log-device-small': {
    summary: 'The transaction log device is too small.',
    cause:
      'The capacity is less than twice the log volume between purges, which depends on the write rate, preAllocSize, snapCount and the number of retained snapshots. A server that cannot write its log exits.',
    evidence: 'The capacity of the device and the required space.',
    remedy: 'Use a larger device, purge more often, or reduce the log size with --set snapCount=… or preAllocSize=….',
    source: 'PurgeTxnLog and FilePadding: retention and log growth',
  },
  'generate.far-apart': {
    summary: 'The network latency between voters is high.',
    cause: 'Every write waits for one round trip to the nearest majority, and a new leader for several.',
    evidence: 'The value of --round-trip; up to 10 ms is negligible.',
    remedy: 'Keep voters close together, and put observers near the clients. See the cross-dc profile.',
    source: 'Leader.propose: a majority acknowledges before a write is committed',
  },
  'generate.heap-short': {
    summary: 'The data does not fit in memory.',
    cause: 'The heap should be twice the in-memory size of the data, which is more than the machine can provide.',
    evidence: 'Both sizes.',
    remedy: 'Add memory (--ram), or store less data.',
    source: 'zkops config generate',
  },
  'generate.first-start': {
    summary: 'Allow members without data to vote at the first start only.',
    cause:
      'first-start.yaml and INITIALIZE let members without data vote. Later, a member that lost its volume could roll back writes.',
    evidence: 'The path of the manifest or template.',
    remedy: 'Apply first-start.yaml before the first start, and delete its ConfigMap when all pods are ready.',
    source: 'FileTxnSnapLog.restore',
  },
  'generate.immutable-fields': {
    summary: 'The StatefulSet keeps fields of the manifest that it replaces.',
    cause:
      'Kubernetes rejects an update of volumeClaimTemplates, selector, serviceName or podManagementPolicy, so new claim sizes do not apply.',
    evidence: 'The fields, and the kept and the computed size of each claim.',
    remedy: 'Expand the claims themselves. For a new StatefulSet, generate into an empty directory.',
    source: 'zkops help templates',
  },
  'generate.inventory-kept': {
    summary: 'The zkops.yaml in the output directory is not updated.',
    cause: 'The file is invalid, or the entry of the ensemble is a YAML alias.',
    evidence: 'The path of the file.',
    remedy: 'Correct or move the file, and generate again.',
    source: 'zkops help inventory',
  },
  'generate.membership': {
    summary: 'The generated files change the membership.',
    cause:
      'The files that they replace list other members. Without reconfig, each server counts votes by its own list until it restarts.',
    evidence: 'The old and the new list.',
    remedy:
      'Follow the printed steps, and complete them before you change the members again. If the old files were never deployed, generate into an empty directory instead.',
    source: 'zkops quorum simulate',
  },
  'generate.secret-in-configmap': {
    summary: 'The Kubernetes ConfigMap would contain a password or the superuser digest.',
    cause:
      'Your templates have a form in which zkops cannot turn the ConfigMap into a Secret. Every role that may view the namespace can read a ConfigMap.',
    evidence: 'The manifest; never the secret.',
    remedy: 'Make kubernetes/configmap.yaml a Secret with stringData, and mount it in statefulset.yaml.',
    source: 'DigestAuthenticationProvider',
  },
  'generate.default-name': {
    summary: 'The jobs of several ensembles would have the same name.',
    cause: 'A host can have only one job of each name.',
    evidence: 'The inventory.',
    remedy: 'Pass --name, unless a StatefulSet or Compose project already has the default name.',
    source: 'zkops help monitoring',
  },
  'generate.temporary-repository': {
    summary: 'The backup jobs would write to a temporary directory.',
    cause: 'The repository is below /tmp, /var/tmp, /run or /dev/shm.',
    evidence: 'The repository.',
    remedy: 'Pass --repo with a directory on permanent storage, or a bucket.',
    source: 'tmpfiles.d(5)',
  },
  'generate.moved-data': {
    summary: 'The new files name other data directories than those that they replace.',
    cause: 'A flag or the inventory names other directories. A server does not move its data.',
    evidence: 'The replaced zoo.cfg.',
    remedy: 'If the members have data, stop each one and move its files, or name the earlier directories.',
    source: 'zkops help configurations',
  },
  'generate.stale-files': {
    summary: 'The output directory has files that this run does not generate.',
    cause: 'A member, a job or a value of --with was dropped, or the release needs other files.',
    evidence: 'The paths.',
    remedy: 'Remove the files from the hosts first, and then from the directory.',
    source: 'zkops help configurations',
  },
  'generate.old-copies': {
    summary: 'A Git repository has the copies of replaced files.',
    cause: 'zkops keeps each file that it replaces as NAME.before-HASH, so that the change can be undone.',
    evidence: 'The number of copies.',
    remedy: 'Delete the copies once Git has the old versions.',
    source: 'zkops help configurations',
  },
  'generate.heap-large': {
    summary: 'The heap takes most of the memory of a new host.',
    cause: 'It exceeds three quarters of the memory, or the JVM would need more than all of it.',
    evidence: 'The heap and the memory.',
    remedy: 'Lower the heap, or give the host more memory.',
    source: "Administrator's Guide: do not swap",
  },
  'generate.small-machine': {
    summary: 'The machine is smaller than the profile requires.',
    cause: 'The machine has less memory or fewer cores than the profile is designed for.',
    evidence: 'The available and the required resources.',
    remedy: 'Use a larger machine, or a profile that fits it: zkops config profiles.',
    source: 'zkops config profiles',
  },
} satisfies FindingCatalogue

export const finding = findingFactory({ ...GENERATE_FINDINGS, ...DETECT_FINDINGS })
