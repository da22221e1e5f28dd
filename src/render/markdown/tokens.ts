import { Lexer, type MarkedToken, type Token, type Tokens } from 'marked'

/** Narrows marked's token type, which also covers extension tokens, and drops blank lines. */
export function contentTokens(tokens: readonly Token[] = []): readonly MarkedToken[] {
  return (tokens as readonly MarkedToken[]).filter(({ type }) => type !== 'space')
}

export function markdownTokens(markdown: string): readonly MarkedToken[] {
  return contentTokens(Lexer.lex(markdown))
}

/** `-`, or the number of the item, as in `1.`. */
export function markerOf({ ordered, start }: Tokens.List, index: number): string {
  return ordered ? `${Number(start) + index}.` : '-'
}

/**
 * The name that `zkops help` uses for a link target, if that is another page of the manual. Files with a name in
 * capitals, such as SECURITY.md, are only in the repository.
 */
export function pageOf(target: string): string | undefined {
  return /^(?!https?:)(?:.*\/)?([a-z\d-]+)\.md(#.*)?$/.exec(target)?.[1]
}
