import type { FindingCatalogue } from '../../support/finding.ts'

/** Findings from reading the tree of a live server. */
export const LOG_IN_TO_READ =
  'Log in as a user with read permission, for example the superuser: with --auth-user, --jaas or a client certificate.'

export const ZNODE_FINDINGS = {
  'znode.wide': {
    summary: 'The child list of a znode may be too large for one packet.',
    cause: 'A queue without a consumer, locks that are not deleted, or one flat parent for all znodes.',
    evidence: 'The number of children, read before the list is requested. The estimate assumes names of 44 bytes.',
    remedy:
      'Raise jute.maxbuffer (default: 1 MiB) on clients that must read the list, and spread children over several parents or delete them with zkops znode rm --recursive --keep-root. The list is sent in one packet, and clients with a lower limit lose their connection.',
    source: 'jute.maxbuffer; ZOOKEEPER-1162',
  },
  'znode.not-readable': {
    summary: 'Permission to read some znodes was denied.',
    cause: 'Their ACLs do not grant read permission. Newer releases also hide the stat of such znodes.',
    evidence:
      'The number of such znodes, and the first one. Their data and descendants are not counted, so the exit code is 3.',
    remedy: `${LOG_IN_TO_READ} In a script on a member, --host-credentials uses the login of zkCli.sh.`,
    source: 'KeeperException.NoAuth; ZOOKEEPER-2590',
  },
  'znode.read-only': {
    summary: 'The data comes from a server in read-only mode.',
    cause:
      'No server with a quorum answered. This one has lost contact with the others and may lack their latest changes.',
    evidence: 'The server said so when it granted the session.',
    remedy: 'Check the members with "zkops ensemble status", and read again when the quorum is restored.',
    source: 'readonlymode.enabled; ZOOKEEPER-704',
  },
} satisfies FindingCatalogue
