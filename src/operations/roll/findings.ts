import { UPGRADE_FINDINGS } from '../../config/upgrade/findings.ts'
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
    remedy: 'Make sure that the host of the member can be reached, and that its dataDir is readable.',
    source: 'zkops help replace-a-dead-disk',
  },
  'roll.preflight': {
    summary: 'A member may not start, rejoin or serve after its restart.',
    cause: 'The preflight found a risk, a JVM flag with a new value, or a fault that was accepted with --accept.',
    evidence: 'The member, and the file, directory or certificate.',
    remedy: 'Unless you intend this, correct it before the roll.',
    source: 'zkops help preflight',
  },
  'roll.pending-settings': {
    summary: 'The restart brings deployed settings, JVM flags, another Java or another release into effect.',
    cause: 'The files on disk differ from what the server runs with.',
    evidence:
      'The members, and the running and the deployed value of each change. Only settings that the servers report are compared.',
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
  'roll.old-release-file': {
    summary: 'A member still needs a file of its old release.',
    cause: 'dynamicConfigFile has a real path, which stays when a link to the release is switched.',
    evidence: 'The path contains the number of the running release.',
    remedy: 'Keep that directory as long as dynamicConfigFile in zoo.cfg names it.',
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
    summary: 'Something else regenerates zoo.cfg, so zkops can preview the change but not apply it.',
    cause:
      'A start script builds the file from environment variables or a resource, the file is mounted read-only, or configuration management owns it.',
    evidence: 'The file, and where its settings come from.',
    remedy: 'If the detection is wrong, pass --accept regenerated.',
    source: 'zkops help roll',
  },
  'roll.heap': {
    summary: 'The new heap is large for the memory, or small for the tree.',
    cause: 'The heap exceeds three quarters of the memory, or the tree fills more than 65% of it.',
    evidence: 'The heap, and the memory or the size of the tree.',
    remedy: 'Choose about twice the size of the tree, and at most three quarters of the memory.',
    source: 'zkops help heap',
  },
  'roll.heap-not-applied': {
    summary: 'The heap size of a profile is not applied.',
    cause: "--accept heap was passed, and no file of the member's launcher can carry it, as in a container.",
    evidence: 'The members, and where their flags are set.',
    remedy:
      'Set the heap there, and apply it with "zkops roll restart". A container must be recreated (zkops help roll).',
    source: 'zkops help heap',
  },
  'roll.port-closes': {
    summary: 'The roll closes a client port.',
    cause: 'The files that the members will start with no longer name the port.',
    evidence: 'The ports, and the addresses that are connected to them now.',
    remedy: 'Move its clients, probes and monitoring jobs to the other port first.',
    source: 'zkops help secure-an-ensemble',
  },
  'roll.port-stays-open': {
    summary: 'Removing clientPort does not close the plaintext port.',
    cause: '--accept client-port was passed. A server also opens the client port at the end of its server.N entry.',
    evidence: 'The members.',
    remedy: 'Remove the port from the entries too. See: zkops help secure-an-ensemble',
    source: 'QuorumPeerConfig.setupClientPort',
  },
  'roll.secret-readable': {
    summary: 'The roll makes a secret readable by all users of a host.',
    cause:
      '--accept secret-readable was passed, and the secret is in a JVM flag, in a file that zkops cannot close, or shown by the AdminServer.',
    evidence: 'The member and the settings.',
    remedy: 'See: zkops explain refused.secret-readable',
    source: 'zkops help roll',
  },
  'roll.same-container': {
    summary: 'A restart does not apply a new image or environment.',
    cause: 'A container keeps the image and the environment that it was created with.',
    evidence: 'The members, and what differs from their definition.',
    remedy: 'To apply the change, roll again with an --exec that recreates a container.',
    source: 'zkops help roll',
  },
  'roll.compose-not-compared': {
    summary: 'The Compose files were not compared with the containers.',
    cause: 'The files are on another machine or need variables of the shell, or "docker compose" is not installed.',
    evidence: 'The files, according to the labels of the containers.',
    remedy: 'If they were edited, pass an --exec that recreates a container.',
    source: 'zkops help roll',
  },
  'roll.upgrade-java': {
    summary: 'The new release requires a newer Java version.',
    cause: 'ZooKeeper 3.10 is built for Java 17. On an older Java, it exits with UnsupportedClassVersionError.',
    evidence: 'The Java version of each member, from the AdminServer, envi, or the running process; null if unknown.',
    remedy: 'Install Java 17 or later on each member, and make its start script use it.',
    source: 'the class file version of ZooKeeper 3.10.0',
  },
  'roll.upgrade-patch': {
    summary: 'Only some releases of the line start on the data of a member without loss.',
    cause: '--to names a release line, and its patch releases treat these data files differently.',
    evidence: 'The predicted start for each group of releases.',
    remedy: 'Pass the exact release to --to, or repair the directory with "zkops data doctor".',
    source: 'zkops help doctor',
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

export const rollFinding = findingFactory({ ...ROLL_FINDINGS, ...UPGRADE_FINDINGS })
