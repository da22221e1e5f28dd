import { type FindingCatalogue, findingFactory } from '../../support/finding.ts'

export const ROLL_FINDINGS = {
  'roll.unfinished': {
    summary: 'A roll of this ensemble was started on this host and is unfinished.',
    cause: 'The roll was interrupted or killed, or a step failed.',
    evidence: 'The journal of the roll.',
    remedy:
      'Check the progress with "zkops roll status", then run "zkops roll resume" or "zkops roll abort". A new roll replaces the unfinished one.',
    source: 'zkops help roll',
  },
  'roll.data-not-checked': {
    summary: 'The data directory of a voter could not be checked.',
    cause:
      'The data directory is unknown or unreadable. A voter that restarts without data can cause the loss of committed writes.',
    evidence: 'The members.',
    remedy: 'Make sure that the exec of the member works, and can read the dataDir that zkops.yaml or zoo.cfg names.',
    source: 'zkops help replace-a-dead-disk',
  },
  'roll.preflight': {
    summary: 'A member may not start, rejoin or serve after its restart.',
    cause: 'The preflight found a risk, or a fault that was accepted with --accept.',
    evidence: 'The member, and the file, directory or certificate.',
    remedy: 'Correct it before the roll if possible.',
    source: 'zkops help preflight',
  },
  'roll.pending-settings': {
    summary: 'The restart brings deployed settings into effect.',
    cause: 'The zoo.cfg on disk differs from the settings that the server runs with.',
    evidence: 'The members, and the running and the deployed value of each setting that the servers report.',
    remedy: 'Check that the change is intended. Servers do not report every setting, so others may change as well.',
    source: 'zkops help roll',
  },
  'roll.blocked-path': {
    summary: 'Members are restarted although a network path between them is blocked.',
    cause:
      '--accept blocked-path was passed, and a member cannot reach a quorum or election port, or would bind the wrong address.',
    evidence: 'The members, the ports and the result of each probe.',
    remedy: 'Repair the path if possible. Otherwise a restarted member may not rejoin, and an election may not finish.',
    source: 'zkops help roll',
  },
  'roll.unknown-release': {
    summary: 'A ZooKeeper release is unknown to zkops.',
    cause: 'The release is newer than those that zkops knows, or the member does not report it.',
    evidence: 'The release, and what was assumed instead.',
    remedy: 'Check the release notes for incompatible changes.',
    source: 'zkops help roll',
  },
  'roll.config-rewritten': {
    summary: 'The servers will rewrite zoo.cfg.',
    cause: 'With reconfigEnabled=true, a server keeps the membership in a dynamic file and refers to it from zoo.cfg.',
    evidence: 'The new file enables reconfig and has no dynamicConfigFile.',
    remedy: 'Make sure that configuration management does not restore the old file.',
    source: 'QuorumPeerConfig.editStaticConfig',
  },
  'roll.config-generated': {
    summary: 'The platform regenerates zoo.cfg, so zkops can preview the change but not apply it.',
    cause: 'A start script builds the file from environment variables or a resource, or the file is mounted read-only.',
    evidence: 'The file, and where its settings come from.',
    remedy: 'If the detection is wrong, pass --accept regenerated.',
    source: 'zkops help roll',
  },
  'roll.config-not-persistent': {
    summary: 'The new zoo.cfg lasts only as long as the container.',
    cause: "The file is in the container's own layer or in an anonymous volume, which a restart keeps.",
    evidence: 'The members.',
    remedy: 'Make the same change in the environment variables or the image of the container, or mount the directory.',
    source: 'zkops help roll',
  },
  'roll.upgrade-path': {
    summary: 'The two releases are incompatible, or untested together.',
    cause: 'The protocol or file format changed too much for a direct upgrade.',
    evidence: 'Both releases.',
    remedy: 'Upgrade to an intermediate release first.',
    source: 'ZooKeeper Upgrade FAQ; zkops help roll',
  },
  'roll.upgrade-release': {
    summary: 'The release is known to lose data.',
    cause: 'The release has a bug that is fixed in a later patch release.',
    evidence: 'The release and the issue.',
    remedy: 'Use a later release of the same release line.',
    source: 'ZOOKEEPER-4925',
  },
  'roll.upgrade-bug': {
    summary: 'The release has a bug that can cause data loss or divergence.',
    cause: 'The fix is only in later releases.',
    evidence: 'The issue, and the releases that fix it.',
    remedy: 'Use a later release. If that is not possible, avoid crashes and full disks while members sync.',
    source: 'The ZooKeeper JIRA issue in the message',
  },
  'roll.upgrade-no-snapshot': {
    summary: 'A member that never took a snapshot will not start.',
    cause: '3.4 takes no snapshot before snapCount transactions, and 3.5 treats a missing snapshot as data loss.',
    evidence: 'The releases. Local data directories are checked.',
    remedy:
      'If "zkops data doctor --server 3.5" reports this, create a snapshot from the logs with "zkops data seed --member ID", one member at a time and still on 3.4. A restart alone creates no snapshot.',
    source: 'ZOOKEEPER-2325, -3056; FileTxnSnapLog.restore',
  },
  'roll.upgrade-words': {
    summary: 'Monitoring may stop working.',
    cause: 'Since 3.5, four-letter commands must be whitelisted, and the AdminServer uses its own port.',
    evidence: 'The releases.',
    remedy: 'First set 4lw.commands.whitelist and admin.serverPort for your monitoring with "zkops roll config".',
    source: 'zkops help roll',
  },
  'roll.upgrade-multi': {
    summary: 'While releases are mixed, members can apply one transaction differently.',
    cause: 'A newer leader accepts create2 in a multi, but an older follower applies only the operations before it.',
    evidence: 'The releases.',
    remedy:
      'Upgrade the leader last, as planned. If the leader changes during the upgrade, finish it promptly, then compare the data with "zkops ensemble divergence".',
    source: 'ZOOKEEPER-4026',
  },
  'roll.upgrade-digests': {
    summary: 'Mixed releases can report false digest mismatches.',
    cause: 'Older members do not maintain digests in the same way as newer ones.',
    evidence: 'The releases.',
    remedy: 'Ignore mismatches during the upgrade, and check again afterwards.',
    source: 'zkops help roll',
  },
  'roll.upgrade-gaps': {
    summary: 'A gap in the transaction logs prevents a member from starting.',
    cause: '3.9.4 and later reject gaps that older releases ignore.',
    evidence: 'The releases. Local data directories are checked.',
    remedy: 'Before the upgrade, run "zkops data doctor" on each member, with --server set to the new release.',
    source: 'zkops help roll',
  },
  'roll.upgrade-logging': {
    summary: 'A custom log4j configuration no longer has an effect.',
    cause: 'Since 3.8, servers use logback.',
    evidence: 'The releases.',
    remedy: 'Create logback.xml before the upgrade.',
    source: 'release notes of 3.8.0',
  },
  'roll.upgrade-java': {
    summary: 'The new release requires a newer Java version.',
    cause: 'ZooKeeper 3.10 is built for Java 17. On an older Java, it exits with UnsupportedClassVersionError.',
    evidence: 'The Java version of each member, from the AdminServer, envi, or the running process; null if unknown.',
    remedy: 'Install Java 17 or later on each member, and make its start script use it.',
    source: 'the class file version of ZooKeeper 3.10.0',
  },
  'roll.upgrade-admin': {
    summary: 'The AdminServer is off after the upgrade.',
    cause: 'Since 3.10, the AdminServer starts only with admin.enableServer=true. The server logs nothing about it.',
    evidence: 'The members on which neither zoo.cfg nor the running JVM shows the setting.',
    remedy: 'Before the upgrade, set admin.enableServer=true with "zkops roll config".',
    source: 'AdminServerFactory',
  },
  'roll.upgrade-sasl': {
    summary: 'SASL logins with DIGEST-MD5 fail after an upgrade, or after quorum SASL is enabled.',
    cause: 'Since 3.9.6, a server refuses DIGEST-MD5 in fips-mode, which is on by default. Kerberos is not affected.',
    evidence: 'The members that use a JAAS file without fips-mode=false, or whose system properties could not be read.',
    remedy: 'If the JAAS file uses DigestLoginModule, set fips-mode=false with "zkops roll config" first.',
    source: 'SecurityUtils.createSaslServer',
  },
  'roll.upgrade-purge': {
    summary: 'The purge interval overflows in the new release.',
    cause: '3.10 stores autopurge.purgeInterval as 32-bit milliseconds, which hold at most 596 hours.',
    evidence: 'The members whose zoo.cfg has a longer interval.',
    remedy: 'Before the upgrade, set autopurge.purgeInterval to 596 or less with "zkops roll config".',
    source: 'QuorumPeerConfig.parseProperties',
  },
  'roll.upgrade-metrics': {
    summary: 'A member with the Prometheus provider will not start.',
    cause: 'Since 3.10, the provider has no default port, and the server exits unless one is set.',
    evidence: 'The members whose zoo.cfg has the provider but neither metricsProvider.httpPort nor httpsPort.',
    remedy: 'Before the upgrade, set metricsProvider.httpPort=7000 with "zkops roll config".',
    source: 'PrometheusMetricsProvider.configure',
  },
  'roll.upgrade-patch': {
    summary: 'Only some releases of the line start on the data of a member without loss.',
    cause: '--to names a release line, and its patch releases treat these data files differently.',
    evidence: 'The predicted start for each group of releases.',
    remedy: 'Pass the exact release to --to, or repair the directory with "zkops data doctor".',
    source: 'zkops help doctor',
  },
  'roll.upgrade-defaults': {
    summary: 'Defaults change with the new release.',
    cause:
      '3.9.6 changes TLS in fips-mode, and 3.9.7 limits multiRead. 3.10 deletes containers that never had a child, and makes no reverse DNS lookups for quorum TLS.',
    evidence: 'The releases.',
    remedy:
      'Check that quorum certificates name their hosts. To keep the old behavior, set multiRead.maxOps=0, multiRead.maxResponseBytes=0 and ssl.quorum.allowReverseDnsLookup=true, and the JVM flag -Dznode.container.maxNeverUsedIntervalMs=0.',
    source: 'ZooKeeperServer, ContainerManager, X509Util',
  },
  'roll.upgrade-features': {
    summary: 'New features must stay disabled until the upgrade is complete.',
    cause: 'Older members do not support the new features.',
    evidence: 'The releases.',
    remedy: 'Enable the features with "zkops roll config" after all members run the new release.',
    source: 'zkops help roll',
  },
  'roll.data-not-seen': {
    summary: 'The data files of remote members could not be checked.',
    cause: 'The directories are on another host.',
    evidence: 'The members.',
    remedy: 'Check the data directory on each host for the new release; see zkops help doctor.',
    source: 'zkops help roll',
  },
  'roll.data-loss': {
    summary: 'A member would discard records at its next start.',
    cause: 'The transaction logs of the member have an incomplete record or a gap.',
    evidence: 'The file, the number of records and the reason.',
    remedy: 'Run "zkops data doctor" and follow its remedy before the upgrade.',
    source: 'zkops help doctor',
  },
} satisfies FindingCatalogue

export const rollFinding = findingFactory(ROLL_FINDINGS)
