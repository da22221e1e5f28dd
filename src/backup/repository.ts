/* Opens or creates a repository, and reads and writes its documents. */

import { randomBytes } from 'node:crypto'
import type { InventoryBackup } from '../config/inventory/inventory.ts'
import { ZkopsError } from '../support/errors.ts'
import { quoted } from '../support/shell-words.ts'
import { warn } from '../support/warn.ts'
import {
  decryptor,
  encryptor,
  identityVariableHint,
  recipientsText,
  requireDecryptable,
  type Transform,
  UNKNOWN_RECIPIENT,
} from './encryption.ts'
import { FlagHintError } from './flag-hint-error.ts'
import { encodeDocument, type RepositoryDocument, readDocument } from './format.ts'
import { recoverRootDocument } from './recover-root.ts'
import { listAll, type ObjectStore } from './store/object-store.ts'
import { openStore } from './store/open.ts'

const ROOT_KEY = 'repository.json'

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

export const randomId = (): string => randomBytes(8).toString('hex')

/** Returns a unique name that sorts chronologically. */
export const timestampedName = (timeMs = Date.now()): string =>
  `${new Date(timeMs).toISOString().replace(/[-:.]/g, '')}-${randomId()}`

interface Access {
  readonly signal?: AbortSignal | undefined
  /** Creates the repository if it does not exist. */
  readonly create?: boolean
  /** Checks the recipients and rebuilds a lost repository.json. `create` implies it. */
  readonly write?: boolean
}

type WriteAccess = Required<Pick<Access, 'create' | 'write'>>

interface OpenedRoot extends Pick<Repository, 'isRootKnown' | 'isNew'> {
  readonly document: RepositoryDocument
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
  const root = await openRoot(store, requestedRecipients, { write, create })
  if (root === undefined) throw noRepositoryError(store, settings, write)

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

/** Reads, reconstructs or creates repository.json. Undefined if there is no repository and none is to be created. */
async function openRoot(
  store: ObjectStore,
  requestedRecipients: readonly string[],
  { write, create }: WriteAccess,
): Promise<OpenedRoot | undefined> {
  const storedRoot = await readRoot(store)
  if (storedRoot !== undefined) return { document: storedRoot, isRootKnown: true, isNew: false }

  const reconstructedRoot = await inferLostRoot(store, requestedRecipients, write)
  if (reconstructedRoot === undefined) {
    if (!create) return undefined
    const newRoot = await writeRoot(store, undefined, requestedRecipients)
    return { ...newRoot, isRootKnown: true }
  }

  // The repository exists but has lost repository.json. A writer stores it again; a reader keeps it only in memory.
  const rebuiltRoot = write || create ? await writeRoot(store, reconstructedRoot, requestedRecipients) : undefined
  warnOfLostRoot(`${store.location}/${ROOT_KEY}`, { isRebuilt: write })
  return { document: rebuiltRoot?.document ?? reconstructedRoot, isRootKnown: write, isNew: false }
}

function warnOfLostRoot(file: string, { isRebuilt }: { readonly isRebuilt: boolean }): void {
  if (isRebuilt) warn(`${file} was missing, and has been rebuilt.`)
  else warn(`${file} is missing. The next backup rebuilds it.`)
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

function readRoot(store: ObjectStore): Promise<RepositoryDocument | undefined> {
  return readDocument<RepositoryDocument>(store, ROOT_KEY)
}

/** Rebuilds a lost repository.json, or creates one in an empty location. Throws `refused.not-empty`. */
async function writeRoot(
  store: ObjectStore,
  reconstructedRoot: RepositoryDocument | undefined,
  recipients: readonly string[],
): Promise<{ document: RepositoryDocument; isNew: boolean }> {
  let isNew = false
  if (reconstructedRoot !== undefined) {
    await store.putIfAbsent(ROOT_KEY, encodeDocument(reconstructedRoot))
  } else if (!(await isOccupied(store))) {
    requireDecryptable(recipients)
    isNew = await store.putIfAbsent(ROOT_KEY, encodeDocument({ id: randomId(), createdMs: Date.now(), recipients }))
  }

  // Another writer may have created the repository in the meantime.
  const document = await readRoot(store)
  if (document === undefined) {
    throw new ZkopsError('refused.not-empty', `${store.location} is not empty and has no ${ROOT_KEY}`, {
      hint: 'Pass an existing repository, or a new or empty location, to --repo.',
    })
  }
  return { document, isNew }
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

/**
 * Infers the content of a lost repository.json from the other objects, without writing it. Returns undefined if there
 * is no repository. Throws `refused.encryption` if a writer cannot determine the recipients.
 */
async function inferLostRoot(
  store: ObjectStore,
  requestedRecipients: readonly string[],
  write: boolean,
): Promise<RepositoryDocument | undefined> {
  const recoveredRoot = await recoverRootDocument(store)
  if (recoveredRoot === undefined) return undefined
  const { id = randomId(), createdMs, recipients, isEncrypted } = recoveredRoot
  if (recipients !== undefined || !isEncrypted) return { id, createdMs, recipients: recipients ?? [] }
  // The data is encrypted to unknown recipients. A reader needs only its identity, but a writer must name them.
  if (!write) return { id, createdMs, recipients: [UNKNOWN_RECIPIENT] }
  requireDecryptable(requestedRecipients)
  if (requestedRecipients.length > 0) return { id, createdMs, recipients: requestedRecipients }
  throw new ZkopsError(
    'refused.encryption',
    `${store.location} is encrypted, and its ${ROOT_KEY} with the recipients is missing`,
    {
      hint: 'Pass the original recipients to "zkops backup create --recipient" once, to rebuild the file.',
    },
  )
}

/**
 * Checks that the location still holds this repository, and rebuilds repository.json if only that is lost. Throws
 * `stopped.output` if the repository has been unmounted, deleted or replaced.
 */
export async function requirePresent(repository: Repository): Promise<void> {
  const { id, createdMs, recipients, store } = repository
  const document = await readRoot(store)
  if (document?.id === id) return
  const recoveredRoot = document === undefined ? await recoverRootDocument(store) : undefined
  // The manifests of earlier releases have no repository id, so they are assumed to belong to this repository.
  const hasOwnManifests = recoveredRoot !== undefined && (recoveredRoot.id === undefined || recoveredRoot.id === id)
  if (hasOwnManifests && !(await hasOnlyStrayWrite(store))) {
    await store.putIfAbsent(ROOT_KEY, encodeDocument({ id, createdMs, recipients }))
    return warnOfLostRoot(repository.name(ROOT_KEY), { isRebuilt: true })
  }
  const why = document === undefined ? `its ${ROOT_KEY} has disappeared` : 'it now contains another repository'
  throw new ZkopsError('stopped.output', `cannot write to ${store.location}: ${why}`, {
    hint: 'Mount the repository again, or restart the archiver to use the location as it is now.',
  })
}

/** A write that raced with an unmount leaves at most one manifest, and no timeline, in the empty mount point. */
async function hasOnlyStrayWrite(store: ObjectStore): Promise<boolean> {
  const keys = (await listAll(store, '')).map(({ key }) => key)
  return keys.filter((key) => key.startsWith('manifests/') || key.endsWith('/timeline.json')).length < 2
}

async function isOccupied(store: ObjectStore): Promise<boolean> {
  for await (const _ of store.list('')) return true
  return false
}
