/* Decides whether test files use what `npm run build` generates, so that a test of the sources starts without a build. */
import { existsSync, readFileSync } from 'node:fs'
import { dirname, resolve } from 'node:path'

/** Matches the bundles, the manifest, the list of catalogues and the dashboard. A false match only costs a build. */
const BUILT_FILE = /(?<!ajv\/)\bdist\b|bin\/run\.js|oclif\.manifest\.json|catalogues\.ts|\bdashboard\b/
/** Every test loads this file, which uses the manifest only to find the package. */
const PACKAGE_ROOT = '/src/support/package-root.ts'
const RELATIVE_IMPORT = /(?<=(?:from |import |import\()')\.[^']+\.(?:ts|mjs)(?=')/g
/** An import of types, or of the repository's path alone, runs nothing. */
const INERT_IMPORT = /^import (?:type \{[^}]*\}|\{ ROOT \}) from .*$/gm

/** Whether one of the files, or a file that they import at any depth, names a built file. */
export function needsBuild(testFiles: readonly string[]): boolean {
  const files = new Set(testFiles)
  for (const file of files) {
    if (file.endsWith(PACKAGE_ROOT) || !existsSync(file)) continue
    const source = readFileSync(file, 'utf8').replace(INERT_IMPORT, '')
    if (BUILT_FILE.test(source)) return true
    for (const path of source.match(RELATIVE_IMPORT) ?? []) files.add(resolve(dirname(file), path))
  }
  return false
}
