/*
 * The logic of the release workflow. It imports no npm package, so Node 26 runs it in a clone without an installation.
 *   node scripts/release/main.ts check TAG   checks the tag against package.json and the changelog, and prints the notes
 *   node scripts/release/main.ts draft TAG   checks the same, and attaches the files in release/ to a draft release
 */
import { readFileSync } from 'node:fs'
import { PackagingError } from '../package/runtime.ts'
import { releaseFiles, releaseNotes } from './content.ts'
import { saveDraft } from './draft.ts'

const [action, tag, ...extra] = process.argv.slice(2)
if ((action !== 'check' && action !== 'draft') || tag === undefined || extra.length > 0) {
  process.stderr.write('Usage: node scripts/release/main.ts check|draft TAG\n')
  process.exit(2)
}

try {
  const { version } = JSON.parse(readFileSync('package.json', 'utf8')) as { version: string }
  const notes = releaseNotes(tag, version, readFileSync('CHANGELOG.md', 'utf8'))
  if (action === 'check') {
    process.stdout.write(notes)
  } else {
    const files = releaseFiles('release', version)
    saveDraft({ tag, title: `zkops ${version}`, notes, files })
    process.stdout.write(`Attached ${files.length} files to the draft release ${tag}. Review it, then publish it.\n`)
  }
} catch (error) {
  if (!(error instanceof PackagingError)) throw error
  process.stderr.write(`error: ${error.message}\n`)
  process.exitCode = 1
}
