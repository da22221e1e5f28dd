/* Finds the files of `npm test`, and those of them in which `npm run test:slow` has tests to run. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

const ROOT = fileURLToPath(new URL('../../..', import.meta.url))
const TIER_SUFFIX = /\.(slow|server|hosts)\.test\.ts$/
/** Matches every way to tag a test, whatever the value is. A false match only loads one more file. */
export const TAG = /\btags\b|@module-tag/
/**
 * A file cannot share its process with others if it replaces modules, changes the user, measures the process, or tests
 * the resolver options, which zkops sets once as it loads.
 */
const NEEDS_ISOLATION =
  /\bvi\.(mock|doMock|resetModules)\(|\bprocess\.(seteuid|memoryUsage|getActiveResourcesInfo)\b|\bRES_OPTIONS\b/

export interface UnitFile {
  /** Relative to the repository. */
  readonly path: string
  readonly hasTags: boolean
  readonly needsIsolation: boolean
}

/** Returns the TypeScript files under test/, relative to the repository. */
export function testSources(): readonly { readonly path: string; readonly source: string }[] {
  return readdirSync(join(ROOT, 'test'), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.ts'))
    .map((name) => ({ path: `test/${name}`, source: readFileSync(join(ROOT, 'test', name), 'utf8') }))
}

/** Returns the test files whose suffix names no tier. */
export function unitFiles(): readonly UnitFile[] {
  return testSources()
    .filter(({ path }) => path.endsWith('.test.ts') && !TIER_SUFFIX.test(path))
    .map(({ path, source }) => ({ path, hasTags: TAG.test(source), needsIsolation: NEEDS_ISOLATION.test(source) }))
}
