/* The release workflow's script. GitHub cannot be reached from a test, so `gh` is a mock. */
import { execFileSync, type SpawnSyncReturns, spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { parse } from 'yaml'
import { maintainerFrom, NO_MAINTAINER } from '../../scripts/package/maintainer.ts'
import { releaseFiles, releaseNotes } from '../../scripts/release/content.ts'
import { ROOT } from '../helpers/cli/run.ts'
import { scratchDirectory } from '../helpers/fixtures/volumes.ts'

const NOTES = '### Upgrade steps\n\n- Run `zkops "$HOME"`.\n'
const CHANGELOG = `# Changelog\n\n## 1.2.3 - 2027-01-02\n\n${NOTES}\n## 1.2.2 - 2027-01-02\n\n- Older.\n`
const FILES = ['zkops-1.2.3.tgz', 'zkops_1.2.3_amd64.deb'] as const

/** This mock of `gh release` keeps one release in github/, and fails the subcommand in $FAIL. */
const MOCK_GH = `#!/bin/sh -e
[ "$2" != "$FAIL" ] || { echo 'HTTP 502' >&2; exit 1; }
[ "$2" = create ] || [ -d github ] || { echo 'release not found' >&2; exit 1; }
case $* in
  'release view v1.2.3 --json isDraft') cat github/state ;;
  'release create v1.2.3 --draft --verify-tag --title zkops 1.2.3 --notes-file -')
    mkdir github github/assets
    echo '{"isDraft":true}' >github/state
    cat >github/notes ;;
  'release edit v1.2.3 --title zkops 1.2.3 --notes-file -') cat >github/notes ;;
  'release upload v1.2.3 --clobber '*) shift 4; cp "$@" github/assets ;;
  *) exit 2 ;;
esac
`

function writeBuild(directory: string, content: string): string {
  mkdirSync(directory, { recursive: true })
  for (const name of [...FILES, 'zkops-1.2.2.tgz']) writeFileSync(join(directory, name), content)
  writeFileSync(join(directory, 'SHA256SUMS'), execFileSync('sha256sum', FILES, { cwd: directory }))
  return directory
}

test.each([
  ['v1.2.2', CHANGELOG, 'expected v1.2.3'],
  ['1.2.3', CHANGELOG, 'expected v1.2.3'],
  ['v1.2.3', `## Unreleased\n\n- Newer.\n${CHANGELOG}`, 'must be "## 1.2.3 - YYYY-MM-DD"'],
  ['v1.2.3', '## 1.2.30 - 2027-01-02\n\n- Other.\n', 'must be "## 1.2.3 - YYYY-MM-DD"'],
  ['v1.2.3', '## 1.2.3\n\n- Undated.\n', 'must be "## 1.2.3 - YYYY-MM-DD"'],
  ['v1.2.3', '', 'must be "## 1.2.3 - YYYY-MM-DD"'],
  ['v1.2.3', '## 1.2.3 - 2027-01-02\n\n## 1.2.2 - 2027-01-02\n\n- Older.\n', 'is empty'],
])('refuses the tag %s with the changelog %j', (tag, changelog, message) => {
  expect(() => releaseNotes(tag, '1.2.3', changelog)).toThrow(message)
})

test.each([
  [FILES[1], null, 'is missing'],
  [FILES[1], 'changed', 'does not match its checksum'],
  ['SHA256SUMS', null, 'is missing'],
  ['SHA256SUMS', 'damaged', 'has an invalid line'],
  ['SHA256SUMS', '', 'does not list version 1.2.3'],
])('refuses %s with the content %j', (name, content, message) => {
  const directory = writeBuild(scratchDirectory(), 'first')
  if (content === null) rmSync(join(directory, name))
  else writeFileSync(join(directory, name), content)
  expect(() => releaseFiles(directory, '1.2.3')).toThrow(`${name} ${message}`)
})

test('refuses the build of another version', () => {
  expect(() => releaseFiles(writeBuild(scratchDirectory(), 'first'), '1.2.4')).toThrow('does not list version 1.2.4')
})

test.each([
  [{ DEBFULLNAME: 'Ann', DEBEMAIL: '' }, NO_MAINTAINER],
  [{ DEBEMAIL: 'a@example.org' }, 'zkops maintainers <a@example.org>'],
  [{ DEBEMAIL: 'Ann Lee <a@example.org>' }, 'Ann Lee <a@example.org>'],
  [{ DEBFULLNAME: 'Bo', DEBEMAIL: 'Ann <a@example.org>' }, 'Bo <a@example.org>'],
])('the Debian maintainer for %j is %s', (env, expected) => {
  expect(maintainerFrom(env)).toBe(expected)
})

test.each([{ DEBEMAIL: 'Ann' }, { DEBFULLNAME: 'A\nB', DEBEMAIL: 'a@example.org' }])('%j is refused', (env) => {
  expect(() => maintainerFrom(env)).toThrow('invalid maintainer')
})

describe('the steps of the workflow, with a mock of gh', { tags: ['slow'], timeout: 120_000 }, () => {
  function checkout(): string {
    const root = scratchDirectory()
    for (const name of ['scripts', 'node_modules']) symlinkSync(join(ROOT, name), join(root, name))
    writeFileSync(join(root, 'package.json'), '{"version":"1.2.3"}')
    writeFileSync(join(root, 'CHANGELOG.md'), CHANGELOG)
    writeFileSync(join(root, 'gh'), MOCK_GH, { mode: 0o755 })
    writeBuild(join(root, 'release'), 'first')
    return root
  }

  function runStep(root: string, job: string, variables: NodeJS.ProcessEnv = {}): SpawnSyncReturns<string> {
    const { jobs } = parse(readFileSync(join(ROOT, '.github/workflows/release.yml'), 'utf8'))
    const step = jobs[job].steps.find(({ run }: { run?: string }) => run?.includes('scripts/release/'))
    const env = { PATH: `${root}:${process.env.PATH}`, GITHUB_REF_NAME: 'v1.2.3', ...variables }
    return spawnSync('sh', ['-ec', step.run], { cwd: root, env, encoding: 'utf8' })
  }

  const stored = (root: string): readonly string[] =>
    ['notes', `assets/${FILES[0]}`].map((name) => readFileSync(join(root, 'github', name), 'utf8'))
  const failure = (message: string): object => ({ status: 1, stderr: expect.stringContaining(message) })

  test('create a draft, update it in a rerun, and do not change a published release', () => {
    const root = checkout()
    expect(runStep(root, 'draft')).toMatchObject({ status: 0 })
    expect(readdirSync(join(root, 'github/assets')).sort()).toEqual(['SHA256SUMS', ...FILES])
    expect(stored(root)).toEqual([NOTES, 'first'])

    writeBuild(join(root, 'release'), 'second')
    writeFileSync(join(root, 'CHANGELOG.md'), '## 1.2.3 - 2027-01-02\n\n- Corrected.')
    expect(runStep(root, 'draft')).toMatchObject({ status: 0 })
    expect(stored(root)).toEqual(['- Corrected.\n', 'second'])

    writeFileSync(join(root, 'github/state'), '{"isDraft":false}')
    writeBuild(join(root, 'release'), 'third')
    writeFileSync(join(root, 'CHANGELOG.md'), CHANGELOG)
    expect(runStep(root, 'draft')).toMatchObject(failure('already published'))
    expect(stored(root)).toEqual(['- Corrected.\n', 'second'])
  })

  test('create nothing in the check, for a wrong tag or after a failed query', () => {
    const root = checkout()
    expect(runStep(root, 'build')).toMatchObject({ status: 0, stdout: NOTES })
    expect(runStep(root, 'draft', { GITHUB_REF_NAME: 'v1.2.4' })).toMatchObject(failure('invalid tag'))
    expect(runStep(root, 'draft', { FAIL: 'view' })).toMatchObject(failure('HTTP 502'))
    expect(existsSync(join(root, 'github'))).toBe(false)
  })

  test('complete a failed upload in a rerun', () => {
    const root = checkout()
    expect(runStep(root, 'draft', { FAIL: 'upload' })).toMatchObject(failure('HTTP 502'))
    expect(runStep(root, 'draft')).toMatchObject({ status: 0 })
    expect(stored(root)).toEqual([NOTES, 'first'])
  })
})
