/* Selects the repository of a command. Flags take precedence over the `backup` entry of the inventory. */

import type { InventoryBackup } from '../config/inventory/inventory.ts'
import { ZkopsError } from '../support/errors.ts'

/** The flags that select a repository, as they were passed. */
export interface RepositoryOptions {
  readonly repo?: string | undefined
  readonly identity?: string | undefined
  readonly recipients?: readonly string[] | undefined
  readonly endpoint?: string | undefined
  /** The `backup` entry of the command's target, if it applies. */
  readonly listed?: InventoryBackup | undefined
}

/** Throws `usage`. */
export function backupSettings({ listed, ...options }: RepositoryOptions): InventoryBackup {
  const repo = options.repo ?? listed?.repo
  if (repo === undefined) {
    throw new ZkopsError('usage', 'no backup repository specified', {
      missing: 'argument',
      hint: 'Pass --repo DIR or --repo s3://bucket/prefix.',
    })
  }
  return {
    ...listed,
    repo,
    identity: options.identity ?? (process.env.ZKOPS_BACKUP_IDENTITY || listed?.identity),
    recipients: options.recipients ?? listed?.recipients,
    endpoint: options.endpoint ?? listed?.endpoint,
  }
}
