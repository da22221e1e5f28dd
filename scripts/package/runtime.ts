/* The Node runtime that the archive and the Debian package include. */
import { execFileSync } from 'node:child_process'
import { existsSync, realpathSync, statSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { compareVersions, versionOf } from '../../src/support/version.ts'

export interface Runtime {
  readonly executable: string
  /** The installation directory, which has bin/ and include/. */
  readonly prefix: string
  readonly license: string
  readonly version: string
}

/** A problem that the user can correct, so it needs no stack trace. */
export class PackagingError extends Error {}

/** The last day of support for each major version, from the release schedule of the Node.js project. */
const END_OF_LIFE: Readonly<Record<number, string>> = {
  26: '2029-04-30',
}

/** Relative to the installation directory: those of Node's archives, and of distribution packages. */
const LICENSES = ['LICENSE', 'share/doc/nodejs/LICENSE', 'share/doc/nodejs/copyright']
const DESCRIBE = `JSON.stringify({
  version: process.versions.node,
  target: process.platform + '-' + process.arch,
  shared: String(process.config.variables.node_shared) === 'true',
})`

interface Description {
  readonly version: string
  readonly target: string
  readonly shared: boolean
}

/** `path` is a node executable or its installation directory. `supported` is the range in `engines`. */
export function runtimeAt(path: string, supported: string): Runtime {
  const given = statSync(path, { throwIfNoEntry: false })?.isDirectory() ? join(path, 'bin/node') : path
  const invalid = (why: string): PackagingError => new PackagingError(`cannot include the runtime ${given}: ${why}`)
  if (!existsSync(given)) throw invalid('no such file')
  const executable = realpathSync(given)
  const found = describe(executable)
  if (found === undefined) throw invalid('it is not a Node executable that runs on this machine')
  const { version, target, shared } = found
  const own = `${process.platform}-${process.arch}`
  if (!isInRange(version, supported)) {
    throw invalid(`it is Node ${version}, but zkops requires ${supported}`)
  }
  if (target !== own) throw invalid(`it is built for ${target}, but the native packages are built for ${own}`)
  if (shared) throw invalid('it depends on a shared libnode. Use a build from nodejs.org')
  const prefix = dirname(dirname(executable))
  const license = LICENSES.map((file) => join(prefix, file)).find((file) => existsSync(file))
  if (license === undefined) throw invalid(`its license is not in ${prefix}`)
  return { executable, prefix, license, version }
}

/** Reads the form >=VERSION. The release script imports this file without any npm package. */
function isInRange(version: string, range: string): boolean {
  return compareVersions(versionOf(version)!, versionOf(range.replace('>=', ''))!) >= 0
}

function describe(executable: string): Description | undefined {
  try {
    const output = execFileSync(executable, ['-p', DESCRIBE], { encoding: 'utf8', stdio: 'pipe', timeout: 60_000 })
    const found = JSON.parse(output) as Description
    return versionOf(found.version) === undefined ? undefined : found
  } catch {
    return undefined
  }
}

/** Returns undefined if the version is known to be supported on that date. */
export function supportWarning(version: string, now: Date): string | undefined {
  const today = now.toISOString().slice(0, 10)
  const { major } = versionOf(version)!
  const end = END_OF_LIFE[major]
  if (end === undefined) {
    return `the end of life of Node ${major} is unknown. Check that Node ${version} is supported before you publish these files`
  }
  if (today <= end) return undefined
  const supported = Object.entries(END_OF_LIFE).flatMap(([other, last]) => (today <= last ? [other] : []))
  const examples = supported.length === 0 ? '' : ` (${supported.join(', ')})`
  return `Node ${major} reached its end of life on ${end} and gets no security fixes. Pass a supported version${examples} with --runtime`
}
