/*
 * Formats a time as java.text.DateFormat does with date style SHORT and time style LONG in an English JVM up to 19, in
 * the local time zone: `11/24/26, 1:22:58 PM UTC`.
 */

/** English locales whose time zone abbreviations match Java's. en-US has only the American ones. */
const LOCALES = ['en-US', 'en-GB', 'en-AU', 'en-CA', 'en-IN', 'en-NZ', 'en-ZA']

/** Abbreviations that Java has but ICU's English locales lack, for standard time only. */
const NAMES: Readonly<Record<string, string>> = {
  'America/Argentina/Buenos_Aires': 'ART',
  'America/Bogota': 'COT',
  'America/Buenos_Aires': 'ART',
  'America/Caracas': 'VET',
  'America/Lima': 'PET',
  'America/Montevideo': 'UYT',
  'America/Sao_Paulo': 'BRT',
  'Asia/Almaty': 'ALMT',
  'Asia/Baghdad': 'AST',
  'Asia/Baku': 'AZT',
  'Asia/Bangkok': 'ICT',
  'Asia/Chongqing': 'CST',
  'Asia/Dhaka': 'BDT',
  'Asia/Dubai': 'GST',
  'Asia/Ho_Chi_Minh': 'ICT',
  'Asia/Hong_Kong': 'HKT',
  'Asia/Istanbul': 'TRT',
  'Asia/Jakarta': 'WIB',
  'Asia/Karachi': 'PKT',
  'Asia/Kathmandu': 'NPT',
  'Asia/Kuala_Lumpur': 'MYT',
  'Asia/Manila': 'PST',
  'Asia/Novosibirsk': 'NOVT',
  'Asia/Riyadh': 'AST',
  'Asia/Saigon': 'ICT',
  'Asia/Seoul': 'KST',
  'Asia/Shanghai': 'CST',
  'Asia/Singapore': 'SGT',
  'Asia/Taipei': 'CST',
  'Asia/Tashkent': 'UZT',
  'Asia/Tbilisi': 'GET',
  'Asia/Tokyo': 'JST',
  'Asia/Vladivostok': 'VLAT',
  'Asia/Yekaterinburg': 'YEKT',
  'Europe/Istanbul': 'TRT',
  'Europe/Minsk': 'MSK',
  'Europe/Moscow': 'MSK',
}

interface Zone {
  readonly format: Intl.DateTimeFormat
  /** One for each of LOCALES. */
  readonly nameFormats: readonly Intl.DateTimeFormat[]
  readonly javaName: string | undefined
}

let zone: Zone | undefined

/** `ms` is in milliseconds since 1970. */
export function javaDate(ms: number): string {
  zone ??= localZone()
  const part = Object.fromEntries(zone.format.formatToParts(ms).map(({ type, value }) => [type, value]))
  const { month, day, year, hour, minute, second, dayPeriod } = part
  return `${month}/${day}/${year}, ${hour}:${minute}:${second} ${dayPeriod} ${zoneName(zone, ms)}`
}

function localZone(): Zone {
  const { timeZone } = new Intl.DateTimeFormat().resolvedOptions()
  return {
    format: new Intl.DateTimeFormat('en-US', {
      year: '2-digit',
      month: 'numeric',
      day: 'numeric',
      hour: 'numeric',
      minute: '2-digit',
      second: '2-digit',
      hour12: true,
    }),
    nameFormats: LOCALES.map((locale) => new Intl.DateTimeFormat(locale, { timeZoneName: 'short' })),
    javaName: NAMES[timeZone],
  }
}

function zoneName({ nameFormats, javaName }: Zone, ms: number): string {
  if (javaName !== undefined) return javaName
  for (const format of nameFormats) {
    const name = nameIn(format, ms)
    const isOffset = /^(GMT|UTC)[+-]/.test(name)
    if (!isOffset) return name
  }
  return paddedOffset(nameIn(nameFormats[0]!, ms))
}

/** Java prints ICU's `GMT+5` as `GMT+05:00`. */
function paddedOffset(offset: string): string {
  const match = /^GMT([+-])(\d+):?(\d\d)?$/.exec(offset)
  if (match === null) return 'GMT'
  const [, sign, hours, minutes = '00'] = match
  return `GMT${sign}${hours!.padStart(2, '0')}:${minutes}`
}

function nameIn(format: Intl.DateTimeFormat, ms: number): string {
  return format.formatToParts(ms).find(({ type }) => type === 'timeZoneName')?.value ?? ''
}
