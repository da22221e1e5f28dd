/*
 * The faults of snapshots, epoch files and the length limit that make a start fail. Each message is the one that the
 * server logs, in the wording of its release.
 */

import { hasBehavior } from '../../config/patch-releases.ts'
import { snapshotSkipReason } from '../candidate-snapshot.ts'
import type { NamedSnapshot } from '../data-files.ts'
import type { EpochStart, RefusedEpoch } from './epoch/start.ts'
import type { NamedLog } from './listing.ts'
import type { Refusal } from './log-refusals.ts'
import type { Picked } from './pick-snapshot.ts'
import type { ServerPaths } from './server-paths.ts'
import type { LoaderSettings } from './settings.ts'

/** A server with a negative length limit fails at the first snapshot or log that it reads. */
export function overflowRefusal(
  snapshots: readonly NamedSnapshot[],
  logs: readonly NamedLog[],
  serverPaths: ServerPaths,
  settings: LoaderSettings,
): Refusal | null {
  if (!settings.limitOverflows) return null
  const readsSnapshot = snapshots.some((snapshot) => snapshotSkipReason(snapshot) === undefined)
  const readsLog = settings.trustEmpty && logs.length > 0
  if (!readsSnapshot && !readsLog) return null
  const cause = readsSnapshot ? `Not able to find valid snapshots in ${serverPaths.snapshots}` : 'Unreasonable length'
  return { code: 'data.limit-overflow', message: `java.io.IOException: ${cause}` }
}

/** Null unless the search for a loadable snapshot makes the start fail. */
export function snapshotRefusal(
  { refused, unloaded }: Picked,
  { snapshots }: ServerPaths,
  { release }: LoaderSettings,
): Refusal | null {
  if (refused === null) return null
  if (refused === 'all-failed') {
    const message = `java.io.IOException: Not able to find valid snapshots in ${snapshots}`
    return { code: 'data.no-valid-snapshot', message, file: snapshots }
  }
  const { file, why, message } = unloaded.at(-1)!
  return { code: 'data.snapshot-refused', message: snapshotMessage(message, release) ?? why, file }
}

/** Early releases have no message for missing ACLs. Later ones misspell it as "Incorrent", and the latest correct that. */
function snapshotMessage(message: string | null, release: LoaderSettings['release']): string | null {
  if (message === null) return null
  if (message.endsWith('missing acls') && !hasBehavior(release, 'missingAclsMessage')) {
    return 'java.lang.NullPointerException'
  }
  return hasBehavior(release, 'missingAclsSpelling') ? message.replace('Incorrent', 'Incorrect') : message
}

export function noSnapshotRefusal({ snapshots }: ServerPaths): Refusal {
  const message = 'java.io.IOException: No snapshot found, but there are log entries. Something is broken!'
  return { code: 'data.no-snapshot', message, file: snapshots }
}

/** A directory has the name of the snapshot that a standalone server writes at its start. */
export function blockedSnapshotRefusal(file: string): Refusal {
  return { code: 'data.snapshot-blocked', message: 'Severe unrecoverable error, exiting', file }
}

const EPOCH_CODES: Readonly<Record<RefusedEpoch, string>> = {
  unreadable: 'data.epoch-unreadable',
  hidden: 'data.unreadable',
  'current-behind': 'data.epoch-behind',
  'accepted-behind': 'data.epoch-accepted',
}

export function epochRefusal(
  { why, message, file }: Extract<EpochStart, { outcome: 'refuses' }>,
  settings: LoaderSettings,
): Refusal {
  const exception = why === 'hidden' ? 'FileNotFoundException' : 'IOException'
  return { code: EPOCH_CODES[why], message: `java.io.${exception}: ${epochMessage(message, settings)}`, file }
}

/** Early releases swap the two epochs in this message. */
function epochMessage(message: string, { release }: LoaderSettings): string {
  if (hasBehavior(release, 'acceptedEpochMessage')) return message
  return message.replace(
    /^The (accepted epoch, \w+) is less than the (current epoch, \w+)$/,
    'The $2 is less than the $1',
  )
}
