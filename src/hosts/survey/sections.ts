/* Reads the output of a survey. Each section has a kind, a detail (the rest of its first line) and a body. */

import { type Section, utf8 } from '../../net/remote/frame.ts'

/** Looks up sections by kind. All methods but `all` read the first one, and return an empty value if there is none. */
export interface SectionReader {
  all(kind: string): readonly Section[]
  detail(kind: string): string
  text(kind: string): string
  lines(kind: string): readonly string[]
}

export function readerOf(sections: readonly Section[]): SectionReader {
  const all = (kind: string): readonly Section[] => sections.filter((section) => section.kind === kind)
  const detail = (kind: string): string => all(kind)[0]?.detail ?? ''
  const text = (kind: string): string => utf8(all(kind)[0]?.body ?? '')
  const lines = (kind: string): readonly string[] => text(kind).split('\n').filter(Boolean)
  return { all, detail, text, lines }
}
