/* The contents of the output directory before and after a run. The next steps are derived from the differences. */
import { join } from 'node:path'
import { isProblem } from '../../../config/files/problem.ts'
import { readBytes } from '../../../config/files/server-view.ts'

/** Returns the text of a file by its name in the output directory, or undefined if there is none. */
export type ReadFile = (name: string) => string | undefined

export interface Output {
  readonly directory: string
  readonly before: ReadFile
  /** Reads only the files that this run generates. */
  readonly after: ReadFile
}

export function filesIn(directory: string): ReadFile {
  return (name) => {
    const bytes = readBytes(join(directory, name))
    return isProblem(bytes) ? undefined : Buffer.from(bytes).toString()
  }
}

/** Whether a generated file is new, or differs from the old one in more than comments and blank lines. */
export function isChanged({ before, after }: Output, name: string): boolean {
  const content = (text: string | undefined): string | undefined => text?.replace(/^[ \t]*(#.*)?\n/gm, '')
  return after(name) !== undefined && content(before(name)) !== content(after(name))
}
