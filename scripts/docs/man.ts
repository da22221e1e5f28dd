/*
 * Pages in Markdown as manual pages (man(7)), for groff and mandoc alike. marked-man 2.1 is not used: it drops the
 * numbers of ordered lists, prints comments, and its boxed tables cause groff warnings on 24 of 45 pages.
 */
import type { MarkedToken, Token } from 'marked'
import { contentTokens, markdownTokens, markerOf, pageOf } from '../../src/render/markdown/tokens.ts'

export interface ManPage {
  /** `zkops-log`. */
  readonly name: string
  readonly section: 1 | 5 | 7
  readonly version: string
}

/** The first heading and paragraph become the name and what `apropos` finds. */
export function manPage(markdown: string, { name, section, version }: ManPage): string {
  const [title, ...blocks] = markdownTokens(markdown)
  const heading = title?.type === 'heading' ? textOf(title.tokens) : escaped(name)
  const first = blocks[0]
  const isReference = heading.startsWith('zkops')
  const about = isReference && first?.type === 'paragraph' ? textOf(first.tokens).replace(/\.$/, '') : heading
  const lines = [
    `.TH ${name.toUpperCase()} ${section} "" "zkops ${version}" "zkops"`,
    '.SH NAME',
    `${name} \\- ${about}`,
    ...(first?.type === 'heading' ? [] : ['.SH DESCRIPTION']),
    ...blocks.flatMap((block) => roffOf(block, 0)),
  ]
  return `${lines.join('\n')}\n`
}

function roffOf(block: MarkedToken, depth: number): readonly string[] {
  switch (block.type) {
    case 'heading': {
      // the names of commands are copied
      const upperCase = block.depth <= 2 && !block.text.startsWith('zkops ')
      return [`${block.depth > 2 ? '.SS' : '.SH'} "${textOf(block.tokens, upperCase).replaceAll('"', '\\(dq')}"`]
    }
    case 'paragraph':
    case 'text':
      return [depth === 0 ? '.PP' : '.sp', protectedLine(textOf(block.tokens))]
    case 'blockquote':
      return ['.RS 4', ...contentTokens(block.tokens).flatMap((one) => roffOf(one, depth + 1)), '.RE']
    case 'code':
      return ['.sp', '.RS 4', '.nf', ...escaped(block.text).split('\n').map(protectedLine), '.fi', '.RE']
    case 'list':
      return block.items.flatMap(({ tokens }, i) => {
        const lines = contentTokens(tokens).flatMap((one) => roffOf(one, depth + 1))
        return [`.IP ${block.ordered ? markerOf(block, i) : '\\(bu'} 4`, ...lines.slice(lines[0] === '.sp' ? 1 : 0)]
      })
    // a page is as wide as the terminal, so a row is a term with what belongs to it
    case 'table':
      return block.rows.flatMap((row) => {
        const [term, ...cells] = row.map(({ tokens }) => textOf(tokens))
        const named = cells.flatMap((cell, i) => {
          if (cell === '') return []
          return cells.length > 1 ? `${textOf(block.header[i + 1]!.tokens)}: ${cell}` : cell
        })
        return ['.TP', protectedLine(term || '\\&'), protectedLine(named.join('; ') || '\\&')]
      })
    default:
      return []
  }
}

function textOf(tokens: readonly Token[] | undefined, upperCase: boolean = false): string {
  const shown = (text: string): string => escaped((upperCase ? text.toUpperCase() : text).replace(/\s*\n\s*/g, ' '))
  const parts = contentTokens(tokens).map((token) => {
    if (token.type === 'codespan') return `\\fB${shown(token.text)}\\fP`
    if (token.type === 'strong') return `\\fB${textOf(token.tokens, upperCase)}\\fR`
    if (token.type === 'em') return `\\fI${textOf(token.tokens, upperCase)}\\fR`
    if (token.type !== 'link') return shown(token.type === 'escape' ? token.text : token.raw)
    const label = shown(token.text.replaceAll('`', ''))
    if (token.href.startsWith('#') || !token.raw.startsWith('[')) return label
    return pageOf(token.href) === undefined ? `${label} (${escaped(token.href)})` : `\\fB${label}\\fP`
  })
  return parts.join('')
}

/** Backslashes, and hyphens, which would be typeset as dashes and could not be copied. */
function escaped(text: string): string {
  return text
    .replaceAll('\\', '\\e')
    .replaceAll('-', '\\-')
    .replace(/[^\x00-\x7f]/gu, (char) => `\\[u${char.codePointAt(0)!.toString(16).toUpperCase().padStart(4, '0')}]`)
}

/** A line that begins with a dot or an apostrophe would be a request. */
function protectedLine(line: string): string {
  return /^[.']/.test(line) ? `\\&${line}` : line
}
