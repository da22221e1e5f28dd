/* Completes the date of a syslog timestamp such as "Jan 02 03:04:05", which has no year. */

const MONTHS = 'JanFebMarAprMayJunJulAugSepOctNovDec'
const MONTH_NAME_LENGTH = 3
/** A syslog line whose message starts with the server's timestamp. Captures the year and the month. */
const DATED_SYSLOG = /^[A-Z][a-z]{2} +\d\d? \S+ \S+ \S+: \[?(\d{4})-(\d\d)-\d\d[T ]/m
/** Infers the year of a syslog timestamp, which omits it, from the month (0 to 11). */
export type YearOf = (month: number) => number

/**
 * Assumes that syslog timestamps begin at most a month before the first server timestamp in `text`. If there is no
 * server timestamp, the year is `fallback`.
 */
export function syslogYears(text: string, fallback: number): YearOf {
  let hasSearched = false
  let firstDate: RegExpExecArray | null = null
  return (month) => {
    if (!hasSearched) {
      firstDate = DATED_SYSLOG.exec(text)
      hasSearched = true
    }
    if (firstDate === null) return fallback

    // These count the months since January of the year 0.
    const firstMonth = 12 * Number(firstDate[1]) + (Number(firstDate[2]) - 1)
    const earliestMonth = firstMonth - 1
    // The first year in which `month` is not before the earliest month.
    return Math.ceil((earliestMonth - month) / 12)
  }
}

/** Formats the date of a syslog timestamp as YYYY-MM-DD. */
export function syslogDate(monthName: string, day: number, yearOf: YearOf): string {
  const monthIndex = MONTHS.indexOf(monthName) / MONTH_NAME_LENGTH
  return `${yearOf(monthIndex)}-${pad(monthIndex + 1)}-${pad(day)}`
}

function pad(value: number): string {
  return String(value).padStart(2, '0')
}
