/* The `zkops explain` entries for the findings of `health canary`. */

import { type Remedy, remedyText } from '../../../ensemble/remedies.ts'
import { type FindingCatalogue, findingFactory } from '../../../support/finding.ts'

/** The remedies that have a live command. */
export const CANARY_REMEDIES: Readonly<Record<string, Remedy>> = {
  'canary.failed':
    'Clients of this member and of the reading member are affected too. Check their logs and disks, and run: zkops health check',
  'canary.not-serving': ({ askDiagnose }) => askDiagnose,
  'canary.slow':
    'Slow creates and deletes suggest a slow disk, or packet loss between members. To see where requests wait, run: zkops ensemble pipeline',
}

export const CANARY_FINDINGS = {
  'canary.failed': {
    summary: 'A basic client operation failed on a member.',
    cause:
      'The member or the reading member lost its connection, timed out, or returned a value other than the one written.',
    evidence: 'The step (create, read, watch, delete) and the error code.',
    remedy: remedyText(CANARY_REMEDIES['canary.failed']!),
    source: 'an ephemeral znode: created, read on another member after a sync, changed under a watch, and deleted',
  },
  'canary.left-over': {
    summary: 'Znodes left by a killed canary run were removed.',
    cause: 'The run could not clean up, and its session has not expired yet.',
    evidence: 'The znode names the process that created it, which no longer runs on this host.',
    remedy: 'No action is needed: the process has exited and its znodes were removed.',
    source: "the boot id, PID namespace, PID and start time in the znode's data",
  },
  'canary.no-session': {
    summary: 'A member is serving but does not accept client sessions.',
    cause: 'Too many connections, mismatched TLS settings, or a timeout.',
    evidence: 'The error code.',
    remedy: 'Check maxClientCnxns, the TLS settings of the client port, and the server log.',
    source: 'a client session with only this member',
  },
  'canary.not-allowed': {
    summary: 'The canary is not permitted to create or delete its znodes.',
    cause:
      'An ACL or a quota denies the operation, or the password is wrong. Servers report a wrong password as a denied operation.',
    evidence: 'The step and the error code. The health of the member is unknown.',
    remedy:
      'Log in as a user with create and delete permission (--auth-user, --jaas or a client certificate), or pass --parent with a znode that any client can write to.',
    source: 'KeeperException.NoAuth, AuthFailed, QuotaExceeded',
  },
  'canary.not-serving': {
    summary: 'A member does not accept client writes.',
    cause: 'The member is down, has no leader, or is in read-only mode because it has no quorum.',
    evidence: 'The state that the member reports, or the connection error.',
    remedy: remedyText(CANARY_REMEDIES['canary.not-serving']!),
    source: 'AdminServer, srvr',
  },
  'canary.parent-left': {
    summary: 'The parent znode of the canaries was not deleted.',
    cause: 'Another run is in progress, or a killed run left an ephemeral znode whose session has not expired yet.',
    evidence: 'The path of the parent znode.',
    remedy:
      'No action is needed. The leader deletes the znode once it is empty (3.5 and later); on 3.4 the next run does.',
    source: 'a container znode (3.5 and later), which the leader deletes when it is empty; a persistent znode in 3.4',
  },
  'canary.tls-mismatch': {
    summary: 'A member is up, but was not tested because the TLS settings do not match its client port.',
    cause: 'Missing or superfluous TLS flags, the wrong CA or host name, or a missing or rejected client certificate.',
    evidence: 'The response of the port to a TLS handshake and to a plaintext query.',
    remedy: 'Correct --tls-ca, --tls-cert, --tls-key and --tls-servername, or the settings that they stand for.',
    source: 'secureClientPort and ssl.clientAuth of the server',
  },
  'canary.unreachable': {
    summary: 'A member was not tested because its client port is not reachable from this host.',
    cause: 'A firewall, a failing exec, a mapped or unknown client port, or a port bound to the loopback interface.',
    evidence: "The connection error, and whether the leader's count of synced members includes the member.",
    remedy: "Run the canary on the member's host, or set a reachable clientHost and ports.client in zkops.yaml.",
    source: "the member's AdminServer; synced_followers of the leader; a session, which requires a quorum",
  },
  'canary.slow': {
    summary: 'A canary step exceeded its latency threshold.',
    cause: 'A slow disk, a slow network between members, an overloaded server, or a JVM pause.',
    evidence: 'The step, its percentile (with --performance), and the threshold.',
    remedy: remedyText(CANARY_REMEDIES['canary.slow']!),
    source: 'thresholds in the inventory (canary-create, canary-create-p99, …), --warn, --critical',
  },
} satisfies FindingCatalogue

export const canaryFinding = findingFactory(CANARY_FINDINGS)
