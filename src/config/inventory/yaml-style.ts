/* Prints a YAML document in the style of the file that it was read from. */

import type { Document } from 'yaml'
import { lineDiff } from '../../support/line-diff.ts'

interface YamlStyle {
  readonly flowCollectionPadding: boolean
  readonly indentSeq: boolean
}

const STYLES: readonly YamlStyle[] = [true, false].flatMap((indentSeq) =>
  [false, true].map((flowCollectionPadding) => ({ flowCollectionPadding, indentSeq })),
)

export const DEFAULT_STYLE: YamlStyle = STYLES[0]!

/** Selects the YAML style that changes the fewest lines of the file. */
export function styleOf(text: string, document: Document): YamlStyle {
  const lines = text.split('\n')
  const changedLines = (style: YamlStyle) => lineDiff(lines, textOf(document, style).split('\n')).length
  const costs = STYLES.map(changedLines)
  return STYLES[costs.indexOf(Math.min(...costs))]!
}

export function textOf(document: Document, style: YamlStyle): string {
  return document.toString({ ...style, lineWidth: 0 })
}
