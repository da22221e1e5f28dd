import { GET_HOSTS } from '../../support/advice.ts'
import { type FindingCatalogue, findingFactory } from '../../support/finding.ts'

export const RECONFIG_FINDINGS = {
  'reconfig.members-differ': {
    summary: 'A member does not have the newest configuration.',
    cause:
      'The member missed a membership change and has not caught up, its files were edited, or it belongs to another ensemble.',
    evidence: 'The version of the member, the newest version, and the entries that differ.',
    remedy:
      'Make sure that the member runs and can reach the leader. If it does not adopt the newest configuration, run "zkops roll restart" for it. Never edit its dynamic file: a higher version spreads to all members.',
    source: 'zkops help reconfig; Learner.syncWithLeader, FastLeaderElection',
  },
  'reconfig.not-seen': {
    summary: 'The configuration of a member could not be read.',
    cause: 'The member is down, or conf is not whitelisted and no session can be opened.',
    evidence: 'Why.',
    remedy: 'Start the member, or add mntr and conf to 4lw.commands.whitelist.',
    source: 'CommandExecutor, ConfCommand',
  },
  'reconfig.not-a-member': {
    summary: 'A listed server is not a member and does not respond.',
    cause: 'The server was removed from the ensemble, or has not been started and added yet.',
    evidence: 'The id, which is in zkops.yaml or zoo.cfg but not in the dynamic configuration.',
    remedy: 'If the server was removed, delete its entry from zkops.yaml.',
    source: 'zkops help reconfig',
  },
  'reconfig.pending': {
    summary: 'A proposed configuration is not known to be committed.',
    cause:
      'A member went down between proposal and commit, or the change is waiting for a quorum of the old or the new members.',
    evidence: 'The .dynamic.next file of a member, its version and the committed version.',
    remedy:
      'Start the members of both configurations, so that the next leader commits or discards the proposal. Do not request another change until then.',
    source: 'QuorumPeer.setLastSeenQuorumVerifier',
  },
  'reconfig.not-kept': {
    summary: 'The servers have no dynamic configuration.',
    cause: 'A release before 3.5, a standalone server, or reconfigEnabled=false.',
    evidence: 'The state of each member.',
    remedy: 'Enable reconfig, or on 3.4 edit the server lists one member at a time: see "zkops help add-a-member".',
    source: 'ZOOKEEPER-107, ZOOKEEPER-2014',
  },
  'reconfig.downtime': {
    summary: 'Enabling reconfig interrupts the service.',
    cause: 'The server is standalone, or the other voters are not a quorum without it.',
    evidence: 'The members whose restart causes the downtime.',
    remedy: 'Schedule a maintenance window. Sessions survive if their clients reconnect in time.',
    source: 'Dynamic Reconfiguration guide: standaloneEnabled',
  },
  'reconfig.not-checked': {
    summary: 'A setting that reconfig needs could not be checked.',
    cause: 'Servers do not report these settings. Checking them needs zoo.cfg and a session with the leader.',
    evidence: 'The setting and what was unavailable.',
    remedy: `Check that the client ports accept sessions from this host, and ${GET_HOSTS}.`,
    source: 'QuorumPeerConfig',
  },
  'reconfig.degraded': {
    summary: 'The membership is being changed while a member is down or not in sync.',
    cause: '--accept degraded was passed, and a member does not answer or is not in sync with the leader.',
    evidence: 'The affected members.',
    remedy: 'Restore the member first if possible. Until then, the ensemble tolerates fewer failures.',
    source: 'zkops help reconfig',
  },
  'reconfig.blocked-path': {
    summary: 'The membership is being changed although a network path between members is blocked.',
    cause:
      '--accept blocked-path was passed, and a member cannot reach a quorum or election port, or would bind the wrong address.',
    evidence: 'The members, the ports and the result of each probe.',
    remedy: 'Repair the path if possible. Until then, the next leader failure may stop the ensemble.',
    source: 'zkops help reconfig',
  },
  'reconfig.mixed': {
    summary: 'The membership is being changed while releases or settings differ.',
    cause: '--accept mixed was passed, and servers differ in their release or in settings that all must share.',
    evidence: 'What differs, and on which servers.',
    remedy: 'Finish the upgrade with "zkops roll upgrade", or align the settings with "zkops roll config".',
    source: 'zkops help reconfig',
  },
  'reconfig.not-quiet': {
    summary: 'The ensemble is busy or recently had an election.',
    cause: 'There was an election in the last five minutes, or requests are queuing.',
    evidence: 'The leader uptime, or the number of outstanding requests.',
    remedy: 'Wait until the ensemble is stable. --strict refuses the change until then.',
    source: 'zkops help reconfig; leader_uptime, outstanding_requests',
  },
  'reconfig.accepted': {
    summary: 'The membership is changed despite a fault that the preflight found.',
    cause: 'The fault was accepted with --accept.',
    evidence: 'The check and the member.',
    remedy: 'Repair the fault before the next restart or election.',
    source: 'zkops help preflight',
  },
  'reconfig.preflight': {
    summary: 'A member has a fault that does not block this change.',
    cause:
      'The zoo.cfg of a current member is invalid or outdated, or the change removes the member whose data differs.',
    evidence: 'The check and the member.',
    remedy: 'Correct the file before that member is restarted.',
    source: 'zkops help preflight',
  },
  'reconfig.secret-readable': {
    summary: 'The membership change makes a secret in zoo.cfg readable by all users.',
    cause:
      '--accept secret-readable was passed, and zkops cannot close the directory in which a server rewrites zoo.cfg.',
    evidence: 'The member, the directory and the settings.',
    remedy: 'See: zkops explain refused.secret-readable',
    source: 'QuorumPeerConfig.editStaticConfig',
  },
  'reconfig.disk': {
    summary: 'A member may lack disk space for another snapshot.',
    cause: 'The free disk space is less than the size of the data in memory.',
    evidence: 'Both sizes.',
    remedy: 'Free disk space first, for example with "zkops data purge". A full disk stops a server.',
    source: 'zkops help reconfig; approximate_data_size',
  },
  'reconfig.loopback': {
    summary: 'A server.N entry uses a loopback address.',
    cause: 'The entry contains localhost or 127.x.x.x, so members on other hosts would connect to themselves.',
    evidence: 'The entry.',
    remedy: 'Use a host name that all members can reach. Loopback works only if all members run on one host.',
    source: 'PrepRequestProcessor: the duplicate address check skips loopback addresses',
  },
  'reconfig.autocreate': {
    summary: 'A joining server could vote with an empty data directory.',
    cause:
      'db.autocreate is not false. If the server loses its data, it starts empty and can help elect a leader that lacks committed writes.',
    evidence: 'The system_properties command of the AdminServer.',
    remedy: 'Set -Dzookeeper.db.autocreate=false, as "zkops config joiner" does.',
    source: 'ZOOKEEPER-261',
  },
} satisfies FindingCatalogue

export const reconfigFinding = findingFactory(RECONFIG_FINDINGS)
