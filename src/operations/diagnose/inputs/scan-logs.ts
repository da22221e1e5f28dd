/*
 * Scans log files, one at a time, into a shared store of events. Only a collected log has an origin, which gives the
 * time zone and the clock offset of its host.
 */

import { statOf } from '../../../datadir/resolve/stores.ts'
import { type ByteSource, openSource } from '../../../io/byte-source.ts'
import { EventStore } from '../../../serverlog/event-store.ts'
import { type ScannedLog, scanLog } from '../../../serverlog/read.ts'
import { isKind } from '../../../support/errors.ts'
import { type TimeZone, timeZoneOf } from '../../../support/time-zone.ts'
import type { DiagnosisFinding } from '../result.ts'
import { incomplete } from './inputs.ts'
import type { LogOptions, LogOrigin } from './server-logs.ts'

/** A log that cannot be read, or only in part, becomes a finding. */
export async function scanLogs(
  files: readonly string[],
  origins: ReadonlyMap<string, LogOrigin>,
  { timeZone, signal, progress }: LogOptions,
): Promise<{ store: EventStore; scanned: ScannedLog[]; findings: DiagnosisFinding[] }> {
  const store = new EventStore()
  const scanned: ScannedLog[] = []
  const findings: DiagnosisFinding[] = []
  let bytesRead = 0
  // A read error, as in a truncated archive, counts as the end of the file, so that the lines before it are kept.
  const readUntilDamage = async (file: string, source: ByteSource, into: Uint8Array): Promise<number> => {
    try {
      const count = await source.read(into)
      bytesRead += count
      progress.update(bytesRead)
      return count
    } catch (error) {
      if (!isKind(error, 'input')) throw error
      const isAlreadyReported = findings.at(-1)?.file === file
      if (!isAlreadyReported) {
        findings.push(incomplete('info', `the log was read only in part: ${error.message}`, file))
      }
      return 0
    }
  }

  progress.start('reading server logs', undefined, 'bytes')
  for (const file of files) {
    try {
      await using source = await openSource(file, signal)
      const read = (into: Uint8Array): Promise<number> => readUntilDamage(file, source, into)
      const origin = origins.get(file)
      // Syslog timestamps have no year.
      const year = origin?.year ?? (statOf(file)?.mtime ?? new Date()).getUTCFullYear()
      const zone = timeZone?.zone ?? hostZoneOf(origin)
      const clockOffsetMs = origin?.clockOffsetMs ?? 0
      scanned.push(await scanLog(file, read, { store, zone, year, clockOffsetMs }))
    } catch (error) {
      if (!isKind(error, 'input')) throw error
      findings.push(incomplete('warning', error.message, file))
    }
  }
  progress.finish()
  return { store, scanned, findings }
}

export function hostZoneOf(origin: LogOrigin | undefined): TimeZone | undefined {
  return origin?.timeZone ? timeZoneOf(origin.timeZone) : undefined
}
