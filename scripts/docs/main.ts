/*
 * Generates the documentation: the marked tables in docs/, the list of manual pages in package.json, and in dist/ the pages
 * with a reference of commands and codes, the manual pages and THIRD-PARTY-LICENSES. The build runs it after the manifest:
 *   node scripts/docs/main.ts
 */

import { cpSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { ENVIRONMENT } from '../../src/cli/environment.ts'
import { EXIT_CODE_TABLE } from '../../src/cli/exit-codes.ts'
import { SHARED_GROUPS } from '../../src/cli/flag-help.ts'
import { helpPages, readPage } from '../../src/support/help-pages.ts'
import { thirdPartyLicenses } from '../package/third-party.ts'
import { fillIn } from './fill-in.ts'
import { findingsPage } from './findings.ts'
import { manPage } from './man.ts'
import { readCommands } from './manifest.ts'
import { pageFile, table, topicPage } from './reference.ts'
import { sharedFlagsText } from './shared-flags.ts'
import { flagsTable, synonymsList, wordsTable } from './words.ts'

const PAGES = 'dist/docs'
const REFERENCE = `${PAGES}/reference`
const MAN = 'dist/man'
/** What an installation finds under a name of its own. */
const SECTION_5: Readonly<Record<string, string>> = { inventory: 'zkops.yaml' }

interface Package {
  readonly version: string
  readonly description: string
  readonly man: readonly string[]
  readonly oclif: { readonly topics: Readonly<Record<string, { readonly description: string }>> }
}

const packageJson = JSON.parse(readFileSync('package.json', 'utf8')) as Package
const { version, description, oclif } = packageJson
const commands = readCommands('oclif.manifest.json')
const names = commands.map(({ name }) => name)
const files = [...new Set(names.map(pageFile))].sort()

writeFolder(
  REFERENCE,
  new Map([
    ...files.map((file) => {
      const topic = file.slice(0, -'.md'.length)
      const own = commands.filter(({ name }) => pageFile(name) === file)
      const isRoot = topic === 'zkops'
      return [file, topicPage(isRoot ? topic : `zkops ${topic}`, isRoot ? rootAbout() : topicOf(topic), own)] as const
    }),
    ['findings.md', await findingsPage()] as const,
  ]),
)
fillIn(
  'docs/scripting.md',
  'exit codes',
  table(
    ['code', 'meaning'],
    EXIT_CODE_TABLE.map(([code, what]) => [String(code), what]),
  ),
)
fillIn(
  'docs/scripting.md',
  'environment',
  table(
    ['variable', 'meaning'],
    ENVIRONMENT.map(({ name, description }) => [`\`${name}\``, description]),
  ),
)
for (const group of SHARED_GROUPS) fillIn('docs/flags.md', group, sharedFlagsText(group, commands))
fillIn('docs/words.md', 'words', wordsTable())
fillIn('docs/words.md', 'synonyms', synonymsList())
fillIn('docs/words.md', 'flags', flagsTable())

cpSync('docs', PAGES, { recursive: true })

const reference = files.map((file) => {
  const name = file === 'zkops.md' ? 'zkops' : `zkops-${file.slice(0, -'.md'.length)}`
  const text = manPage(readFileSync(join(REFERENCE, file), 'utf8'), { name, section: 1, version })
  return [`${name}.1`, text] as const
})
// The copy of a deleted page stays in dist/ until the end of the build.
const currentPages = helpPages('.').filter(({ file }) => existsSync(relative('dist', file)))
const pages = currentPages.map((page) => {
  const section = page.name in SECTION_5 ? 5 : 7
  const name = SECTION_5[page.name] ?? `zkops-${page.name}`
  return [`${name}.${section}`, manPage(readPage(page), { name, section, version })] as const
})
const manualPages = new Map([...reference, ...pages])
writeFolder(MAN, manualPages)
listInPackage([...manualPages.keys()])
writeFileSync('dist/THIRD-PARTY-LICENSES', thirdPartyLicenses('.'))

/** npm ignores `directories.man` when it installs a tarball, and links only the pages that `man` lists. */
function listInPackage(names: readonly string[]): void {
  const man = names.map((name) => `${MAN}/${name}`).sort()
  // A newer package.json makes the build count as outdated.
  if (isDeepStrictEqual(man, packageJson.man)) return
  writeFileSync('package.json', `${JSON.stringify({ ...packageJson, man }, null, 2)}\n`)
}

function rootAbout(): string {
  const topics = files.map((file) => file.slice(0, -'.md'.length)).filter((topic) => topic !== 'zkops')
  const rows = topics.map((topic) => [`[\`zkops ${topic}\`](${topic}.md)`, topicOf(topic).split('\n')[0]!])
  return `${description}.\n\n${table(['topic', ''], rows)}`
}

function topicOf(topic: string): string {
  const about = oclif.topics[topic]?.description
  if (about === undefined) throw new Error(`package.json has no description for the topic ${topic} (oclif.topics)`)
  return about
}

function writeFolder(folder: string, wanted: ReadonlyMap<string, string>): void {
  mkdirSync(folder, { recursive: true })
  for (const [file, text] of wanted) writeFileSync(join(folder, file), `${text.trimEnd()}\n`)
}
