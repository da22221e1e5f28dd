// Bundles the commands into dist/ so that each starts quickly; see docs/architecture.md.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join, relative, resolve } from 'node:path'
import { build } from 'esbuild'
import { bundleHealthCheck } from './bundle-health-check.mjs'

/** Of all commands, that load a module at their start. Less brings no fewer files, only larger ones. */
const SHARE = 0.1
/** Builtins that take long to load, so that only commands that need them may. */
const HEAVY = ['child_process', 'crypto', 'dns/promises', 'http', 'https', 'net', 'tls', 'zlib'].map(
  (name) => `node:${name}`,
)
/** Large parts, of 20 to 100 KB each. Node takes a millisecond to parse 20 to 40 KB, so who needs none of a part gets none. */
const PARTS = [
  /^src\/formats\/(kernel|txnlog)\//,
  /^src\/formats\/snapshot\//,
  /^src\/tree\/kernel\//,
  /^src\/config\/(keys|rules)\//,
  /^src\/(net|quorum)\//,
]

/**
 * What oclif's modules require for things that ZkopsCommand does its own way: Command.run, deprecations, Command.log, Flags.help and
 * handle. Without these, help and the full configuration are parsed only by who asks for help.
 */
const UNUSED_OF_OCLIF = {
  'command.js': ['./config', './help/util', './ux'],
  'flags.js': ['./help'],
  'errors/index.js': ['./handle'],
  'parser/index.js': ['./help'],
}

// oclif's modules require each other at their top, help, plugins and all; behind a proxy each is evaluated when a
// property of it is first looked at, so that a command pays for the parser only.
const lazyOclif = {
  name: 'lazy-oclif',
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /^\.\.?\// }, ({ path, importer, namespace, kind, resolveDir }) => {
      const [, from] = importer.split('/@oclif/core/lib/')
      if (kind !== 'require-call' || namespace !== 'file' || from === undefined) return undefined
      if (UNUSED_OF_OCLIF[from]?.includes(path)) return { path: resolve('scripts/not-shipped.cjs') }
      return { path: join(resolveDir, path), namespace: 'lazy', pluginData: { path, resolveDir } }
    })
    onLoad({ filter: /.*/, namespace: 'lazy' }, ({ pluginData: { path, resolveDir } }) => ({
      resolveDir,
      contents: `
        const load = () => require(${JSON.stringify(path)})
        module.exports = new Proxy({}, {
          get: (_, key) => load()[key],
          has: (_, key) => key in load(),
          ownKeys: () => Reflect.ownKeys(load()),
          getOwnPropertyDescriptor: (_, key) => {
            const found = Object.getOwnPropertyDescriptor(load(), key)
            return found && { ...found, configurable: true }
          },
        })`,
    }))
  },
}

// The libraries that src/support/require-library.ts loads. Packages without node_modules need each as a file in dist/.
const LAZY_LIBRARIES = ['unbash', 'cli-table3', 'string-width', 'protobufjs']
const lazyLibraries = {
  name: 'lazy-libraries',
  setup({ onLoad }) {
    // wrap-ansi would initialize string-width at once. displayWidth does so only for text that needs it.
    onLoad({ filter: /\/wrap-ansi\/index\.js$/ }, ({ path }) => ({
      contents: readFileSync(path, 'utf8').replace(
        "import stringWidth from 'string-width'",
        `import { displayWidth as stringWidth } from ${JSON.stringify(resolve('src/render/common/width.ts'))}`,
      ),
    }))
    onLoad({ filter: /\/src\/support\/require-library\.ts$/ }, ({ path }) => ({
      loader: 'ts',
      contents: readFileSync(path, 'utf8').replace('require(name)', "require('./dist/' + name + '.cjs')"),
    }))
  },
}

// What CommonJS code finds around itself. Making it takes a millisecond, so only files that use it get it.
const COMMONJS = [
  "const require=process.getBuiltinModule('node:module').createRequire(import.meta.url)",
  "__filename=process.getBuiltinModule('node:url').fileURLToPath(import.meta.url)",
  "__dirname=process.getBuiltinModule('node:path').dirname(__filename)",
].join(',')

const OPTIONS = {
  write: false,
  outbase: 'src',
  outdir: 'dist',
  bundle: true,
  splitting: true,
  format: 'esm',
  platform: 'node',
  target: 'node20.19',
  minify: true,
  legalComments: 'none',
  // the native client is optional; the others are tools that oclif mentions but that do not run here
  plugins: [lazyLibraries, lazyOclif],
  // only reached when oclif looks for commands and settings itself, which the manifest spares it
  alias: {
    tinyglobby: './scripts/not-shipped.cjs',
    minimatch: './scripts/not-shipped.cjs',
    lilconfig: './scripts/not-shipped.cjs',
    'cli-spinners': './scripts/not-shipped.cjs',
  },
  external: ['zookeeper', 'kerberos', 'typescript', 'tsx', 'tsx/cjs/api', 'ts-node'],
  logLevel: 'warning',
}

