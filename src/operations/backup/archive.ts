/*
 * backup archive: repeats the steps of `backup create` from the last position. All durable state is in the
 * repository, so after any failure, truncation or change of epoch the archiver identifies the member and starts again.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { Catalog } from '../../backup/catalog.ts'
import { backupFinding } from '../../backup/findings.ts'
import { type Repository, withRepository } from '../../backup/repository.ts'
import { backupSettings, type RepositoryOptions } from '../../backup/settings.ts'
import type { LayoutOptions } from '../../datadir/resolve/layout.ts'
import { hex64 } from '../../support/bigint.ts'
import { ZkopsError } from '../../support/errors.ts'
import type { Finding } from '../../support/finding.ts'
import { isTransient, retryFinding, retryUntilAvailable } from './archive-retry.ts'
import { Archiver, type ArchiverOptions, LAST_PASS_MS } from './archiver.ts'
import { lastLoggedZxid } from './ship/records.ts'
import { EmptySourceError } from './ship/timeline-matcher.ts'
import { localSource } from './source/local.ts'
import type { Source } from './source/source.ts'

export interface ArchiveOptions extends LayoutOptions, ArchiverOptions {
  readonly repository: RepositoryOptions
  /** Stops the archiver after a final pass. */
  readonly signal: AbortSignal
  /** Waits for the repository and the data directory if they do not exist. */
  readonly noCreate: boolean
  readonly onCreated: (repository: Repository) => void
  readonly onStart: (source: string, repository: string) => void
}

/** Runs until the signal fires. Returns whether the last pass stored everything. Throws if it cannot start, or if the data is refused. */
export async function archive(options: ArchiveOptions): Promise<boolean> {
  const settings = backupSettings(options.repository)
  const workSignal = delayedSignal(options.signal, LAST_PASS_MS)
  const source = await openSource(options, workSignal)

  let archiver: Archiver | undefined
  const access = { signal: workSignal, write: true, create: !options.noCreate }
  const runArchiver = async (repository: Repository): Promise<LastPass> => {
    if (repository.isNew) options.onCreated(repository)
    options.onStart(source.label, repository.store.location)
    archiver = new Archiver(new Catalog(repository, true), source, options, workSignal)
    if (await runPasses(archiver, options)) return { isComplete: true }
    return { isComplete: false, why: 'the logs could not be read completely' }
  }

  try {
    const run = retryUntilAvailable(() => withRepository(settings, access, runArchiver), options)
    const lastPass = await run.catch((error) => lastPassOrThrow(error, options.signal, workSignal))
    if (!lastPass.isComplete) options.onFinding(await unsavedFinding(source, archiver?.storedZxid, lastPass.why))
    return lastPass.isComplete
  } finally {
    await archiver?.close()
    await source.close()
  }
}

/** The outcome of the pass that follows the stop signal. */
type LastPass = { readonly isComplete: true } | { readonly isComplete: false; readonly why: string }

/** Fires `delayMs` after the stop signal, which gives the last pass time to finish before its work is aborted. */
function delayedSignal(stopSignal: AbortSignal, delayMs: number): AbortSignal {
  const controller = new AbortController()
  stopSignal.addEventListener('abort', () => setTimeout(() => controller.abort(stopSignal.reason), delayMs).unref())
  return controller.signal
}

function openSource(options: ArchiveOptions, workSignal: AbortSignal): Promise<Source> {
  const openAndList = async (): Promise<Source> => {
    const source = await localSource(options, workSignal)
    await source.list()
    return source
  }
  // An unattended archiver may start before the server creates its directories. In other cases, fail at once.
  return options.noCreate ? retryUntilAvailable(openAndList, options) : openAndList()
}

/** An expected error after the stop signal is not thrown, but reported as unsaved transactions. */
function lastPassOrThrow(error: unknown, stopSignal: AbortSignal, workSignal: AbortSignal): LastPass {
  if (!stopSignal.aborted || !(error instanceof ZkopsError)) throw error
  const why = workSignal.aborted ? `it took more than ${LAST_PASS_MS / 1000} s` : error.message
  // A member without transactions leaves nothing unsaved.
  return error instanceof EmptySourceError ? { isComplete: true } : { isComplete: false, why }
}

/** Runs a pass in each interval, and one more after the stop signal. Returns whether that one stored everything. */
async function runPasses(archiver: Archiver, { signal, intervalMs }: ArchiveOptions): Promise<boolean> {
  while (true) {
    const isLast = signal.aborted
    const startedMs = performance.now()
    try {
      const isComplete = await archiver.pass(isLast)
      if (isLast) return isComplete
    } catch (error) {
      await archiver.detach()
      if (isLast || !isTransient(error)) throw error
      archiver.report(retryFinding(error))
    }
    const remainingMs = intervalMs - (performance.now() - startedMs)
    await sleep(Math.max(0, remainingMs), undefined, { signal }).catch(() => {})
  }
}

async function unsavedFinding(source: Source, storedZxid: bigint | undefined, why: string): Promise<Finding> {
  const lastZxid = await lastLoggedZxid(source).catch(() => undefined)
  const lossText = unsavedText(storedZxid, lastZxid)
  return backupFinding('backup.unsaved', 'error', `the last pass failed: ${why}; ${lossText}`, {
    evidence: { storedZxid, lastZxid },
  })
}

/** Describes what the backup lacks. Either zxid is undefined if it is unknown. */
function unsavedText(storedZxid: bigint | undefined, lastZxid: bigint | undefined): string {
  const after = storedZxid === undefined ? '' : ` after ${hex64(storedZxid)}`
  if (lastZxid === undefined) return `any transactions${after} are not backed up`
  if (lastZxid === storedZxid) return `the transactions up to ${hex64(lastZxid)} were stored before`
  const verb = storedZxid === undefined ? 'may not be' : 'are not'
  return `the transactions${after} up to ${hex64(lastZxid)} ${verb} backed up`
}
