import { onMemberHost } from '../../support/advice.ts'
import type { Finding, FindingCatalogue, Severity } from '../../support/finding.ts'
import type { Unknown } from './fact.ts'

export const RESOLVER_FINDINGS = {
  'data.dir-unknown': {
    summary: "The server's dataDir could not be determined.",
    cause:
      'The path contains no ZooKeeper data, the data of several servers, or only transaction logs. A snapshot written into a separate dataLogDir prevents the server from starting.',
    evidence: 'File names in and around the path, and any configuration that names the path.',
    remedy:
      "Pass one server's dataDir as the argument and its dataLogDir with --log-dir, or its zoo.cfg with --config.",
    source: 'FileTxnSnapLog.checkLogDir',
  },
  'data.log-dir-unknown': {
    summary: "The server's dataLogDir could not be determined.",
    cause: 'The logs are on a volume that was not mounted or copied, or several directories could be the dataLogDir.',
    evidence: 'Neither a configuration nor a single matching directory identifies the transaction logs.',
    remedy: 'Pass the dataLogDir with --log-dir. If the server has no separate one, pass the dataDir with --log-dir.',
    source: "ZooKeeper Administrator's Guide, dataLogDir",
  },
  'data.logs-skipped': {
    summary: 'Some logs of the member were not read.',
    cause: 'The logs are outside the selected zxids or times, or were purged before their transfer.',
    evidence: 'The zxid and time of the first transaction in each log.',
    remedy: 'To check all logs for damage, run "zkops log verify" with the same --ensemble and --member.',
    source: 'FileTxnLog.getLogFiles',
  },
  'data.release-unknown': {
    summary: 'The result of the next start depends on the ZooKeeper release.',
    cause: 'Several releases write the same file formats but handle this directory differently.',
    evidence: 'A simulated start for each group of releases that could have written the files.',
    remedy: 'Pass the exact release with --zookeeper. The server logs it at startup as zookeeper.version.',
    source: 'FileTxnSnapLog.restore, FileTxnLog.FileTxnIterator',
  },
  'data.role-unknown': {
    summary: 'The result of the next start depends on whether the server is standalone or an ensemble member.',
    cause: 'The directory has no epoch files, and no configuration was found.',
    evidence: 'A simulated start in each role.',
    remedy: 'Pass --role standalone or --role quorum, or the zoo.cfg with --config.',
    source: 'ZooKeeperServer.loadData, QuorumPeer.loadDataBase',
  },
  'data.user-unknown': {
    summary: "The server's user is unknown, so its access to the files is not verified.",
    cause: 'A systemd unit may start the server as a user who does not own its data.',
    evidence: 'A ZooKeeper unit whose user or configuration cannot be determined, or two units that disagree.',
    remedy: `Run ${onMemberHost('zkops data doctor', 'the server')}, and pass the server's user with --user.`,
    source: 'FileTxnSnapLog constructor',
  },
  'data.read-only': {
    summary: 'The data is on a read-only mount.',
    cause: 'The volume was mounted read-only for inspection, or the kernel remounted it after disk errors.',
    evidence:
      'A write-access check fails with EROFS. The data is checked as if the mount were writable. "zkops data doctor" exempts the warning from its exit code if the mount appears to be only for inspection.',
    remedy:
      'If the server uses this mount, check dmesg and remount it read-write. If it is only for inspection, pass --assume-writable. Repairs need a writable mount.',
    source: 'FileTxnSnapLog constructor',
  },
  'data.owner-mismatch': {
    summary: "The server's user cannot use some of its files, or may not be able to.",
    cause: 'Files were restored or created by another user, usually root.',
    evidence: "Owners and modes, checked for the uid of the server's process, systemd unit or dataDir.",
    remedy: 'Make that user the owner of the files. If the server runs as another user, pass it with --user.',
    source: 'FileTxnSnapLog constructor',
  },
} satisfies FindingCatalogue

const CODES: Readonly<Record<Unknown['fact'], string>> = {
  dataDir: 'data.dir-unknown',
  dataLogDir: 'data.log-dir-unknown',
  release: 'data.release-unknown',
  role: 'data.role-unknown',
  user: 'data.user-unknown',
}

export function unknownFinding({ fact, why, flag, hint }: Unknown, severity: Severity = 'warning'): Finding {
  return { code: CODES[fact], severity, message: `the ${fact} is unknown: ${why}`, evidence: { flag }, remedy: hint }
}
