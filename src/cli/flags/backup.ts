import * as Flags from '@oclif/core/flags'
import { fileFlag } from './common.ts'

const GROUP = { helpGroup: 'REPOSITORY' } as const

export const REPO = {
  repo: Flags.string({
    summary: 'Backup repository: a directory or s3://bucket/prefix.',
    helpValue: '<repo>',
    ...GROUP,
  }),
  's3-endpoint': Flags.string({
    summary: 'URL of an S3-compatible service, such as MinIO.',
    helpValue: '<url>',
    ...GROUP,
  }),
}

/** For commands that read the data in a repository, and not only its metadata. */
export const IDENTITY = {
  identity: fileFlag({ summary: 'File with the age identity (private key) of an encrypted repository.', ...GROUP }),
}

export const TIMELINE = {
  timeline: Flags.integer({
    summary: 'Timeline to read (default: the newest that has the point in time).',
    ...GROUP,
    min: 1,
  }),
}

export const BACKUP_SOURCE = {
  ...REPO,
  repo: { ...REPO.repo, summary: 'Backup repository to read instead of files: a directory or s3://bucket/prefix.' },
  ...IDENTITY,
  ...TIMELINE,
}

interface RepositoryFlags {
  readonly repo: string | undefined
  readonly 's3-endpoint'?: string | undefined
  readonly identity?: string | undefined
  readonly recipient?: string[] | undefined
  readonly ensemble?: string | undefined
  readonly inventory?: string | undefined
}

/** Converts the flags to options for `backupSettings`. */
export function repositoryOptions(flags: RepositoryFlags) {
  const { repo, identity, recipient, ensemble, inventory } = flags
  return { repo, endpoint: flags['s3-endpoint'], identity, recipients: recipient, ensemble, inventory }
}
