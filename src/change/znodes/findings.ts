import { type Finding, type FindingCatalogue, findingFactory } from '../../support/finding.ts'
import type { Tally } from './tally.ts'

export const ZNODE_CHANGE_FINDINGS = {
  'znode.in-use': {
    summary: 'A running application owns the znodes that are to be deleted.',
    cause: 'The path is in the subtree of an application that has live sessions.',
    evidence: 'The application, and the ephemeral znodes that show that it is running.',
    remedy: 'Stop the application first, or check that it tolerates the deletion.',
    source: 'zkops inspect',
  },
  'znode.owned': {
    summary: 'An application without a visible session owns the znodes that are to be deleted.',
    cause:
      'It may be stopped or read-only, or may use these znodes without an ephemeral one. It can still need their content.',
    evidence: 'The application, recognized by the layout of its znodes.',
    remedy: "Prefer the application's own commands for deleting its data, or check that it is retired.",
    source: 'zkops inspect',
  },
  'znode.ephemeral': {
    summary: 'Ephemeral znodes are not recreated.',
    cause: 'They belong to a session. A persistent copy would never expire, and could block a lock or a registration.',
    evidence: 'The number of such znodes, and the first one.',
    remedy: 'Restart or reconnect the clients that owned them, so that they create them again.',
    source: 'CreateMode.EPHEMERAL',
  },
  'znode.masked-acl': {
    summary: 'The server has masked the digest hashes in some ACLs.',
    cause: 'The caller has no ADMIN permission on those znodes, and receives digest:USER:x.',
    evidence: 'The number of such znodes, and the first one.',
    remedy: 'Read them as a user with ADMIN permission, or set those entries again with "zkops znode setacl".',
    source: 'ZOOKEEPER-1392',
  },
  'znode.sequence-collision': {
    summary: 'New sequential names could collide with restored ones, or sort before them.',
    cause:
      "The number in a sequential name comes from the parent's counter. The name was chosen by the user, its number is too high to prove an unknown counter, or the counter stays low because of --accept sequence-counter.",
    evidence: 'The counter after the change, and the highest number in a restored name.',
    remedy:
      'Restore the parent too, or let consumers drain it before producers resume. "zkops backup restore" and "zkops snapshot build" keep all counters.',
    source: 'PrepRequestProcessor: the suffix is the cversion of the parent',
  },
  'znode.sequence-counter': {
    summary: 'A sequence counter is not restored, so its numbers are used twice.',
    cause:
      'The advance is skipped with --accept sequence-counter, or exceeds the limit. An application that remembers a number, as ClickHouse and BookKeeper do, can then discard or overwrite data.',
    evidence: 'The counter after the change, and the one that the znode had.',
    remedy: 'Restore the whole tree with "zkops backup restore" or "zkops snapshot build", which keep all counters.',
    source: 'PrepRequestProcessor: the suffix is the cversion of the parent',
  },
  'znode.sequence-unknown': {
    summary: 'The earlier sequence counters of restored znodes are unknown.',
    cause:
      'The undo file is from a release that did not record counters, the export lacks a stat or some of its znodes, or the parent of a sequential znode is not in the file. A counter is then advanced only past the names of the known children.',
    evidence: 'The number of such znodes, and the first one.',
    remedy:
      'Run "zkops znode restore" from a data directory or backup, which also advances the counters of existing znodes.',
    source: 'zkops help znodes',
  },
  'znode.quota': {
    summary: 'The change exceeds a quota.',
    cause:
      'Servers do not count the writes within a multi, so a batch can pass a hard quota and later writes then fail. Advancing a sequence counter needs space for one more znode.',
    evidence: 'The limit, and the usage after the change.',
    remedy: 'Raise the quota with delquota and setquota in zkCli, or write less.',
    source: 'ZooKeeperServer.checkQuota',
  },
  'znode.redacted': {
    summary: 'The values of secret znodes are not in the export.',
    cause: 'Known secrets are redacted unless --show-secrets is passed.',
    evidence: 'The number of such znodes, and the first one.',
    remedy: 'Export with --show-secrets if the file is to be imported.',
    source: 'zkops help znodes',
  },
  'znode.kept': {
    summary: 'Some selected znodes are not deleted.',
    cause: 'They have children that are not selected, or they are ephemerals of running sessions, which --prune keeps.',
    evidence: 'The number of such znodes, and the first one.',
    remedy: 'Filters judge each znode alone. To include the descendants, end --match with **, as in "/ci/test-**".',
    source: 'KeeperException.NotEmpty',
  },
  'znode.empty-argument': {
    summary: 'An empty shell variable may have widened the change.',
    cause: 'A path that ends with a slash selects the whole subtree. With --execute, it is an error.',
    evidence: 'The argument.',
    remedy: 'Check the variables in the command. If the selection is intended, omit the slash.',
    source: 'zkops help znodes',
  },
  'znode.newer-value': {
    summary: 'The import overwrites values that are newer than the exported ones.',
    cause: 'Clients have written these znodes since, and --on-conflict overwrite reverts their writes.',
    evidence: 'The number of znodes with another value and a later mtime, and the first one.',
    remedy: 'Pass --on-conflict skip to keep them. To change only ACLs, use "zkops znode setacl".',
    source: 'zkops help znodes',
  },
  'znode.not-compared': {
    summary: 'Some znodes could not be compared completely.',
    cause: 'A value is redacted, an ACL hash is masked, or a znode may not be read.',
    evidence: 'The number of such znodes, and the first one.',
    remedy: 'Log in as a user with READ and ADMIN permission, and export with --show-secrets.',
    source: 'zkops help znodes',
  },
  'znode.ensemble-unconfirmed': {
    summary: 'Only the address shows that this is the ensemble that was changed.',
    cause: 'The top-level znodes that were recorded to recognize the ensemble are gone or were created again.',
    evidence: 'The address and the id of the change.',
    remedy: 'Check that the address still leads to the same ensemble, especially if it is a forwarded port.',
    source: 'zkops help znodes',
  },
  'znode.data-version': {
    summary: 'A data version that an application depends on is not restored.',
    cause:
      "The refusal was overridden with --accept data-version, or the file does not record the version. ClickHouse depends on the version of a table's metadata, and Kafka on that of brokers/seqid.",
    evidence: 'The first such znode, with both versions if they are known.',
    remedy:
      'Run "zkops znode restore" from a data directory or backup, which has the versions. Check ClickHouse tables with "zkops inspect clickhouse".',
    source: 'zkops help znodes',
  },
} satisfies FindingCatalogue

export const znodeFinding = findingFactory(ZNODE_CHANGE_FINDINGS)

/** A warning at the first of the paths; none if there are no paths. */
export function tallyWarning(code: keyof typeof ZNODE_CHANGE_FINDINGS, paths: Tally<string>, text: string): Finding[] {
  return paths.count === 0 ? [] : [znodeFinding(code, 'warning', text, { path: paths.first[0] })]
}
