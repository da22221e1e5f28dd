/* Refusals to change znodes on a running ensemble. */
import { errorCatalogue } from '../finding.ts'

const SHARED = {
  evidence: 'The refusal names the first znode that it applies to. No changes were made (exit code 5).',
  source: 'zkops help znodes',
}

export const ZNODE_REFUSALS = errorCatalogue(SHARED, {
  'refused.conflict': {
    summary: 'Znodes are not in the state that the change requires.',
    cause: 'They already exist with other content, or another client has changed them since the plan or the change.',
    remedy: 'Compare them with "zkops znode diff". For an import, pass --on-conflict skip or overwrite.',
  },
  'refused.data-version': {
    summary: 'A data version that an application depends on cannot be restored.',
    cause: 'The znode already has a higher version, which no request lowers, or raising it takes too many writes.',
    remedy:
      'Restore the whole tree with "zkops backup restore" or "zkops snapshot build". If the application does not depend on the version, pass --accept data-version.',
  },
  'refused.empty-acl': {
    summary: 'The edit would leave an ACL without entries.',
    cause: 'The removed identity is the only one in the ACL, and servers reject an empty ACL.',
    remedy: 'Pass --add with another identity, or use --replace and --with.',
  },
  'refused.has-children': {
    summary: 'The znode has children.',
    cause: 'Without --recursive, only a znode without children is deleted.',
    remedy: 'Pass --recursive to delete the subtree, and --keep-root to keep the znode itself.',
  },
  'refused.lockout': {
    summary: 'The new ACL may lock out the caller.',
    cause: 'No entry is known to grant this session READ and ADMIN permission, so it could not undo the change.',
    remedy: 'Log in as a user whom the ACL names, add an entry for the caller, or pass --accept lockout.',
  },
  'refused.login': {
    summary: 'The login of zkCli.sh failed, so the change would be anonymous.',
    cause: "On a member's host, the znode commands log in as zkCli.sh does. Only a read continues without that login.",
    remedy: 'Fix the login, pass other credentials, or pass --no-host-credentials.',
  },
  'refused.masked-acl': {
    summary: 'The digest hashes of an ACL are not available.',
    cause:
      'Servers replace them with x for a caller without ADMIN permission, so those entries cannot be restored, or copied to a new child.',
    remedy:
      'Read the znodes as a user with ADMIN permission, or pass --accept masked-acl to lose those entries. For a new child, pass --acl.',
  },
  'refused.permission': {
    summary: 'An ACL does not allow the change.',
    cause:
      'The caller may not make a write, or may not read content that has to be saved for the undo. Without a login, a protected znode can be filled only by opening it to every client.',
    remedy: 'Log in with the required permission, for example as super: pass --auth-user, --jaas or --tls-cert.',
  },
  'refused.protected-path': {
    summary: 'The path is the root or belongs to the servers.',
    cause: 'The root cannot be deleted, and /zookeeper holds the quotas and the membership.',
    remedy: 'Name a subtree of an application. Change the membership with "zkops reconfig".',
  },
  'refused.redacted': {
    summary: 'The export lacks the values of secret znodes.',
    cause: 'It was written without --show-secrets.',
    remedy: 'Export again with --show-secrets, or pass --accept redacted to import everything else.',
  },
  'refused.sequence-counter': {
    summary: 'Sequence counters cannot be restored through the client API.',
    cause: 'Advancing them takes more create-and-delete pairs than the limit, or an ACL forbids those writes.',
    remedy:
      'Restore the whole tree with "zkops backup restore" or "zkops snapshot build". If no application depends on the numbers, pass --accept sequence-counter.',
  },
  'refused.split-off': {
    summary: 'The server runs standalone on the data of an ensemble member.',
    cause: 'Its /zookeeper/config lists several voters, which do not receive its writes.',
    remedy:
      'Connect to another member, and run "zkops diagnose". If the server is meant to run alone, pass --accept split-off.',
  },
  'refused.value-too-large': {
    summary: 'A value does not fit in one request.',
    cause: 'Servers drop the connection when a request exceeds jute.maxbuffer (default: 1048575 bytes).',
    remedy: 'Store less data. If the servers have a higher limit, pass it with --jute-maxbuffer.',
  },
  'refused.wrong-ensemble': {
    summary: 'The connected ensemble is not the one that the command names.',
    cause:
      'The inventory, the backup or the change to undo belongs to other members, or the inventory was first used in another context or engine.',
    remedy: 'Connect to the intended ensemble. If this is that ensemble, pass --accept wrong-ensemble.',
  },
  'refused.znode-type': {
    summary: 'The server cannot create container or TTL znodes.',
    cause: 'Release 3.4 has neither, and later releases need extendedTypesEnabled=true for TTL znodes.',
    remedy: 'Enable the type on the servers, or pass --accept znode-type to create persistent znodes instead.',
  },
})
