import { helpPages, readPage } from '../support/help-pages.ts'
import { ENVIRONMENT } from './environment.ts'
import { EXIT_CODE_TABLE } from './exit-codes.ts'

/** Help topics that consist of one table, with one entry per line. */
export const TABLES: Readonly<Record<string, () => string>> = {
  'exit-codes': () => EXIT_CODE_TABLE.map(([code, meaning]) => `${String(code).padStart(3)}  ${meaning}\n`).join(''),
  environment: () => {
    const width = Math.max(...ENVIRONMENT.map(({ name }) => name.length))
    return ENVIRONMENT.map(({ name, description }) => `${name.padEnd(width)}  ${description}\n`).join('')
  },
}

/** Returns undefined if the topic has no page. */
export function pageMarkdown(root: string, topic: string): string | undefined {
  const page = helpPages(root).find(({ name }) => name === topic)
  return page === undefined ? undefined : readPage(page)
}
