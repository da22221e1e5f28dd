/* Native addons for the included runtime. The ZooKeeper client uses V8's interface, which changes with each major version. */
import { spawnSync } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, symlinkSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { PackagingError, type Runtime } from './runtime.ts'
import { systemLibraryDirectory } from './system-libraries.ts'

export const addonFile = (name: string): string => `build/Release/${name}.node`

/** Returns an addon that the runtime can load: the installed one, or one that is compiled in `work`. */
export function addonFor(name: string, runtime: Runtime, work: string): string {
  const installed = resolve('node_modules', name, addonFile(name))
  if (!existsSync(installed)) {
    throw new PackagingError(
      `the ${name} package is not built. Install make, a C++ compiler, Python and libkrb5-dev, then run npm run native`,
    )
  }
  return loadError(runtime.executable, installed) === undefined ? installed : compile(name, runtime, work)
}

/** Returns why a runtime cannot load a module with the libraries of the distribution, or undefined if it can. */
export function loadError(node: string, module: string): string | undefined {
  const { status, signal, stderr } = spawnSync(node, ['-e', 'require(process.argv[1])', module], {
    env: { ...process.env, LD_LIBRARY_PATH: systemLibraryDirectory() },
    encoding: 'utf8',
  })
  return status === 0 ? undefined : (signal ?? stderr.trim())
}

/** Compiles a copy, so that the checkout keeps the addon for its own Node. */
function compile(name: string, { prefix, version }: Runtime, work: string): string {
  const failed = `cannot compile the ${name} package for Node ${version}`
  if (!existsSync(join(prefix, 'include/node/node.h'))) {
    throw new PackagingError(`${failed}: its headers are not in ${join(prefix, 'include/node')}`)
  }
  const [parent, copy] = [join(work, `addon-${name}`), join(work, `addon-${name}`, name)]
  mkdirSync(parent)
  symlinkSync(resolve('node_modules'), join(parent, 'node_modules'))
  cpSync(join('node_modules', name), copy, { recursive: true, dereference: true, preserveTimestamps: true })
  // npm puts its own node-gyp on the PATH.
  const { status, stderr } = spawnSync('npm', ['exec', '--offline', '--call', 'node-gyp rebuild'], {
    cwd: copy,
    // The compiler may be newer than the distribution's libstdc++.
    env: { ...process.env, npm_config_nodedir: prefix, LDFLAGS: '-static-libstdc++' },
    encoding: 'utf8',
    maxBuffer: 1 << 28,
  })
  if (status !== 0) throw new PackagingError(`${failed}:\n${stderr.trim().split('\n').slice(-40).join('\n')}`)
  return join(copy, addonFile(name))
}
