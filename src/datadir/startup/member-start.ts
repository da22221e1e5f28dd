/* Predicts the start of a member, for commands that check its files without knowing its release or its host. */

import { releaseOf } from '../../config/release.ts'
import { DEFAULT_JUTE_MAXBUFFER } from '../../formats/txnlog/scan.ts'
import { hex64 } from '../../support/bigint.ts'
import type { Finding } from '../../support/finding.ts'
import { directoryArguments } from '../disk-full.ts'
import type { ReadOptions } from '../read/read-logs.ts'
import type { DataLocation } from '../resolve/input.ts'
import { resolveLayout } from '../resolve/layout.ts'
import { assumedReleaseLine } from '../resolve/releases.ts'
import { resolveServer } from '../resolve/server.ts'
import { predictStart, type Start } from './predict.ts'
import { findServerPaths } from './server-paths.ts'
import { type LoaderSettings, loaderSettings } from './settings.ts'
import { riskFindings } from './tree-risks.ts'

interface MemberStart {
  readonly start: Start
  readonly settings: LoaderSettings
}

/** Like the doctor's prediction, but ignores faults that a copy or another release would explain. Throws `input.*`. */
export async function predictMember(
  location: DataLocation,
  { juteMaxbuffer, signal, progress }: ReadOptions,
): Promise<MemberStart> {
  const { directory: dir, snapshots, logs, layout = resolveLayout({ directory: snapshots, logDir: logs }) } = location
  const jvmFlags = juteMaxbuffer === DEFAULT_JUTE_MAXBUFFER ? [] : [`jute.maxbuffer=${juteMaxbuffer}`]
  const { releases } = await resolveServer(layout, { jvmFlags, signal })
  const release = releaseOf(assumedReleaseLine(releases.value))!
  const serverPaths = { ...findServerPaths({ dir, layout, jvmFlags, role: 'quorum' }, release), snapshots, logs }
  const strictSettings = loaderSettings(release, 'quorum', serverPaths.properties)
  const trustEmpty = strictSettings.trustEmpty || releases.value.includes('3.4')
  const settings = { ...strictSettings, trustEmpty, newTypes: true }
  return { start: await predictStart(serverPaths, { settings, signal, progress }), settings }
}

export interface MemberFaults {
  readonly start: 'serves' | 'breaks-znodes' | 'refuses'
  /** The doctor's findings, except those about the epoch files, which the caller reads itself. */
  readonly faults: readonly Finding[]
}

/** Throws `input.*`. */
export async function memberFaults(location: DataLocation, options: ReadOptions): Promise<MemberFaults> {
  const { directory, snapshots, logs } = location
  const { start, settings } = await predictMember(location, options)
  const remedy = `Run: zkops data doctor ${directoryArguments(directory, snapshots, logs)}`
  const aclFindings = riskFindings(start, settings).filter(({ code }) => code === 'data.acl-undefined')
  const faults = aclFindings.slice(0, 1).map((finding): Finding => ({ ...finding, remedy }))
  if (start.refusal === null) return { start: faults.length === 0 ? 'serves' : 'breaks-znodes', faults }
  const { code, file = directory, message } = start.refusal
  const text = `a server of ${settings.release.name} does not start: ${message}`
  if (!isEpochRefusal(start)) faults.unshift({ code, severity: 'error', message: text, file, remedy })
  return { start: 'refuses', faults }
}

const isEpochRefusal = ({ epochs }: Start): boolean => epochs?.outcome === 'refuses'

/** Returns why the last zxid at startup, and therefore its epoch, cannot be trusted. Undefined if it is verified. */
export function untrustedEpochReason(start: Start): Pick<Finding, 'code' | 'message' | 'file'> | undefined {
  const { refusal, empty, picked, replayed } = start
  if (refusal !== null && !isEpochRefusal(start)) {
    return { ...refusal, message: `${refusal.message}: repair the data first` }
  }
  if (empty || replayed === null) {
    return { code: 'data.empty-start', message: 'there is no data from which to derive an epoch' }
  }
  const damagedLog = replayed.logs.find(({ tail }) => tail === 'damaged')
  if (damagedLog !== undefined) {
    const { file } = damagedLog.log
    return {
      code: damagedLog.findings.at(-1)?.code ?? 'data.hole',
      message: `${file} is damaged: repair the data first`,
      file,
    }
  }
  const [firstGap] = replayed.gaps
  if (firstGap !== undefined) {
    const message = `${hex64(firstGap.first)} to ${hex64(firstGap.last)} are missing: repair the data first`
    return { code: 'data.hole', message, file: firstGap.file }
  }
  const mismatch = replayed.digests.firstMismatch
  if (mismatch !== null) {
    const message = `digests do not match from ${hex64(mismatch.zxid)} on: the logs may be from another history`
    return { code: 'data.digest-mismatch', message }
  }
  // A crash leaves an incomplete snapshot, which is harmless if the logs cover its zxid.
  const file = picked?.unloaded.find(({ how, nameZxid }) => how !== 'skips' || nameZxid > replayed.lastZxid)?.file
  return file === undefined
    ? undefined
    : { code: 'data.snapshot-failed', message: `${file} is damaged: run "zkops data doctor" first`, file }
}
