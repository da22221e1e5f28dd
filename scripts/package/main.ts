/*
 * Makes all files of a release, in release/ or in the folder named; the same commit gives the same bytes on the same
 * machine. Needs a checkout that is built, and dpkg-dev with binutils.
 *   npm run package [-- [DIR] [--runtime NODE]]
 * NODE is the node executable to include, or its installation directory (default: the one that runs this script).
 * DEBFULLNAME and DEBEMAIL name the maintainer of the Debian package.
 */
import { execFileSync } from 'node:child_process'
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { CHECKSUMS, checksumLine } from './checksums.ts'
import { makeDeb } from './debian.ts'
import { maintainerFrom, NO_MAINTAINER } from './maintainer.ts'
import { PackagingError, type Runtime, runtimeAt, supportWarning } from './runtime.ts'
import { shippedPackages } from './third-party.ts'
import { makeTree } from './tree.ts'

interface Bom {
  readonly serialNumber: string
  readonly metadata: { readonly component: object }
  readonly components: readonly { readonly 'bom-ref': string }[]
  readonly dependencies: readonly { readonly ref: string; readonly dependsOn: readonly string[] }[]
}

const { values, positionals } = commandLine()
const release = resolve(positionals[0] ?? 'release')
const { version, description, engines } = JSON.parse(readFileSync('package.json', 'utf8'))
const epoch = read('git', ['log', '-1', '--format=%ct']).trim()
const date = new Date(Number(epoch) * 1000)
// dpkg-deb takes times from here
process.env.SOURCE_DATE_EPOCH = epoch

const work = mkdtempSync(join(tmpdir(), 'zkops-release-'))
try {
  const runtime = runtimeAt(values.runtime ?? process.execPath, engines.node)
  const maintainer = maintainerFrom(process.env)
  mkdirSync(release, { recursive: true })
  const packed = read('npm', ['pack', '--json', '--ignore-scripts', '--pack-destination', release])
  const tarball = JSON.parse(packed)[0].filename as string

  const name = `zkops-${version}-${process.platform}-${process.arch}`
  await makeTree(join(release, tarball), join(work, name), runtime, work)
  const archive = `${name}.tar.gz`
  const order = ['--sort=name', '--owner=0', '--group=0', '--numeric-owner', `--mtime=@${epoch}`]
  // 4: half the time of 6, for 3 % more
  execFileSync('tar', [...order, '-I', 'gzip -n4', '-C', work, '-cf', join(release, archive), name])

  const deb = makeDeb(
    { version, description, maintainer, date, node: runtime.version },
    join(work, name),
    work,
    release,
  )

  const bom = `zkops-${version}.cdx.json`
  writeFileSync(join(release, bom), `${JSON.stringify(billOfMaterials(runtime), null, 2)}\n`)
  copyFileSync('dist/THIRD-PARTY-LICENSES', join(release, 'THIRD-PARTY-LICENSES'))

  const files = [tarball, archive, deb, bom, 'THIRD-PARTY-LICENSES']
  const sums = files.map((file) => `${checksumLine(release, file)}\n`)
  writeFileSync(join(release, CHECKSUMS), sums.join(''))
  process.stdout.write(`${[...files, CHECKSUMS].map((file) => join(release, file)).join('\n')}\n`)
  // The warnings come last, where they are not lost in the output of the build.
  if (maintainer === NO_MAINTAINER) {
    process.stderr.write('warning: the Debian package names no maintainer. Set DEBFULLNAME and DEBEMAIL.\n')
  }
  const warning = supportWarning(runtime.version, new Date())
  process.stderr.write(`Included Node ${runtime.version}.\n${warning === undefined ? '' : `warning: ${warning}.\n`}`)
} catch (error) {
  if (!(error instanceof PackagingError)) throw error
  process.stderr.write(`error: ${error.message}\n`)
  process.exitCode = 1
} finally {
  rmSync(work, { recursive: true })
}

function commandLine(): { values: { runtime?: string }; positionals: readonly string[] } {
  try {
    const parsed = parseArgs({ options: { runtime: { type: 'string' } }, allowPositionals: true })
    if (parsed.positionals.length > 1) throw new Error('expected at most one directory')
    // npm keeps a flag that does not follow "--", which would silently include the wrong runtime.
    if (process.env.npm_config_runtime !== undefined && parsed.values.runtime === undefined) {
      throw new Error('--runtime must follow "--"')
    }
    return parsed
  } catch (error) {
    process.stderr.write(`error: ${(error as Error).message}\nUsage: npm run package -- [DIR] [--runtime NODE]\n`)
    process.exit(2)
  }
}

/** CycloneDX: npm's own, of what ships (its --omit=dev leaves out what tools need as well), and the runtime. */
function billOfMaterials({ version: node }: Runtime) {
  const format = ['--sbom-format=cyclonedx', '--sbom-type=application']
  const { serialNumber: _, ...bom } = JSON.parse(read('npm', ['sbom', ...format, '--package-lock-only'])) as Bom
  const ours = new Set([`zkops@${version}`, ...shippedPackages('.').map((one) => `${one.name}@${one.version}`)])
  const runtime = {
    'bom-ref': `node@${node}`,
    type: 'platform',
    name: 'node',
    version: node,
    cpe: `cpe:2.3:a:nodejs:node.js:${node}:*:*:*:*:*:*:*`,
  }
  return {
    ...bom,
    // npm takes the name of the folder
    metadata: {
      ...bom.metadata,
      timestamp: date.toISOString(),
      component: { ...bom.metadata.component, name: 'zkops' },
    },
    components: [...bom.components.filter((one) => ours.has(one['bom-ref'])), runtime],
    dependencies: bom.dependencies
      .filter(({ ref }) => ours.has(ref))
      .map(({ ref, dependsOn }) => ({ ref, dependsOn: dependsOn.filter((other) => ours.has(other)) })),
  }
}

function read(command: string, args: readonly string[]): string {
  return execFileSync(command, args, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'inherit'], maxBuffer: 1 << 28 })
}
