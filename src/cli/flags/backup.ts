import * as Flags from '@oclif/core/flags'
import { selectorOf } from '../../support/selector.ts'
import type { Resolver } from '../../target/resolver.ts'
import { fileFlag, inGroup, textFlag } from './common.ts'
import type { InputFlags } from './input.ts'

export const REPO = inGroup('REPOSITORY', {
  repo: textFlag('Backup repository: a directory or s3://bucket/prefix.', '<repo>'),
  's3-endpoint': textFlag('URL of an S3-compatible service, such as MinIO.', '<url>'),
})

/** For commands that read the data in a repository, and not only its metadata. */
export const IDENTITY = inGroup('REPOSITORY', {
  identity: fileFlag({ summary: 'File with the age identity (private key) of an encrypted repository.' }),
})

export const TIMELINE = inGroup('REPOSITORY', {
  timeline: Flags.integer({ summary: 'Timeline to read (default: the newest that has the point in time).', min: 1 }),
})

export const BACKUP_SOURCE = {
  ...REPO,
  repo: { ...REPO.repo, summary: 'Backup repository to read instead of files: a directory or s3://bucket/prefix.' },
  ...IDENTITY,
  ...TIMELINE,
}

type RepositoryFlags = Pick<
  InputFlags,
  'repo' | 's3-endpoint' | 'identity' | 'ensemble' | 'inventory' | 'connect' | 'sudo'
> & {
  readonly recipient?: string[] | undefined
}

/** Converts the flags to options for `backupSettings`. With --repo, the inventory is read only if a flag names it. */
export async function repositoryOptions(flags: RepositoryFlags, targets: Resolver) {
  const { repo, identity, recipient, ensemble, inventory } = flags
  const usesInventory = ensemble !== undefined || inventory !== undefined || repo === undefined
  const listed = usesInventory ? await targets.listedBackup(selectorOf(flags)) : undefined
  return { repo, endpoint: flags['s3-endpoint'], identity, recipients: recipient, listed }
}
