/* Finds the commands in the code blocks of a Markdown page, with the output that the page shows for them. */
import { readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import type { MarkedToken } from 'marked'
import { contentTokens, markdownTokens } from '../../../src/render/markdown/tokens.ts'
import { ROOT } from '../cli/run.ts'

export interface Example {
  /** The command line, with its continuation lines joined. */
  readonly command: string
  /** Only a command after a `$` prompt has output. */
  readonly output?: ShownOutput
}

export interface ShownOutput {
  readonly lines: readonly string[]
  /** The index of the first line in the page. */
  readonly start: number
  readonly indent: string
}

export interface CodeBlock {
  /** Undefined for an indented block. */
  readonly language: string | undefined
  /** The comments before the block, such as `not run`, by name. */
  readonly marks: Readonly<Record<string, string>>
  readonly examples: readonly Example[]
}

const MARK = /^<!--\s*(not run|exit|place|stopped):? (.+?)\s*-->/s
const PROMPT = '$ '

export const readPage = (page: string): string => readFileSync(resolve(ROOT, page), 'utf8')

export function codeBlocks(markdown: string): readonly CodeBlock[] {
  const pageLines = markdown.split('\n')
  const blocks: CodeBlock[] = []
  let marks: Record<string, string> = {}
  let searchFrom = 0
  for (const token of withListItems(markdownTokens(markdown))) {
    const mark = token.type === 'html' ? MARK.exec(token.text.trim()) : null
    if (mark !== null) marks[mark[1]] = mark[2]
    if (token.type !== 'code') continue

    // Tokens have no positions, so the block is found again by its text.
    const lines = token.text.trimEnd().split('\n')
    const startsAt = (index: number) => lines.every((line, i) => pageLines[index + i]?.trim() === line.trim())
    const start = pageLines.findIndex((_, index) => index >= searchFrom && startsAt(index))
    if (start < 0) throw new Error(`cannot locate the block that begins with: ${lines[0]}`)
    const indent = pageLines[start].slice(0, pageLines[start].indexOf(lines[0]))
    blocks.push({ language: token.lang, marks, examples: examplesOf(lines, start, indent) })
    marks = {}
    searchFrom = start + lines.length
  }
  return blocks
}

/** The commands in the indented blocks of a page in docs/guides. */
export function commandsOfGuide(name: string): readonly string[] {
  return codeBlocks(readPage(`docs/guides/${name}.md`))
    .filter(({ language }) => language === undefined)
    .flatMap(({ examples }) => examples.map(({ command }) => command))
}

function withListItems(tokens: readonly MarkedToken[]): readonly MarkedToken[] {
  return tokens.flatMap((token) =>
    token.type === 'list' ? token.items.flatMap((item) => withListItems(contentTokens(item.tokens))) : [token],
  )
}

function examplesOf(lines: readonly string[], start: number, indent: string): readonly Example[] {
  const prompts = lines.flatMap((line, index) => (line.startsWith(PROMPT) ? [index] : []))
  if (prompts.length === 0) return commandsIn(lines).map((command) => ({ command }))

  return prompts.map((prompt, i) => {
    const section = lines.slice(prompt, prompts[i + 1])
    while (section.at(-1) === '') section.pop()
    const commandLength = section.findIndex((line) => !line.endsWith('\\')) + 1
    return {
      command: commandsIn(section.slice(0, commandLength))[0].slice(PROMPT.length),
      output: { lines: section.slice(commandLength), start: start + prompt + commandLength, indent },
    }
  })
}

function commandsIn(lines: readonly string[]): readonly string[] {
  return lines
    .join('\n')
    .replace(/ *\\\n */g, ' ')
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '' && !line.startsWith('#'))
}
