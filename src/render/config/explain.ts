import { basename, dirname } from 'node:path'
import type { EffectiveValue, ExplainedKey, ExplainResult } from '../../operations/config/explain.ts'
import { groupDefinedBy } from '../../support/group.ts'
import { plural } from '../../support/plural.ts'
import { hiddenText } from '../common/findings.ts'
import { printable, type Style } from '../common/style.ts'
import { padded, widest } from '../common/width.ts'

const SCOPE_TEXTS: Readonly<Record<ExplainedKey['place'], string>> = {
  own: 'in the configuration file',
  passed: 'in the configuration file (takes precedence) or as a JVM flag',
  flag: 'only as a JVM flag; it has no effect in the configuration file',
  member: 'in the configuration file or, since 3.5, in the dynamic file',
}

/** Shows the effective values of a file, the details of a single key, or one line for each of several keys. */
export function explainText(result: ExplainResult, style: Style): string {
  if (!('keys' in result)) return effectiveValuesText(result.values, result.file, result.zookeeper, style)
  if (result.keys.length === 1) return keyDetailsText(result.keys[0]!, style)
  const width = Math.max(...result.keys.map(({ key }) => key.length))
  return result.keys.map(({ key, what }) => `${key.padEnd(width)}  ${what}\n`).join('')
}

function keyDetailsText(
  { key, what, type, unit, min, max, since, until, place, property, aliases, source, defaults }: ExplainedKey,
  style: Style,
): string {
  const range = recommendedText(min, max)
  const rows: [name: string, text: string][] = [
    ['type', `${type}${unit === null ? '' : ` (${unit})`}${range}`],
    ['default', defaultsByReleaseText(defaults)],
    ['since', `${since.join(', ')}${until === null ? '' : `, until ${until}`}`],
    ['set', SCOPE_TEXTS[place]],
  ]
  if (property !== null) rows.push(['property', property])
  if (aliases.length > 0) rows.push(['not', `${aliases.join(', ')}: documented, but not read by any server`])
  rows.push(['source', source])

  const lines = rows.map(([name, text]) => `  ${style.color.dim(name.padEnd(8))}  ${text}\n`)
  return `${style.color.bold(key)}\n${what}\n\n${lines.join('')}`
}

function recommendedText(min: ExplainedKey['min'], max: ExplainedKey['max']): string {
  if (min === null && max === null) return ''
  if (min === null) return `, recommended up to ${max}`
  if (max === null) return `, recommended at least ${min}`
  return `, recommended ${min} to ${max}`
}

/** Shows one default, or the default of each release line if they differ. */
function defaultsByReleaseText(defaults: ExplainedKey['defaults']): string {
  const releasesByValue = groupDefinedBy(Object.keys(defaults), (release) => defaults[release])
  const parts = [...releasesByValue].map(([value, releases]) => {
    const text = defaultValueText(value)
    return releasesByValue.size === 1 ? text : `${text} (${releases.join(', ')})`
  })
  return parts.join(', ')
}

function defaultValueText(value: string | null): string {
  if (value === '') return 'empty'
  return value ?? 'none'
}

/** For a terminal, where the full path on each line would wrap. The heading has the directory. */
export function withShortOrigins(result: ExplainResult): ExplainResult {
  if ('keys' in result) return result
  const shortName = (file: string | null): string | null =>
    file !== null && dirname(file) === dirname(result.file) ? basename(file) : file
  return { ...result, values: result.values.map((value) => ({ ...value, file: shortName(value.file) })) }
}

/** Lists each value with its origin, and highlights unused ones. Defaults are only counted without --verbose. */
function effectiveValuesText(
  allValues: readonly EffectiveValue[],
  file: string,
  zookeeper: string,
  style: Style,
): string {
  const values = style.verbose ? allValues : allValues.filter(({ origin }) => origin !== 'default')
  const hiddenCount = allValues.length - values.length
  const width = widest(values.map(({ key }) => printable(key)))
  const lines = values.map((setting) => {
    const key = padded(printable(setting.key), width)
    const value = setting.value === null ? style.color.dim('none') : printable(setting.value)
    const text = `${key}  ${value}  ${style.color.dim(originText(setting))}\n`
    return setting.used ? text : style.color.yellow(text)
  })
  if (hiddenCount > 0) lines.push(hiddenText(plural(hiddenCount, 'default value'), style))
  return `${style.color.bold(printable(file))} as read by ZooKeeper ${zookeeper}\n${lines.join('')}`
}

function originText({ origin, file, line, used, note }: EffectiveValue): string {
  const place = file === null ? '' : `${printable(file)}:${line}`
  const reason = note === null ? '' : printable(note)
  if (origin === 'derived') return `from ${reason}`
  if (origin === 'default') return 'default'
  const parts = [origin === 'flag' ? `flag in ${place}` : place, used ? '' : 'not used', reason]
  return parts.filter((part) => part !== '').join(', ')
}
