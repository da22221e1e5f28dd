import { homeDirectory } from '../../support/user.ts'

export interface SearchContext {
  /** The directory in which the search starts. */
  readonly directory: string
  readonly home: string
  readonly environment: Readonly<Record<string, string | undefined>>
  /** Whether a user sees the line that names a default. */
  readonly isAtTerminal?: () => boolean
}

const isAtTerminal = (): boolean => process.stderr.isTTY === true

export function searchContext(): SearchContext {
  return { directory: process.cwd(), home: homeDirectory(), environment: process.env, isAtTerminal }
}
