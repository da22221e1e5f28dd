import type { Forecast, ForecastResult } from '../../operations/health/forecast/forecast.ts'
import { countText, sizeText, spanText } from '../common/amounts.ts'
import { findingsText } from '../common/findings.ts'
import { printable, STATUS_COLORS, type Style } from '../common/style.ts'
import { tableText } from '../common/table.ts'

const HEAD = ['RESOURCE', 'SUBJECT', 'NOW', 'LIMIT', 'PER DAY', 'LEFT', 'CONFIDENCE']

export function forecastText(result: ForecastResult, style: Style): string {
  const { color } = style
  const { basis, forecasts, unseen, findings } = result
  const status = color[STATUS_COLORS[result.status]](result.status.toUpperCase())
  const name = color.bold(printable(result.directory ?? result.ensemble ?? ''))
  return [
    `${name}: ${status}: ${basisText(basis)}\n`,
    findingsText(findings, style),
    forecasts.length === 0 ? '' : tableText(HEAD, forecasts.map(cells), style),
    ...unseen.map(({ what, why }) => color.dim(`no forecast for ${what}: ${printable(why)}\n`)),
  ].join('')
}

function basisText(basis: ForecastResult['basis']): string {
  if (basis === null) return 'no growth rate is available'
  const span = spanText(Date.parse(basis.to) - Date.parse(basis.from))
  const sourceTexts = {
    state: 'from the health check state',
    samples: 'from two samples',
    directory: 'from logs and snapshots',
  }
  return `rates ${sourceTexts[basis.kind]}, ${countText(basis.points)} data points over ${span}`
}

function cells(forecast: Forecast): readonly string[] {
  const { what, member, subject, value, limit, unit, perDay, daysLeft, confidence } = forecast
  const server = member === null ? null : `server ${member}`
  const subjectText = [server, subject].filter((part) => part !== null).join(' ')
  const text = (number: number) => amount(number, unit)
  const rate = perDay === null ? '?' : text(perDay)
  return [what, subjectText, text(value), text(limit), rate, leftText(daysLeft, perDay), confidence ?? '-']
}

function amount(number: number, unit: Forecast['unit']): string {
  if (unit === 'B') return number < 0 ? `-${sizeText(-number)}` : sizeText(number)
  if (unit === 'd') return `${Math.floor(number)} d`
  return `${countText(Math.round(number))}${unit === '' ? '' : ` ${unit}`}`
}

const DAYS_PER_YEAR = 365
/** Shorter periods are shown in the next smaller unit. */
const MIN_SHOWN_YEARS = 10
const MIN_SHOWN_DAYS = 2

function leftText(daysLeft: number | null, perDay: number | null): string {
  if (daysLeft === null) return perDay === null ? '?' : 'unlimited'
  if (daysLeft >= MIN_SHOWN_YEARS * DAYS_PER_YEAR) return `${countText(Math.floor(daysLeft / DAYS_PER_YEAR))} years`
  return daysLeft < MIN_SHOWN_DAYS ? `${Math.round(daysLeft * 24)} h` : `${countText(Math.floor(daysLeft))} d`
}
