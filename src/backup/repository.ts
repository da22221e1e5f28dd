/* Opens a backup repository, checks its recipients, and provides the decryption of its objects. */

import { resolve } from 'node:path'
import type { InventoryBackup } from '../config/inventory/inventory.ts'
import { ZkopsError } from '../support/errors.ts'
import { quoted } from '../support/shell-words.ts'
import { decryptor, encryptor, identityVariableHint, recipientsText, type Transform } from './encryption.ts'
import { FlagHintError } from './flag-hint-error.ts'
import type { RepositoryDocument } from './format.ts'
import { openRoot, ROOT_KEY, type WriteAccess } from './root-document.ts'
import type { ObjectStore } from './store/object-store.ts'
import { openStore } from './store/open.ts'
import { isS3Url } from './store/s3-location.ts'

export interface Repository extends RepositoryDocument {
  readonly store: ObjectStore
  /** The path or URL of an object, for messages. */
  name(key: string): string
  /** Whether data objects can be read: the repository is not encrypted, or an identity was passed. */
  readonly readable: boolean
  /** False if repository.json is lost, in which case the id and recipients are placeholders. */
  readonly isRootKnown: boolean
  /** Whether the repository was created when it was opened. */
  readonly isNew: boolean
  /** Throws `input.identity`. Returns undefined if the repository is not encrypted. */
  decryption(): Promise<Transform | undefined>
}

interface Access {
  readonly signal?: AbortSignal | undefined
  /** Creates the repository if it does not exist. */
  readonly create?: boolean
  /** Checks the recipients and rebuilds a lost repository.json. `create` implies it. */
  readonly write?: boolean
}

export async function withRepository<T>(
  settings: InventoryBackup,
  { signal, create = false, write = create }: Access,
  work: (repository: Repository) => Promise<T>,
): Promise<T> {
  const store = await openStore(settings, signal)
  try {
    return await work(await openRepository(store, settings, { write, create }))
  } finally {
    store.close()
  }
}

/** Throws `input.no-repository`, `input.repository-version`, `refused.*` and the errors of the store. */
async function openRepository(
  store: ObjectStore,
  settings: InventoryBackup,
  { write, create }: WriteAccess,
): Promise<Repository> {
  const name = (key: string): string => `${store.location}/${key}`

  const requestedRecipients = [...new Set(settings.recipients?.map((recipient) => recipient.trim()))].sort()
  // Building an encryptor validates the recipients before anything is written.
  if (write && requestedRecipients.length > 0) await encryptor(requestedRecipients)
  if (create) await requireMounted(settings)
  const root = await openRoot(store, requestedRecipients, { write, create })
  if (root === undefined) throw noRepositoryError(store, settings, write)
  // An earlier release may have created a repository on the disk below the mount point.
  if (write && !create) await requireMounted(settings)

  const { id, createdMs, recipients } = root.document
  if (write) requireSameRecipients(store, recipients, requestedRecipients)
  const readable = recipients.length === 0 || settings.identity !== undefined
  return {
    id,
    createdMs,
    recipients,
    store,
    name,
    readable,
    isRootKnown: root.isRootKnown,
    isNew: root.isNew,
    decryption: createLazyDecryption(store, recipients, settings),
  }
}

async function requireMounted({ repo }: InventoryBackup): Promise<void> {
  if (isS3Url(repo)) return
  const { unmountedAbove } = await import('../datadir/access/local-files.ts')
  const mountPoint = unmountedAbove(resolve(repo))
  if (mountPoint === undefined) return
  throw new ZkopsError('refused.unmounted', `cannot write to ${repo}: its volume ${mountPoint} is not mounted`, {
    hint: `If that volume is gone for good, remove it from /etc/fstab. Otherwise run as root: mount ${quoted(mountPoint)}`,
  })
}

function requireSameRecipients(store: ObjectStore, recipients: readonly string[], requested: readonly string[]): void {
  if (requested.length === 0 || requested.join() === recipients.join()) return
  const state = recipients.length === 0 ? 'is not encrypted' : `is encrypted to ${recipients.join(', ')}`
  throw new ZkopsError('refused.encryption', `cannot change the recipients: ${store.location} ${state}`, {
    hint: 'Omit the recipients, or pass a new location to --repo.',
  })
}

/** The identity file is read only once a data object is needed. */
function createLazyDecryption(
  store: ObjectStore,
  recipients: readonly string[],
  settings: InventoryBackup,
): Repository['decryption'] {
  let pendingDecryptor: Promise<Transform> | undefined
  return async () => {
    if (recipients.length === 0) return undefined
    if (settings.identity === undefined) {
      throw new FlagHintError('input.identity', `${store.location} is encrypted, and no identity was passed`, {
        hint: `Pass the identity file of ${recipientsText(recipients)} to --identity, or set ZKOPS_BACKUP_IDENTITY to it.`,
        hintWithoutFlags: identityVariableHint(recipients),
      })
    }
    pendingDecryptor ??= decryptor(settings.identity, recipients)
    return pendingDecryptor
  }
}

function noRepositoryError(store: ObjectStore, settings: InventoryBackup, write: boolean): ZkopsError {
  const firstBackupAdvice = `create the first backup: zkops backup create DIR --repo ${quoted(settings.repo)}`
  return new FlagHintError(
    'input.no-repository',
    `${store.location} is not a backup repository: it has no ${ROOT_KEY}`,
    {
      hint: `Check --repo${write ? ' and that its volume is mounted' : ''}, or ${firstBackupAdvice}`,
      hintWithoutFlags: `Check the path, or ${firstBackupAdvice}`,
    },
  )
}
