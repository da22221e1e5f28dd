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
import { isCode, isKind, ZkopsError } from '../../support/errors.ts'
import type { Finding } from '../../support/finding.ts'
import { Archiver, type ArchiverOptions, LAST_PASS_MS, REPEAT_FINDING_MS } from './archiver.ts'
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
  const settings = await backupSettings(options.repository)
  // After the stop signal, the last pass has LAST_PASS_MS to finish before its work is aborted too.
  const workController = new AbortController()
  options.signal.addEventListener('abort', () =>
    setTimeout(() => workController.abort(options.signal.reason), LAST_PASS_MS).unref(),
  )
  const openSource = async (): Promise<Source> => {
    const candidate = await localSource(options, workController.signal)
    await candidate.list()
    return candidate
  }

  // An unattended archiver may start before the server creates its directories. In other cases, fail at once.
  const source = await (options.noCreate ? retryUntilAvailable(openSource, options) : openSource())
  let archiver: Archiver | undefined
  let isComplete = false
  let failureReason = 'the logs could not be read completely'
  const runArchiver = async (repository: Repository): Promise<void> => {
    if (repository.isNew) options.onCreated(repository)
    options.onStart(source.label, repository.store.location)
    archiver = new Archiver(new Catalog(repository, true), source, options, workController.signal)
    isComplete = await runPasses(archiver, options)
  }

  const runInRepository = (): Promise<void> =>
    withRepository(settings, { signal: workController.signal, write: true, create: !options.noCreate }, runArchiver)
  try {
    await retryUntilAvailable(runInRepository, options).catch((error) => {
      // An expected error after the stop signal is not thrown, but reported below as unsaved transactions.
      if (!options.signal.aborted || !(error instanceof ZkopsError)) throw error
      // A member without transactions leaves nothing unsaved.
      isComplete = error instanceof EmptySourceError
      failureReason = workController.signal.aborted ? `it took more than ${LAST_PASS_MS / 1000} s` : error.message
    })
    if (!isComplete) options.onFinding(await unsavedFinding(source, archiver?.storedZxid, failureReason))
    return isComplete
  } finally {
    await archiver?.close()
    await source.close()
  }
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
      archiver.report(backupFinding('backup.retrying', 'error', `${error.message}; retrying`))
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

/** Retries startup on the errors that a running archiver retries, because an exiting sidecar makes its pod unready. */
async function retryUntilAvailable<T>(
  attempt: () => Promise<T>,
  { signal, intervalMs, onFinding }: ArchiveOptions,
): Promise<T> {
  let lastReportedMs = 0
  while (true) {
    try {
      return await attempt()
    } catch (error) {
      if (signal.aborted || !isTransient(error)) throw error
      if (Date.now() - lastReportedMs >= REPEAT_FINDING_MS) {
        lastReportedMs = Date.now()
        onFinding(backupFinding('backup.retrying', 'error', `${error.message}; retrying`))
      }
      // If the stop signal ends the wait, the last attempt's error is thrown instead of the abort.
      await sleep(intervalMs, undefined, { signal }).catch(() => Promise.reject(error))
    }
  }
}

function isTransient(error: unknown): error is ZkopsError {
  if (error instanceof EmptySourceError) return true
  if (!(error instanceof ZkopsError) || isCode(error, 'input.repository-version')) return false
  return (['input', 'server', 'stopped', 'environment'] as const).some((kind) => isKind(error, kind))
}