/** Writes dist/: one entry for each command, shared chunks. `commands`: their modules. */
export async function bundle(root, commands) {
  for (const name of LAZY_LIBRARIES) {
    await build({ entryPoints: [name], outfile: `dist/${name}.cjs`, bundle: true, minify: true, platform: 'node' })
  }
  const options = { ...OPTIONS, entryPoints: ['src/cli/main.ts', ...commands] }
  // Splitting takes most of the time, and the import graph does not need it.
  const contents = options.entryPoints.map((file) => `import './${file}'\n`).join('')
  const graph = await build({ ...OPTIONS, stdin: { contents, resolveDir: root }, splitting: false, metafile: true })
  const plugins = [...options.plugins, together(graph.metafile, root, commands)]
  const result = await build({ ...options, metafile: true, plugins })
  for (const { path, text } of result.outputFiles) {
    mkdirSync(dirname(path), { recursive: true })
    const code = requiredBuiltins(text)
    writeFileSync(path, /\b(require|__filename|__dirname)\b/.test(code) ? `${COMMONJS};${code}` : code)
  }
  await bundleHealthCheck(root, OPTIONS, result.metafile)
}

/**
 * esbuild makes a file for each set of entry points that share something: many small ones, and Node takes longer to find a
 * file than to read it. What many commands load is therefore imported by every entry point that needs the same large parts
 * anyway, and so comes to a few files.
 */
function together(metafile, root, commands) {
  const partsOf = (file) => {
    const loaded = [...loadedWith(metafile, file)]
    return PARTS.filter((part) => loaded.some((one) => part.test(one)))
  }
  const shared = sharedModules(metafile, commands).map((file) => ({ file, parts: partsOf(file) }))
  const importsOf = (entry) => {
    const own = partsOf(relative(root, entry))
    const fitting = shared.filter(({ parts }) => parts.every((part) => own.includes(part)))
    return fitting.map(({ file }) => `import ${JSON.stringify(join(root, file))}\n`).join('')
  }
  return {
    name: 'together',
    setup({ onResolve, onLoad }) {
      onResolve({ filter: /^\.\.?\/.*\.ts$/ }, ({ path, kind, resolveDir }) =>
        kind === 'dynamic-import' ? { path: join(resolveDir, path), namespace: 'entry' } : undefined,
      )
      onLoad({ filter: /.*/, namespace: 'entry' }, ({ path }) => ({
        contents: `${importsOf(path)}export * from ${JSON.stringify(path)}`,
        resolveDir: root,
      }))
      onLoad({ filter: /\/src\/commands\/.*\.ts$/ }, ({ path }) => ({
        loader: 'ts',
        contents: `${importsOf(path)}${readFileSync(path, 'utf8')}`,
      }))
    },
  }
}

/** Importing a builtin as an ES module makes Node evaluate every getter of it (fs: 4 ms); asking for it does not. */
function requiredBuiltins(text) {
  return text.replace(/\bimport\s*([^;"']*?)\s*from\s*"(node:[^"]+)";?/g, (_, names, module) => {
    const builtin = `process.getBuiltinModule("${module}")`
    const [, alone, star, some] = /^(?:([\w$]+),?)?\s*(?:\*\s*as\s+([\w$]+))?\s*(?:\{(.*)\})?$/.exec(names)
    const parts = [alone, star].filter(Boolean).map((name) => `const ${name}=${builtin};`)
    if (some) parts.push(`const{${some.replace(/([\w$]+) as ([\w$]+)/g, '$1:$2')}}=${builtin};`)
    return parts.join('')
  })
}

/** Modules of ours that a share of all commands load at their start, and that load nothing heavy. */
function sharedModules(metafile, commands) {
  const loads = new Map()
  for (const command of commands) {
    for (const file of loadedWith(metafile, command)) loads.set(file, (loads.get(file) ?? 0) + 1)
  }
  const isLight = (file) => ![...loadedWith(metafile, file)].some((one) => HEAVY.includes(one))
  return [...loads.keys()].filter(
    (file) => file.startsWith('src/') && loads.get(file) >= SHARE * commands.length && isLight(file),
  )
}

/** A module and all that it imports at its start. */
function loadedWith({ inputs }, file) {
  const seen = new Set([file])
  for (const one of seen) {
    for (const { path, kind } of inputs[one]?.imports ?? []) if (kind === 'import-statement') seen.add(path)
  }
  return seen
}
