/*
 * The folder that runs wherever it is put, without Node, npm or a compiler:
 *
 *   bin/zkops      starts it
 *   runtime/       Node, with its licence
 *   node_modules/  the optional native packages: the official client and Kerberos
 *   …              what is in the npm package
 */
import { execFileSync } from 'node:child_process'
import { chmodSync, copyFileSync, mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { build } from 'esbuild'
import { addonFile, addonFor, loadError } from './addon.ts'
import { PackagingError, type Runtime } from './runtime.ts'

/** Each has its entry in lib/index.js, and loads build/Release/NAME.node. */
const NATIVE_PACKAGES = ['zookeeper', 'kerberos']

export async function makeTree(tarball: string, tree: string, runtime: Runtime, work: string): Promise<void> {
  mkdirSync(join(tree, 'runtime'), { recursive: true })
  execFileSync('tar', ['-xzmf', tarball, '--strip-components=1', '--no-same-owner', '-C', tree])
  copyFileSync('scripts/package/zkops.sh', join(tree, 'bin/zkops'))
  chmodSync(join(tree, 'bin/zkops'), 0o755)
  // not to be started with a Node of the system
  chmodSync(join(tree, 'bin/run.js'), 0o644)
  copyRuntime(runtime, join(tree, 'runtime'))
  for (const name of NATIVE_PACKAGES) {
    const folder = join(tree, 'node_modules', name)
    await copyNativePackage(name, addonFor(name, runtime, work), folder)
    const error = loadError(join(tree, 'runtime/node'), folder)
    if (error !== undefined)
      throw new PackagingError(`Node ${runtime.version} cannot load the ${name} package: ${error}`)
  }
  // whatever the umask of this shell is, everybody may run it
  execFileSync('chmod', ['-R', 'u=rwX,go=rX', tree])
}

function copyRuntime({ license, executable }: Runtime, folder: string): void {
  copyFileSync(license, join(folder, 'LICENSE'))
  execFileSync('strip', ['--strip-unneeded', '-o', join(folder, 'node'), executable])
}

/** Bundled, because most of what it depends on is for compiling it. */
async function copyNativePackage(name: string, built: string, folder: string): Promise<void> {
  const addon = addonFile(name)
  await build({
    entryPoints: [`node_modules/${name}/lib/index.js`],
    outfile: join(folder, 'lib/index.js'),
    bundle: true,
    platform: 'node',
    target: 'node26',
    minify: true,
    external: ['*.node'],
  })
  writeFileSync(join(folder, 'package.json'), `${JSON.stringify({ name, main: 'lib/index.js' })}\n`)
  mkdirSync(dirname(join(folder, addon)), { recursive: true })
  execFileSync('strip', ['--strip-unneeded', '-o', join(folder, addon), built])
  chmodSync(join(folder, addon), 0o644)
}
