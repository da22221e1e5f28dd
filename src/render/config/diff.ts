import type { Difference, DiffResult, Side } from '../../operations/config/diff.ts'
import { plural } from '../../support/plural.ts'
import { printable, type Style } from '../common/style.ts'

/** Lists the differing keys of each pair of files, with the origin of each value. */
export function diffText({ verdict, pairs, onlyA, onlyB }: DiffResult, style: Style): string {
  const different = pairs.filter(({ differences }) => differences.length > 0)
  const blocks = different.map((pair) => pairText(pair, style))
  const unmatched = [
    ...onlyA.map((file) => `${style.color.red('-')} only here: ${printable(file)}\n`),
    ...onlyB.map((file) => `${style.color.green('+')} only here: ${printable(file)}\n`),
  ]
  if (unmatched.length > 0) blocks.push(unmatched.join(''))
  return [...blocks, `${verdict}: ${plural(pairs.length, 'pair')} compared\n`].join('\n')
}

function pairText({ a, b, differences }: DiffResult['pairs'][number], style: Style): string {
  const lines = [
    style.color.red(`- ${printable(a)}`),
    style.color.green(`+ ${printable(b)}`),
    ...differences.flatMap((difference) => differenceLines(difference, style)),
  ]
  return `${lines.join('\n')}\n`
}

function differenceLines({ key, a, b }: Difference, style: Style): readonly string[] {
  return [
    `  ${style.color.bold(printable(key))}`,
    `    ${style.color.red('-')} ${sideText(a, style)}`,
    `    ${style.color.green('+')} ${sideText(b, style)}`,
  ]
}

function sideText(side: Side, style: Style): string {
  const value = side.value === null ? 'not set' : printable(side.value)
  const origin = originText(side)
  return origin === '' ? value : value + style.color.dim(`  ${origin}`)
}

function originText({ value, file, line }: Side): string {
  if (file === null) return value === null ? '' : 'default'
  return line === null ? printable(file) : `${printable(file)}:${line}`
}
