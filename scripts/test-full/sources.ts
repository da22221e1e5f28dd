/* Identifies what each test file depends on, so that its result is kept until one of those inputs changes. */
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { copyFileSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative, resolve } from 'node:path'

const DRAFT = 'test/scripts/release.test.ts'
const IMAGE = 'test/contract/image.test.ts'
const RELEASE = 'test/e2e/release.server.test.ts'
const PACKAGING = [RELEASE, 'test/e2e/install.server.test.ts', 'test/e2e/package.server.test.ts']

/**
 * The files and directories that only the listed test files read, directly or through a script. Any other file, except
 * for a test file, counts as an input of all tests.
 */
export const READERS: Readonly<Record<string, readonly string[]>> = {
  '.dockerignore': [IMAGE],
  '.github/': [IMAGE, DRAFT],
  'ARCHITECTURE.md': ['test/contract/architecture.test.ts'],
  'CHANGELOG.md': [RELEASE, DRAFT, 'test/contract/interface.test.ts'],
  'CONTRIBUTING.md': [],
  Dockerfile: [IMAGE],
  'README.md': [
    ...PACKAGING,
    'test/contract/documents.server.test.ts',
    'test/contract/flag-names.test.ts',
    'test/e2e/hosts/broken-starts.hosts.test.ts',
  ],
  'SECURITY.md': [],
}

/** The tests that list or read other test files. */
export const TEST_READERS = [
  'test/contract/generated-scripts.test.ts',
  'test/contract/tiers.test.ts',
  'test/scripts/test-full.test.ts',
]

const TEST_FILE = /\.test\.\w+$/
/** These select the generated cases, the middle release line and the build under test. */
const VARIABLES = /^ZKOPS_(MODEL_|TEST_(PACKAGE|RUNTIME))/

export interface Sources {
  /** The Git tree of the working tree and the variables that select cases, for the summary. */
  readonly name: string
  /** Returns a hash of the files and variables that a test file depends on. */
  inputsOf(testFile: string): string
}

function readersOf(path: string): readonly string[] | undefined {
  if (TEST_FILE.test(path)) return [path, ...TEST_READERS]
  return Object.entries(READERS).find(([key]) => (key.endsWith('/') ? path.startsWith(key) : path === key))?.[1]
}

const hashOf = (lines: readonly string[]): string => createHash('sha256').update(lines.join('\0')).digest('hex')

/** Stages the working tree in a copy of the index, so that uncommitted files count and a commit changes nothing. */
function workingTree(root: string): { tree: string; entries: string[] } {
  const git = (args: string[], env = process.env): string =>
    execFileSync('git', args, { cwd: root, env, encoding: 'utf8', maxBuffer: 1 << 28 }).trim()
  const directory = mkdtempSync(join(tmpdir(), 'zkops-index-'))
  const env = { ...process.env, GIT_INDEX_FILE: join(directory, 'index') }
  try {
    copyFileSync(resolve(root, git(['rev-parse', '--git-path', 'index'])), env.GIT_INDEX_FILE)
    git(['add', '--all'], env)
    const entries = git(['ls-files', '--stage', '-z'], env).split('\0').filter(Boolean)
    return { tree: git(['write-tree'], env).slice(0, 12), entries }
  } finally {
    rmSync(directory, { recursive: true })
  }
}

export function currentSources(root = '.', env = process.env): Sources {
  const { tree, entries } = workingTree(root)
  const variables = Object.keys(env)
    .filter((name) => VARIABLES.test(name))
    .sort()
    .map((name) => `${name}=${env[name]}`)
  const shared = [...variables]
  const byReader = new Map<string, string[]>()
  for (const entry of entries) {
    const readers = readersOf(entry.slice(entry.indexOf('\t') + 1))
    if (readers === undefined) shared.push(entry)
    else for (const reader of readers) byReader.set(reader, [...(byReader.get(reader) ?? []), entry])
  }
  const sharedHash = hashOf(shared)
  return {
    name: [tree, ...variables].join(' '),
    inputsOf: (testFile) => hashOf([sharedHash, ...(byReader.get(relative(root, testFile)) ?? [])]),
  }
}
