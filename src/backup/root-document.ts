/*
 * The root of a repository is its repository.json, which holds its id and the recipients of its encryption. If only
 * that file is lost, the repository stays usable: the content is inferred from the other objects, and a writer stores
 * it again.
 */

import { ZkopsError } from '../support/errors.ts'
import { warn } from '../support/warn.ts'
import { requireDecryptable, UNKNOWN_RECIPIENT } from './encryption.ts'
import { encodeDocument, type RepositoryDocument, readDocument } from './format.ts'
import { recoverRootDocument } from './recover-root.ts'
import type { Repository } from './repository.ts'
import { listAll, type ObjectStore } from './store/object-store.ts'
import { randomId } from './unique-names.ts'

export const ROOT_KEY = 'repository.json'

export interface WriteAccess {
  /** A repository is created if there is none. */
  readonly create: boolean
  /** The caller will store objects, so it needs the real recipients. */
  readonly write: boolean
}

interface OpenedRoot extends Pick<Repository, 'isRootKnown' | 'isNew'> {
  readonly document: RepositoryDocument
}

/** Reads, reconstructs or creates repository.json. Undefined if there is no repository and none is to be created. */
export async function openRoot(
  store: ObjectStore,
  requestedRecipients: readonly string[],
  { write, create }: WriteAccess,
): Promise<OpenedRoot | undefined> {
  const storedRoot = await readRoot(store)
  if (storedRoot !== undefined) return { document: storedRoot, isRootKnown: true, isNew: false }

  const reconstructedRoot = await inferLostRoot(store, requestedRecipients, write)
  if (reconstructedRoot === undefined) return create ? createRoot(store, requestedRecipients) : undefined

  // The repository exists but has lost repository.json. A writer stores it again; a reader keeps it only in memory.
  const rebuiltRoot = write || create ? await rebuildRoot(store, reconstructedRoot) : undefined
  warnOfLostRoot(`${store.location}/${ROOT_KEY}`, { isRebuilt: write })
  return { document: rebuiltRoot ?? reconstructedRoot, isRootKnown: write, isNew: false }
}

function readRoot(store: ObjectStore): Promise<RepositoryDocument | undefined> {
  return readDocument<RepositoryDocument>(store, ROOT_KEY)
}

/** Creates repository.json if the location is empty. Throws `refused.not-empty`. */
async function createRoot(store: ObjectStore, recipients: readonly string[]): Promise<OpenedRoot> {
  let isNew = false
  if (!(await isOccupied(store))) {
    requireDecryptable(recipients)
    isNew = await store.putIfAbsent(ROOT_KEY, encodeDocument({ id: randomId(), createdMs: Date.now(), recipients }))
  }
  return { document: await requireRoot(store), isRootKnown: true, isNew }
}

async function rebuildRoot(store: ObjectStore, document: RepositoryDocument): Promise<RepositoryDocument> {
  await store.putIfAbsent(ROOT_KEY, encodeDocument(document))
  return requireRoot(store)
}

/** Reads repository.json back, because another writer may have stored its own first. Throws `refused.not-empty`. */
async function requireRoot(store: ObjectStore): Promise<RepositoryDocument> {
  const document = await readRoot(store)
  if (document === undefined) {
    throw new ZkopsError('refused.not-empty', `${store.location} is not empty and has no ${ROOT_KEY}`, {
      hint: 'Pass an existing repository, or a new or empty location, to --repo.',
    })
  }
  return document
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
      hint: 'Pass the original recipients to "zkops backup create --recipient KEY" once, to rebuild the file.',
    },
  )
}

function warnOfLostRoot(file: string, { isRebuilt }: { readonly isRebuilt: boolean }): void {
  if (isRebuilt) warn(`${file} was missing, and has been rebuilt.`)
  else warn(`${file} is missing. The next backup rebuilds it.`)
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
