/* Errors and refusals of backup repositories. */
import { errorCatalogue } from '../finding.ts'

const SHARED = { evidence: 'The message names the repository, object or zxid.', source: 'zkops help backup' }

export const BACKUP_ERRORS = errorCatalogue(SHARED, {
  'input.no-repository': {
    summary: 'The location is not a backup repository.',
    cause: 'It has no repository.json: the location is wrong, or no backup has been made yet.',
    remedy: 'Check --repo. "zkops backup create" creates a repository in a new or empty location.',
  },
  'input.repository': {
    summary: 'The path is a backup repository, or is inside one.',
    cause: "The command checks or changes a server's own data directory.",
    remedy: 'Use "zkops backup verify" to check the repository, or "zkops backup restore" to create a data directory.',
  },
  'input.repository-version': {
    summary: 'The repository has a newer format.',
    cause: 'A later release of zkops wrote it.',
    remedy: 'Upgrade zkops. The repository was not changed.',
  },
  'input.damaged-object': {
    summary: 'An object in the backup repository is damaged or missing.',
    cause: 'Its content does not match its SHA-256, or it was deleted, and no other object can replace it.',
    remedy: 'Run "zkops backup verify" to see which points are still restorable.',
  },
  'input.identity': {
    summary: 'The repository cannot be decrypted.',
    cause: 'No age identity was passed, or it matches none of the recipients of the repository.',
    remedy: 'Pass the file with the private key to --identity.',
  },
  'refused.foreign-data': {
    summary: 'The data does not belong to the ensemble in the repository.',
    cause:
      'The same zxids stand for different transactions, or the data has no transaction or znode in common with it. A server that was wiped looks the same.',
    remedy: 'If the server has lost its data, restore it. Use a separate repository for another ensemble.',
  },
  'refused.other-host': {
    summary: 'The data may be a clone of the ensemble in the repository.',
    cause: 'It continues the backups, but neither its host nor its server list has a host of the earlier backups.',
    remedy: 'Use a separate repository for a clone. If the server has moved or was renamed, pass --timeline once.',
  },
  'refused.unmounted': {
    summary: 'The volume of the repository is not mounted.',
    cause:
      '/etc/fstab or a mount unit lists a mount point above the repository, so the backup would go to another disk.',
    remedy: 'Mount the volume, or remove its entry if it is gone for good.',
  },
  'refused.unsaved': {
    summary: 'A purge would delete transactions that are not backed up.',
    cause: 'The backups in the repository of the inventory end before the last log that the purge would delete.',
    remedy: 'Run "zkops backup create" first. To purge anyway, and leave a gap in the backups, pass --accept unsaved.',
  },
  'refused.encryption': {
    summary: 'The recipients differ from those of the repository.',
    cause: 'Encryption is chosen when a repository is created, and cannot be changed.',
    remedy: 'Omit --recipient, or create a new repository for the new recipients.',
  },
  'refused.not-restorable': {
    summary: 'The point in time is not in a restorable range.',
    cause: 'It is before the oldest snapshot, in a gap, or after the last archived transaction.',
    remedy: 'Choose a point that "zkops backup ls" lists, or fill the gap with a backup of another member.',
  },
  'refused.discarded': {
    summary: 'The transaction is not part of the committed history.',
    cause: 'A member logged the proposal, but a later leader discarded it or may have discarded it.',
    remedy:
      'Choose a point that "zkops backup ls" lists. A backup of another member can settle an undecided range, and --accept-loss restores such a zxid anyway.',
  },
  'refused.ambiguous-time': {
    summary: 'The time matches two points in the backups.',
    cause: "A leader's clock was set back, or the time is among writes that the next leader discarded.",
    remedy: 'Pass one of the two zxids that the message names to --at.',
  },
  'refused.timeline': {
    summary: 'Several timelines match the point in time.',
    cause: 'The original ensemble and a restored or cloned copy were both backed up to this repository.',
    remedy: 'Select one with --timeline.',
  },
})
