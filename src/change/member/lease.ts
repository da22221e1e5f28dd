/*
 * A file on the member that keeps a second operator out, also without a quorum for the lock znode. Every script that
 * writes checks and renews it, so a process whose lease was taken over changes nothing more.
 */
import { uptime } from 'node:os'
import { join } from 'node:path'
import { type Refusal, refusal, throwIfRefused } from '../../support/change.ts'
import { nullUnlessFatal } from '../../support/errors.ts'
import { call } from '../../support/shell-words.ts'
import { isFromOtherBoot } from '../ensemble/author.ts'
import { holderOf, holderText, isStaleHolder, ownHolder } from '../ensemble/lock-znode.ts'
import { UNDO_DIRECTORY } from '../files/undo-bundle.ts'
import type { FileEdits, MemberCopy } from './edits.ts'
import { type DataHost, ownerAndMode, runOnHost } from './host.ts'
import { type HostFiles, inspectHost } from './host-files.ts'

const EXPIRY_MINUTES = 15
const RELEASE_TIMEOUT_MS = 30_000

export function leaseRefusal({ lease, lockedBy, entries, nowMs }: HostFiles, dataDir: string): Refusal | null {
  if (lockedBy !== undefined) return refusal('busy', `zkops process ${lockedBy} on the member is changing ${dataDir}`)
  const file = join(dataDir, UNDO_DIRECTORY, '.lease')
  const holder = holderOf(Buffer.from(lease ?? ''))
  const ageMs = nowMs - (entries.get(file)?.mtimeMs ?? nowMs)
  if (holder === 'unknown' || isStaleHolder(holder) || ageMs > EXPIRY_MINUTES * 60_000) return null
  // A lease that was renewed during this boot belongs to another machine with the same name.
  if (isFromOtherBoot(holder) && ageMs > 1000 * uptime()) return null
  const expiry = `If that process has ended, its lease (${file}) expires within ${EXPIRY_MINUTES} minutes`
  return refusal('busy', `${dataDir} is being changed by ${holderText(holder)}. ${expiry}`)
}

/** For a plan that takes no lease. Throws `refused.*` if another change is running, or has run since `files` were read. */
export async function requireNoChange({ host, files }: MemberCopy, signal: AbortSignal): Promise<void> {
  const currentFiles = await inspectHost(host, signal)
  const hasSameBundles = [...currentFiles.manifests.keys()].join() === [...files.manifests.keys()].join()
  const movedRefusal = refusal('moved', `another change was made to ${host.dataDir} after this one was planned`)
  throwIfRefused(leaseRefusal(currentFiles, host.dataDir) ?? (hasSameBundles ? null : movedRefusal))
}

/** Also creates the missing directories. At the end, the lease and all staged files are removed. Throws as `runOnHost`. */
export async function withLease<T>(
  { host, files, directories }: Pick<FileEdits, 'host' | 'files' | 'directories'>,
  kind: string,
  signal: AbortSignal,
  work: (host: DataHost) => Promise<T>,
): Promise<T> {
  const leasedHost = { ...host, lease: JSON.stringify(ownHolder(kind)) }
  const lines = [
    ...directories.map((entry) => call('set_directory', entry.path, ...ownerAndMode(entry))),
    call('acquire', files.lease ?? ''),
  ]
  try {
    await runOnHost(leasedHost, { lines }, signal)
    return await work(leasedHost)
  } finally {
    const release = { lines: ['release'], timeoutMs: RELEASE_TIMEOUT_MS }
    await runOnHost(leasedHost, release, new AbortController().signal).catch(nullUnlessFatal)
  }
}
