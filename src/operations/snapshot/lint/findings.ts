import type { FindingCatalogue } from '../../../support/finding.ts'

/** The findings of `snapshot lint`, in addition to those of reading the snapshot. */
export const TREE_LINT_FINDINGS = {
  'tree.node-near-limit': {
    summary: 'The value of a znode is near or above jute.maxbuffer.',
    cause: 'An application keeps a growing list or a blob in one znode.',
    evidence: 'The size of the response (the value plus 88 bytes), and the limit.',
    remedy:
      'Shrink or split the value. Until then, raise the jute.maxbuffer system property on all servers and clients. Clients with a lower limit lose their connection when they read the value, and servers with a limit below half its size do not start.',
    source: 'ClientCnxnSocket.readLength, "Packet len … is out of range"; BinaryInputArchive.checkLength',
  },
  'tree.children-near-limit': {
    summary: 'The child list of a znode is near or above jute.maxbuffer.',
    cause:
      'Children accumulate, for example in a queue without a consumer or because a service does not delete its znodes.',
    evidence: 'The number of children, the size of the getChildren response, and the limit.',
    remedy:
      'Delete children with zkops znode rm --recursive --keep-root, which also works above the limit. If the servers cannot start, empty the parent with zkops snapshot build --empty. Find the application that creates them.',
    source: 'ClientCnxnSocket.readLength, "Packet len … is out of range"',
  },
  'tree.session-near-limit': {
    summary: 'Closing a session will write a log record near or above the length limit.',
    cause:
      'The session owns many ephemeral znodes. Since 3.6, its closeSession record lists all their paths, and no server can read that record if it exceeds the limit.',
    evidence: 'The session, its number of ephemeral znodes, the record size, and jute.maxbuffer plus its extra size.',
    remedy:
      'Raise jute.maxbuffer on all members, or delete ephemeral znodes before the session ends. Then spread them over several sessions.',
    source: 'CloseSessionTxn, "Unreasonable length"; ZOOKEEPER-4306',
  },
  'tree.sequence-near-overflow': {
    summary: 'The counter for sequential children is close to overflow or has overflowed.',
    cause:
      'About two billion children were created under one znode. The counter increases with every create and never decreases.',
    evidence: 'The counter (the stored cversion) and its maximum, 2147483647.',
    remedy:
      'Move the application to a new parent znode, or delete and recreate the parent while it is empty to reset the counter to 0. After the overflow, sequence numbers are negative and lock recipes sort them first.',
    source: 'PrepRequestProcessor.pRequest2TxnCreate, "%010d" of the cversion of the parent',
  },
  'tree.quota-exceeded': {
    summary: 'A subtree exceeds its quota.',
    cause: 'The subtree has more znodes or bytes than the quota allows. Servers only log violations of soft limits.',
    evidence: 'The limit, and the usage counted in the tree.',
    remedy:
      'Find what grew (zkops snapshot dump --path PATH), then delete it or raise the quota. Servers with enforceQuota reject writes above a hard limit.',
    source: 'DataTree.updateQuotaStat, ZooKeeperServer.checkQuota',
  },
  'tree.quota-without-node': {
    summary: 'A quota is set for a znode that does not exist.',
    cause: 'The znode was deleted after the quota was set. Deleting a znode does not remove its quota.',
    evidence: 'The quota znode.',
    remedy: 'None needed. To remove the quota, use delquota.',
    source: 'DataTree.getCounts',
  },
  'tree.world-writable': {
    summary: 'A subtree is world-writable.',
    cause: 'The znodes were created with the open ACL (world:anyone), which clients use by default.',
    evidence: 'The topmost such znode, the permissions of world:anyone, and the number of open znodes in its subtree.',
    remedy:
      'Set ACLs (setAcl -R) once all clients authenticate. The root is open by default, so any client can create znodes there.',
    source: 'PrepRequestProcessor.checkACL; ZooDefs.Ids.OPEN_ACL_UNSAFE',
  },
  'tree.secret-readable': {
    summary: 'Any client can read a znode that contains a secret.',
    cause:
      'The application stored credentials or keys with an ACL that grants read access to world:anyone. Most applications do so unless they are configured to authenticate to ZooKeeper.',
    evidence: 'The znode and the kind of secret. At most 10 znodes of each kind are listed; the others are counted.',
    remedy:
      'Enable ZooKeeper authentication in the application (Kafka: zookeeper.set.acl; Hadoop: hadoop.zk.acl), restrict the ACLs of the existing znodes, and replace the secrets. The ACL of a parent does not protect its children.',
    source: 'FinalRequestProcessor.handleGetDataRequest; ZooDefs.Ids.OPEN_ACL_UNSAFE',
  },
  'tree.unordered': {
    summary: 'A znode does not follow its parent, so subtrees were not counted from there on.',
    cause: 'Another program wrote the snapshot. Servers never write znodes in this order.',
    evidence: 'The first such znode.',
    remedy:
      'Do not rely on the results for child lists, open subtrees and quotas: they were not checked after this znode.',
    source: 'DataTree.serializeNode',
  },
} satisfies FindingCatalogue
