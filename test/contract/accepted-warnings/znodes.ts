import type { AcceptedWarnings } from './sites.ts'

/** The warnings of `znode`, `inspect` and `health`, and the connection to an ensemble. */
export const ZNODE_WARNINGS: AcceptedWarnings = {
  'change/znodes/findings.ts#tallyWarning': 'It builds the findings that are listed here by their codes.',
  'change/znodes/write-steps.ts#writeSecondPass':
    'The second pass has covered those znodes; zkops cannot know what clients create later.',
  'clients.not-told': 'The server does not supply the data, and the report exits with 1.',
  'commands/ensemble/logs.ts#EnsembleLogs': 'The command exits with 1 after this warning.',
  'ensemble/credentials/use-host.ts#neededSettings': 'The TLS handshake then fails, and that error ends the command.',
  'ensemble/discovery/outsider.ts#withStanding':
    'No session is opened on a server that its ensemble has removed, and reports name it.',
  'ensemble/discovery/pods.ts#membersFromSiblings':
    'No pod shows a configuration, and a change verifies each assumed id before it acts.',
  'ensemble/inventory/client-configs.ts#loadNamedConfigs':
    "The user's own client file is applied as a Java client would apply it.",
  'ensemble/inventory/client-configs.ts#loadNamedConfigs:2':
    "The user's own client file turns SASL off, as it does for a Java client.",
  'ensemble/inventory/password.ts#checkedPassword':
    'An empty password is valid, so zkops cannot know that it is a mistake.',
  'ensemble/inventory/password.ts#checkedPassword:2':
    'Whitespace is valid in a password, so zkops cannot know that it is a mistake.',
  'ensemble/inventory/password.ts#passwordFindings':
    'The user has created that file, and reading it exposes nothing more.',
  'target/sudo-password-file.ts#fileSource': 'The user has created that file, and reading it exposes nothing more.',
  'ensemble/routes.ts#routeOver': 'The relay reaches the same member, only more slowly.',
  'ensemble/session.ts#withLiveSession':
    'Only a read continues, and it exits with 3 if it misses a znode. A change is refused.',
  'ensemble/verify-login.ts#verifyLogins': 'No member has granted a session, so there is no evidence about the login.',
  'net/observe/discover.ts#queryInPlaintext': 'A four-letter command carries no credentials and no values.',
  'operations/ensemble/clients/sessions.ts#ownerOf': 'Without a quorum, no server can give a newer answer.',
  'operations/znode/setacl.ts#planSetAcl':
    'A misspelled identity looks the same as a repeated edit, which must succeed.',
  'operations/znode/watch-reads.ts#readDescendant': 'The watch exits with 3 after this warning.',
  'roll.unverified-executor':
    'Without evidence from the other members the change is refused. A written command cannot be checked in advance.',
  'znode.data-version': 'A known wrong version is refused. Otherwise the file does not record the version.',
  'znode.empty-argument': 'Only a plan that a person reads has it. With --execute, the slash is an error.',
  'znode.ensemble-unconfirmed': 'The address and the members match, and everyday deletions remove the other evidence.',
  'znode.ephemeral': 'The user has selected these znodes, and only their sessions can create them.',
  'znode.in-use': 'The user has named the path, and confirmed it for a subtree. An undo restores the values.',
  'znode.kept': 'Less is deleted than the filters select, so nothing is lost.',
  'znode.masked-acl': 'A change needs --accept masked-acl, and an export exits with 1.',
  'znode.newer-value': 'The user has asked to overwrite, and the undo file keeps the newer values.',
  'znode.not-compared': 'The comparison exits with 1 after this warning.',
  'znode.not-readable': 'The command exits with 3 after this warning.',
  'znode.owned': 'The user has named the path, and confirmed it for a subtree. An undo restores the values.',
  'znode.quota': 'A client cannot see whether servers enforce quotas. If they do, they stop the change.',
  'znode.read-only': 'Without a quorum, no server can give a newer answer. A change or --sync fails.',
  'znode.redacted': 'Leaving secrets out is the safe default, and an import of that file is refused.',
  'znode.sequence-collision': 'The user has chosen the name or accepted the risk, or no counter is recorded.',
  'znode.sequence-counter': 'The change is refused unless the user passes --accept sequence-counter.',
  'znode.sequence-unknown': 'The file does not record the counter, which is advanced past all known names.',
  'znode.wide': "It concerns the limits of other clients, and the command's result is complete.",
  'znodes/find.ts#findInBatches': 'These values cannot be decompressed, so they are searched as they are stored.',
}
