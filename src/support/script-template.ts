import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { packageRoot } from './package-root.ts'

/** Matches the indentation of a line, and the whole line if it is a comment or empty. */
const INDENT_AND_COMMENT = /^ *(?:#.*\n|\n)?/gm

/** Returns a file of templates/exec without its comments and indentation. */
export function scriptTemplate(file: string): string {
  return readFileSync(join(packageRoot(), 'templates/exec', file), 'utf8').replace(INDENT_AND_COMMENT, '')
}
