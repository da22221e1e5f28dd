/* Refusals about data directories, configuration files and other local state. */
import { errorCatalogue } from '../finding.ts'

const SHARED = {
  evidence: 'The refusal names the file or the failed check. No changes were made (exit code 5).',
  source: 'zkops help scripting',
}

export const FILE_REFUSALS = errorCatalogue(SHARED, {
  refused: {
    summary: 'A safety check refused the operation.',
    cause: 'A precondition does not hold, or could not be verified.',
    remedy: 'Fix the cause that the message names, and retry.',
  },
  'refused.busy': {
    summary: 'Another zkops process is changing the directory.',
    cause: 'That process holds the lock of the data directory.',
    remedy: 'Wait until that process ends, and retry.',
  },
  'refused.changed': {
    summary: 'A file changed after zkops read or wrote it.',
    cause: 'Another process modified or moved it, so continuing could overwrite newer data.',
    remedy: 'Review the file, and plan again. An undo bundle keeps the original files.',
  },
  'refused.directories': {
    summary: 'The inventory names other data directories than the server uses.',
    cause: 'Its dataDir, dataLogDir or config contradicts the running process or the zoo.cfg of the server.',
    remedy:
      'Correct the paths in zkops.yaml. If zoo.cfg was edited since the start, revert that, or activate it with "zkops roll restart".',
  },
  'refused.exists': {
    summary: 'The directory is already initialized.',
    cause: 'It contains a myid file, data files or an initialize marker.',
    remedy: 'Use an empty directory. If the member should resync, run "zkops data repair --remedy data.resync".',
  },
  'refused.foreign-inventory': {
    summary: 'An inventory that was found automatically is not trusted.',
    cause: 'The file belongs to another user or is world-writable, and can contain commands.',
    remedy: 'Review the file, then pass it with --inventory or correct its owner and mode.',
  },
  'refused.has-snapshot': {
    summary: 'The data directory already has an intact snapshot.',
    cause: 'Seeding is only for a directory that has logs but no usable snapshot.',
    remedy: 'If the server does not start, run "zkops data doctor".',
  },
  'refused.incomplete': {
    summary: 'The logs do not contain the complete history.',
    cause: 'They begin after the first transaction, so a snapshot built from them would lack data.',
    remedy: 'Restore a snapshot from a backup, or resync the member with "zkops data repair --remedy data.resync".',
  },
  'refused.inventory-alias': {
    summary: 'The inventory entry is a YAML alias.',
    cause: 'Editing it would also change the entry that it refers to.',
    remedy: 'Replace the alias with its content, or edit zkops.yaml manually.',
  },
  'refused.loss': {
    summary: 'The change may discard transactions.',
    cause: 'The loss was not accepted, and the other members are not verified to have those transactions.',
    remedy: 'Check the other members and retry, or accept the loss with the flags that the refusal prints.',
  },
  'refused.name-taken': {
    summary: 'A sandbox with that name already exists.',
    cause: 'It was created earlier and has not been removed.',
    remedy: 'Choose another name, or remove it with "zkops sandbox down NAME".',
  },
  'refused.no-ensemble': {
    summary: 'The configuration describes a standalone server.',
    cause: 'It has no server.N entries, so there is no membership to join or convert.',
    remedy: 'Use the configuration of an ensemble member, or run "zkops reconfig enable" first.',
  },
  'refused.no-help': {
    summary: 'The repair would not let the server start.',
    cause: 'A simulated start with the repaired files still fails.',
    remedy: 'Run "zkops data doctor", and choose another remedy.',
  },
  'refused.no-logs': {
    summary: 'The required transaction logs were not found.',
    cause: 'The logs are in a separate dataLogDir, or are missing.',
    remedy: 'Pass their directory with --log-dir.',
  },
  'refused.no-truth': {
    summary: 'The survivor to recover from cannot be determined.',
    cause: 'The data of the survivors does not show which history is authoritative.',
    remedy: 'Repair a survivor with "zkops data repair", or choose one with --truth.',
  },
  'refused.not-empty': {
    summary: 'The sandbox directory is not empty.',
    cause: 'A sandbox needs a directory of its own.',
    remedy: 'Choose an empty or new directory.',
  },
  'refused.not-listed': {
    summary: 'The id is not in the server list.',
    cause: 'A server does not start if its myid has no server.N entry.',
    remedy: 'Use a listed id, or add the entry to the configuration.',
  },
  'refused.other-command': {
    summary: 'The remedy cannot be applied by "zkops data repair".',
    cause: 'It needs another command or a manual step.',
    remedy: 'Review what the remedy loses, then run the command that the refusal prints.',
  },
  'refused.other-device': {
    summary: 'A directory cannot be moved into the undo bundle.',
    cause: 'It is on another file system than the bundle.',
    remedy: 'Move the directory manually, and retry.',
  },
  'refused.link': {
    summary: 'Root would write through a link that another user controls.',
    cause:
      'The link leads to a place where that user cannot write, or to a sticky directory such as /tmp, or a directory was replaced while zkops was writing to it.',
    remedy: 'If you do not know the link, find out who made it, and remove it. Otherwise pass the path of its target.',
  },
  'refused.other-place': {
    summary: 'The change would affect a file outside the data directory.',
    cause: 'The file is not a ZooKeeper data file, so zkops does not modify it.',
    remedy: 'Move the file manually, and retry.',
  },
  'refused.other-user': {
    summary: 'The file belongs to another user.',
    cause: 'A replacement would have the wrong owner, and the server might be unable to use it.',
    remedy: 'Run the command as the user of the server, or as root.',
  },
  'refused.output': {
    summary: 'The output cannot be written.',
    cause: 'The user has no permission to write to the directory, or its file system is read-only or too full.',
    remedy: 'Run the command as the owner of the directory or as root, free disk space, or choose another location.',
  },
  'refused.own-line-unknown': {
    summary: 'The server.N entry of this member is unknown.',
    cause: 'The file sets clientPortAddress, which belongs in that entry, but no myid was found.',
    remedy: 'Copy the myid file of the member next to the configuration file.',
  },
  'refused.rejected': {
    summary: 'The server would reject the resulting configuration.',
    cause: 'The converted or generated files are invalid for the selected release.',
    remedy: 'Correct the setting that the quoted server error names.',
  },
  'refused.running': {
    summary: 'Another health check of this target is running, or --install has found an ensemble.',
    cause: 'That check holds the lock of the state file. For --install, a server already runs or has data.',
    remedy:
      'Wait until the check ends, and schedule checks further apart. To apply a profile to an ensemble, see "zkops help configurations".',
  },
  'refused.hold': {
    summary: 'The pods cannot be held.',
    cause: 'A permission is missing, a controller would revert the StatefulSet, or a lower pod cannot become ready.',
    remedy: 'Follow the refusal, and run the command again. See "zkops help kubernetes".',
  },
  'refused.running-server': {
    summary: 'A running server is in the way.',
    cause:
      'A process, an open port or a changing file suggests that a server uses the directory, or a systemd unit is about to start one there. Or a server on the host of a new member has the same ports, directories or unit, or an old member runs during a recovery.',
    remedy:
      'To change its files, omit the path on the host of the server, or pass its address or --member: zkops then stops it if that is safe. Without access to its host, see "zkops help doctor". For output, choose a directory that no server uses. For a new member, check the host name, or give it other ports, directories and commands.',
  },
  'refused.secret': {
    summary: 'The value is redacted.',
    cause: 'It contains a password or another secret.',
    remedy: 'Pass --show-secrets to print it.',
  },
  'refused.server-directory': {
    summary: 'The output would be inside the data directory of a server.',
    cause: 'A server could load the new files at its next start.',
    remedy: 'Choose an output path outside the data and transaction log directories.',
  },
  'refused.target-exists': {
    summary: 'The target path is already in use.',
    cause: 'A file or directory exists there, or its parent is not a directory.',
    remedy: 'Choose another path, or move the existing file elsewhere.',
  },
  'refused.undo-bundle': {
    summary: 'An earlier change to the directory may be incomplete.',
    cause: 'Its undo bundle is unreadable or damaged, or has an unsupported version.',
    remedy: 'Follow the hint. Keep the bundle, because it contains the original files.',
  },
  'refused.unknown-fact': {
    summary: 'The change depends on a fact that zkops could not determine.',
    cause:
      'The files do not settle the dataDir, the dataLogDir, the release or the role of the server. Or --if-pending cannot see what a member has started with.',
    remedy: 'Supply the fact with the flag that the refusal names. See "zkops help volumes".',
  },
  'refused.unproven': {
    summary: 'The correct epoch cannot be determined from the data.',
    cause: 'The directory is empty or damaged, or its logs do not match its snapshots.',
    remedy: 'Run "zkops data doctor" and repair the data first.',
  },
})
