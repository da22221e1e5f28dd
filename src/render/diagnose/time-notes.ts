/* The notes of a diagnosis about dates, time zones and clocks. */

import type { DiagnoseResult } from '../../operations/diagnose/result.ts'
import { clockNotes } from './collection.ts'

/** Notes on how the times in the logs were read. */
export function zoneNotes(result: DiagnoseResult): readonly string[] {
  return [...timeCaveats(result), ...knownZoneNotes(result), ...clockNotes(result)]
}

/** Notes on logs without dates or without a time zone. */
export function timeCaveats({ logs }: DiagnoseResult): readonly string[] {
  const notes: string[] = []

  const undatedLogs = logs.filter(({ timeZoneStatus }) => timeZoneStatus === null)
  if (undatedLogs.length > 0) {
    const subject = undatedLogs.length === 1 ? `${undatedLogs[0]!.file} has` : `${undatedLogs.length} logs have`
    notes.push(`${subject} no dates: the events are in file order, and periods without a leader were not checked.`)
  }

  const zonelessLogs = logs.filter(({ timeZoneStatus }) => timeZoneStatus === 'assumed')
  if (zonelessLogs.length > 0) {
    const subset = zonelessLogs.length === 1 ? `${zonelessLogs[0]!.file} names` : `${zonelessLogs.length} logs name`
    const subject = zonelessLogs.length === logs.length ? 'The logs name' : subset
    notes.push(`${subject} no time zone, so UTC is assumed. Pass --time-zone if the servers use another.`)
  }

  return notes
}

function knownZoneNotes({ logs }: DiagnoseResult): readonly string[] {
  const zones = (status: string): string =>
    [...new Set(logs.filter((log) => log.timeZoneStatus === status).map((log) => log.timeZone))].join(', ')
  const notes: string[] = []
  if (zones('given')) notes.push(`Times without a zone were read as ${zones('given')} (--time-zone).`)
  if (zones('inferred')) notes.push(`Time zone shown by the log lines or their wrappers: ${zones('inferred')}.`)
  if (zones('collected')) notes.push(`Time zone of the members: ${zones('collected')}.`)
  return notes
}
