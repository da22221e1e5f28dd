/* Selects the repository of a command. Flags take precedence over the `backup` entry of the inventory. */

import type { InventoryBackup } from '../config/inventory/inventory.ts'
import { type Selector, selectorOf } from '../config/inventory/target.ts'
import { findListedTarget } from '../ensemble/inventory/target.ts'
import { ZkopsError } from '../support/errors.ts'

/** The flags that select a repository, as they were passed. */
export interface RepositoryOptions extends Selector {
  readonly repo?: string | undefined
  readonly identity?: string | undefined
  readonly recipients?: readonly string[] | undefined
  readonly endpoint?: string | undefined
}

/** With `--repo`, the inventory is read only if `--ensemble` or `--inventory` is passed too. Throws `usage`. */
export async function backupSettings(options: RepositoryOptions): Promise<InventoryBackup> {
  const { ensemble, inventory } = options
  const usesInventory = ensemble !== undefined || inventory !== undefined || options.repo === undefined
  const target = usesInventory ? await findListedTarget(selectorOf(options)) : undefined
  const inventorySettings = target?.backup
  const repo = options.repo ?? inventorySettings?.repo
  if (repo === undefined) {
    throw new ZkopsError('usage', 'no backup repository specified', {
      missing: 'argument',
      hint: 'Pass --repo DIR or --repo s3://bucket/prefix, or set backup.repo for the ensemble in zkops.yaml.',
    })
  }
  return {
    ...inventorySettings,
    repo,
    identity: options.identity ?? (process.env.ZKOPS_BACKUP_IDENTITY || inventorySettings?.identity),
    recipients: options.recipients ?? inventorySettings?.recipients,
    endpoint: options.endpoint ?? inventorySettings?.endpoint,
  }
}
