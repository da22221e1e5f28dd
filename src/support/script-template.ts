import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { packageRoot } from './package-root.ts'

/** Returns a file of templates/exec without its comments and indentation. */
export function scriptTemplate(file: string): string {
  return readFileSync(join(packageRoot(), 'templates/exec', file), 'utf8').replace(/^ *(?:#.*\n|\n)?/gm, '')
}
