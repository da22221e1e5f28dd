/* Renders Markdown pages for a terminal, pipe or pager: wrapped, indented, and coloured if colours are enabled. */
import type { MarkedToken, Token, Tokens } from 'marked'
import wrapAnsi from 'wrap-ansi'
import type { TableDisplay } from '../common/fitted-table.ts'
import type { Style } from '../common/style.ts'
import { padded, widest } from '../common/width.ts'
import { contentTokens, markdownTokens, markerOf, pageOf } from './tokens.ts'

type Lines = readonly string[]

const INDENT = '  '
const GAP = '  '

/** Wider lines are hard to read, and the content does not fit in narrower ones. */
const MAX_WIDTH = 100
const MIN_WIDTH = 40
const PIPED_WIDTH = 80

/** `width` is undefined if the output is a pipe. */
export function pageText(markdown: string, { width = PIPED_WIDTH, style }: TableDisplay): string {
  const columns = Math.min(MAX_WIDTH, Math.max(MIN_WIDTH, width))
  return `${blocksText(markdownTokens(markdown), columns, style).join('\n')}\n`
}

function blocksText(blocks: readonly Token[], width: number, style: Style): Lines {
  return contentTokens(blocks)
    .map((block) => blockText(block, width, style))
    .filter((lines) => lines.length > 0)
    .flatMap((lines, i) => (i === 0 ? lines : ['', ...lines]))
}

function blockText(block: MarkedToken, width: number, style: Style): Lines {
  const { color } = style
  switch (block.type) {
    case 'heading': {
      const isMainHeading = block.depth <= 2
      const text = inlineText(block.tokens, style, isMainHeading)
      return wrapped(text, width).map((line) => color.bold(line))
    }
    case 'paragraph':
    case 'text':
      return wrapped(inlineText(block.tokens, style), width)
    case 'blockquote':
      return blocksText(block.tokens, width - '> '.length, style).map((line) => `> ${line}`)
    // Code is never wrapped, so that commands can be copied.
    case 'code':
      return block.text.split('\n').map((line) => (line === '' ? '' : `${INDENT}${INDENT}${color.cyan(line)}`))
    case 'list':
      return listText(block, width, style)
    case 'table': {
      const rows = [block.header, ...block.rows].map((row) => row.map(({ tokens }) => inlineText(tokens, style)))
      return tableLines(rows, width, style)
    }
    default:
      return []
  }
}

function listText(list: Tokens.List, width: number, style: Style): Lines {
  // If any item has several blocks, blank lines separate all items.
  const isLoose = list.items.some(({ tokens }) => contentTokens(tokens).length > 1)
  return list.items.flatMap(({ tokens }, i) => {
    const marker = `${markerOf(list, i)} `
    const lines = blocksText(tokens, width - marker.length, style).map((line, at) => {
      if (at === 0) return marker + line
      return line === '' ? '' : ' '.repeat(marker.length) + line
    })
    return isLoose && i > 0 ? ['', ...lines] : lines
  })
}

/** If the table is too wide, its widest columns wrap. If single words still do not fit, each row becomes a list. */
function tableLines(rows: readonly Lines[], width: number, style: Style): Lines {
  const [head = [], ...body] = rows
  const columns = head.map((_, i) => rows.map((row) => row[i]!))
  const widths = fittingWidths(columns, width)
  if (widths === undefined) return rowLists(head, body, width, style)

  // Once the first column wraps, only a blank line shows where a row begins.
  const separator = widths[0]! < widest(columns[0]!) ? [''] : []
  const headLines = rowLines(head, widths).map((line) => style.color.bold(line))
  return [...headLines, ...body.flatMap((row) => [...separator, ...rowLines(row, widths)])]
}

/** Narrows the widest columns, but none below its longest word. Undefined if the table cannot fit. */
function fittingWidths(columns: readonly Lines[], width: number): readonly number[] | undefined {
  const widths = columns.map((cells) => Math.max(1, widest(cells)))
  const minWidths = columns.map((cells) => Math.max(1, widest(cells.flatMap((cell) => cell.split(' ')))))
  if (tableWidth(minWidths) > width) return undefined

  while (tableWidth(widths) > width) {
    const shrinkableColumns = [...widths.keys()].filter((i) => widths[i]! > minWidths[i]!)
    const widestColumn = shrinkableColumns.reduce((a, b) => (widths[b]! > widths[a]! ? b : a))
    widths[widestColumn]!--
  }
  return widths
}

function tableWidth(widths: readonly number[]): number {
  return widths.reduce((sum, width) => sum + width, 0) + GAP.length * (widths.length - 1)
}

function rowLines(row: Lines, widths: readonly number[]): Lines {
  const wrappedCells = row.map((cell, i) => wrapped(cell, widths[i]!))
  const height = Math.max(...wrappedCells.map(({ length }) => length))
  return Array.from({ length: height }, (_, lineIndex) => {
    const parts = wrappedCells.map((lines, i) => padded(lines[lineIndex] ?? '', widths[i]!))
    return parts.join(GAP).trimEnd()
  })
}

/** Prints each row's first cell as a heading, and the other cells below it, labelled with their column headers. */
function rowLists(head: Lines, rows: readonly Lines[], width: number, style: Style): Lines {
  const labels = head.slice(1)
  return rows.flatMap(([title = '', ...cells], rowIndex) => {
    const lines = wrapped(title, width).map((line) => style.color.bold(line))
    for (const [i, cell] of cells.entries()) {
      const text = cell === '' || labels[i] === '' ? cell : `${labels[i]}: ${cell}`
      lines.push(...wrapped(text, width - INDENT.length).map((line) => INDENT + line))
    }
    return rowIndex === 0 ? lines : ['', ...lines]
  })
}

/** A word that is wider than `width` gets a line of its own. */
function wrapped(text: string, width: number): Lines {
  return text === '' ? [] : wrapAnsi(text, width).split('\n')
}

function inlineText(tokens: readonly Token[] | undefined, style: Style, upperCase: boolean = false): string {
  const normalize = (text: string): string => (upperCase ? text.toUpperCase() : text).replace(/\s+/g, ' ')
  const parts = contentTokens(tokens).map((token) => {
    if (token.type === 'codespan') return style.color.cyan(normalize(token.text))
    if (token.type === 'strong') return style.color.bold(inlineText(token.tokens, style, upperCase))
    if (token.type === 'em') return inlineText(token.tokens, style, upperCase)
    if (token.type === 'link') return normalize(linkText(token))
    return normalize(token.type === 'escape' ? token.text : token.raw)
  })
  return parts.join('')
}

/** A link to a page of the manual becomes the command that shows it. A label that is only a file name is dropped. */
function linkText({ text, href, raw }: Tokens.Link): string {
  const isBareUrl = !raw.startsWith('[')
  if (isBareUrl) return text
  const label = text.replaceAll('`', '')
  const page = pageOf(href)
  if (page === undefined) return `${label} (${href})`
  return label.endsWith('.md') ? `zkops help ${page}` : `${label} (zkops help ${page})`
}
