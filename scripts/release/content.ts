/* Selects and checks the notes and files of a release. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { CHECKSUMS, checksumLine } from '../package/checksums.ts'
import { PackagingError } from '../package/runtime.ts'

/** Returns the version's section. It must be the first, or the tag would include changes that the notes omit. */
export function releaseNotes(tag: string, version: string, changelog: string): string {
  if (tag !== `v${version}`) {
    throw new PackagingError(`invalid tag "${tag}": expected v${version}, the version in package.json`)
  }
  const [, heading = '', body = ''] = changelog.split(/^## (.*)$/m).map((part) => part.trim())
  const datedVersion = /^(\S+) - \d{4}-\d\d-\d\d$/.exec(heading)?.[1]
  if (datedVersion !== version) {
    throw new PackagingError(`the first section of the changelog must be "## ${version} - YYYY-MM-DD"`)
  }
  if (body === '') throw new PackagingError(`the changelog section of ${version} is empty`)
  return `${body}\n`
}

/** Returns the checksum file and the files that it lists, because the directory may also hold earlier builds. */
export function releaseFiles(directory: string, version: string): readonly string[] {
  const invalid = (name: string, why: string): PackagingError =>
    new PackagingError(`${join(directory, name)} ${why}. Run "npm run package"`)
  if (!existsSync(join(directory, CHECKSUMS))) throw invalid(CHECKSUMS, 'is missing')
  const lines = readFileSync(join(directory, CHECKSUMS), 'utf8').split('\n').filter(Boolean)
  const names = lines.map((line) => {
    const name = /^[0-9a-f]{64} {2}([^/]+)$/.exec(line)?.[1]
    if (name === undefined) throw invalid(CHECKSUMS, 'has an invalid line')
    if (!existsSync(join(directory, name))) throw invalid(name, 'is missing')
    if (checksumLine(directory, name) !== line) throw invalid(name, 'does not match its checksum')
    return name
  })
  if (!names.includes(`zkops-${version}.tgz`)) throw invalid(CHECKSUMS, `does not list version ${version}`)
  return [...names, CHECKSUMS].map((name) => join(directory, name))
}
