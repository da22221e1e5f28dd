/* Renders Markdown pages for a terminal, pipe or pager: wrapped, indented, and coloured if colours are enabled. */
import type { MarkedToken, Token, Tokens } from 'marked'
import wrapAnsi from 'wrap-ansi'
import type { Style } from '../common/style.ts'
import type { TableDisplay } from '../common/table.ts'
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
      const text = inlineText(block.tokens, style, block.depth < 3)
      return wrapped(text, width).map((line) => color.bold(line))
    }
    case 'paragraph':
    case 'text':
      return wrapped(inlineText(block.tokens, style), width)
    case 'blockquote':
      return blocksText(block.tokens, width - 2, style).map((line) => `> ${line}`)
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
  const cells = rows[0]!.map((_, c) => rows.map((row) => row[c]!))
  const columns = cells.map((column) => Math.max(1, widest(column)))
  const minWidths = cells.map((column) => Math.max(1, widest(column.flatMap((cell) => cell.split(' ')))))
  const excessWidth = (widths: readonly number[]) =>
    widths.reduce((sum, columnWidth) => sum + columnWidth + GAP.length, -GAP.length) - width
  if (excessWidth(minWidths) > 0) return rowLists(rows, width, style)
  while (excessWidth(columns) > 0) {
    const shrinkable = columns.map((column, c) => (column > minWidths[c]! ? column : 0))
    columns[shrinkable.indexOf(Math.max(...shrinkable))]!--
  }
  // Once the first column wraps, only a blank line shows where a row begins.
  const separator = columns[0]! < widest(cells[0]!) ? [''] : []
  return rows.flatMap((row, r) => {
    const parts = row.map((cell, c) => wrapped(cell, columns[c]!))
    const lines = Array.from({ length: Math.max(...parts.map(({ length }) => length)) }, (_, at) =>
      parts
        .map((part, c) => padded(part[at] ?? '', columns[c]!))
        .join(GAP)
        .trimEnd(),
    )
    return r === 0 ? lines.map((line) => style.color.bold(line)) : [...separator, ...lines]
  })
}

/** Prints each row's first cell as a heading, and the other cells below it, labelled with their column headers. */
function rowLists([head, ...rows]: readonly Lines[], width: number, style: Style): Lines {
  return rows.flatMap(([first = '', ...others], r) => [
    ...(r === 0 ? [] : ['']),
    ...wrapped(first, width).map((line) => style.color.bold(line)),
    ...others.flatMap((text, c) => {
      const labelled = text === '' || head![c + 1] === '' ? text : `${head![c + 1]}: ${text}`
      return wrapped(labelled, width - INDENT.length).map((line) => INDENT + line)
    }),
  ])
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

function linkText({ text, href, raw }: Tokens.Link): string {
  if (!raw.startsWith('[')) return text
  const label = text.replaceAll('`', '')
  const page = pageOf(href)
  if (page === undefined) return `${label} (${href})`
  return label.endsWith('.md') ? `zkops help ${page}` : `${label} (zkops help ${page})`
}
