/*
 * Bundles the commands into scripts in dist/.
 *
 * zkops runs from cron and in shell loops, so a command loads as little as possible. `npm run bench -- startup`
 * measures it.
 *
 * - The scripts are CommonJS, and src/cli/start.ts keeps one V8 code cache for each command, which its first run writes
 *   at the exit. That starts up to twice as fast as ES modules with Node's own compile cache.
 * - Modules, libraries, built-in modules and oclif's modules are evaluated on first use.
 * - A known command runs with `QuickConfig`, which skips the large oclif.manifest.json and oclif's search for plugins
 *   and themes.
 * - The imports that would load help are cut, so commands cannot use `Command.log` or deprecated flags. This relies on
 *   oclif's internals, so @oclif/core is pinned to an exact version.
 */
import { createHash } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { build } from 'esbuild'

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

/**
 * Every run reads the whole script, so large modules that few commands need are files of their own. They must not import
 * other modules of zkops, because they would get their own copy of each class.
 */
const SEPARATE = {
  unbash: 'unbash',
  'cli-table3': 'cli-table3',
  'string-width': 'string-width',
  protobufjs: 'protobufjs',
  'age-encryption': 'age-encryption',
  execa: 'execa',
  tar: 'tar',
  schemas: './src/schemas/generated/documents.ts',
  aws: './src/backup/store/aws-sdk.ts',
}

/** Reads a file with `text` replaced. Throws if there is no match, because the bundle would be slow or broken. */
function readReplaced(path, text, replacement) {
  const source = readFileSync(path, 'utf8')
  if (!source.includes(text)) throw new Error(`cannot bundle ${path}: it does not contain ${text}`)
  return source.replaceAll(text, () => replacement)
}

/** The patched sources by path. They are read at once, so that a file which has moved also fails the build. */
const PATCHED = new Map(
  [
    // wrap-ansi would initialize string-width at once. displayWidth does so only for text that needs it.
    [
      fileURLToPath(import.meta.resolve('wrap-ansi')),
      "import stringWidth from 'string-width'",
      `import { displayWidth as stringWidth } from ${JSON.stringify(resolve('src/render/common/width.ts'))}`,
    ],
    [resolve('src/support/require-library.ts'), 'require(name)', "require('./dist/' + name + '.cjs')"],
  ].map(([path, text, replacement]) => [path, readReplaced(path, text, replacement)]),
)

const separateFiles = {
  name: 'separate-files',
  setup({ onResolve, onLoad }) {
    for (const [name, module] of Object.entries(SEPARATE)) {
      const filter = module.startsWith('.') ? new RegExp(`/${basename(module)}$`) : new RegExp(`^${module}$`)
      onResolve({ filter }, ({ importer }) =>
        importer.startsWith(resolve('src')) ? { path: `./${name}.cjs`, external: true } : undefined,
      )
    }
    onLoad({ filter: /\/(wrap-ansi\/index\.js|require-library\.ts)$/ }, ({ path }) =>
      PATCHED.has(path) ? { loader: 'default', contents: PATCHED.get(path) } : undefined,
    )
  },
}

/** A module with such a name starts itself as a worker thread, which gets a small script of its own. */
const THREAD = /-thread\.ts$/
const threadScripts = {
  name: 'thread-scripts',
  setup({ onLoad }) {
    onLoad({ filter: THREAD }, ({ path }) => ({
      loader: 'ts',
      contents: readReplaced(
        path,
        'new URL(import.meta.url)',
        `new URL('${basename(path, '.ts')}.cjs', import.meta.url)`,
      ),
    }))
  },
}

const OPTIONS = {
  outdir: 'dist',
  outExtension: { '.js': '.cjs' },
  bundle: true,
  format: 'cjs',
  platform: 'node',
  target: 'node26',
  minify: true,
  legalComments: 'none',
  // Node has no import() for a script that is restored from a code cache.
  supported: { 'dynamic-import': false },
  define: { 'import.meta.url': 'scriptUrl' },
  banner: { js: '"use strict";const scriptUrl=require("node:url").pathToFileURL(__filename).href;' },
  plugins: [separateFiles, threadScripts, lazyOclif],
  // oclif needs these only to search for commands and settings, which the manifest makes unnecessary.
  alias: {
    tinyglobby: './scripts/not-shipped.cjs',
    minimatch: './scripts/not-shipped.cjs',
    lilconfig: './scripts/not-shipped.cjs',
    'cli-spinners': './scripts/not-shipped.cjs',
  },
  // The native packages are optional, and oclif mentions the TypeScript tools but never runs them here.
  external: ['zookeeper', 'kerberos', 'typescript', 'tsx', 'tsx/cjs/api', 'ts-node', './zkops.cjs'],
  logLevel: 'warning',
}

/** The module from which oclif builds the manifest. */
const ALL_COMMANDS = `import script from './zkops.cjs'
const classes = {}
for (const [id, load] of script.commands) classes[id] = (await load()).default
export default classes
`

/**
 * A command starts from the first script that has it. Even with a code cache, each megabyte of a script costs a quarter
 * of Node's own start, so the commands that run in loops and from monitors get smaller ones.
 */
const SCRIPTS = {
  znodes: /^znode:(ls|get|stat|tree|find|du|watch)$/,
  live: /^(health:check|ensemble:(status|metrics))$/,
  files: /^(log:|snapshot:|ensemble:logs$)/,
  zkops: /./,
}

/** Writes the scripts in dist/. `sources` lists the files in src/. */
export async function bundle(root, sources) {
  const ids = sources.flatMap((file) => /^src\/commands\/(.*)\.ts$/.exec(file)?.[1].replaceAll('/', ':') ?? []).sort()
  const compile = async (contents) =>
    (await build({ ...OPTIONS, stdin: { contents, resolveDir: root }, write: false })).outputFiles[0].text
  await build({ ...OPTIONS, entryPoints: SEPARATE, plugins: [] })
  await build({ ...OPTIONS, entryPoints: sources.filter((file) => THREAD.test(file)), entryNames: '[name]' })
  const hash = createHash('sha256')
  for (const [name, included] of Object.entries(SCRIPTS)) {
    const loaderOf = (id) =>
      included.test(id)
        ? `import('./src/commands/${id.replaceAll(':', '/')}.ts')`
        : `require('./zkops.cjs').commands.get('${id}')()`
    const code = await compile(`import { main as run } from './src/cli/main.ts'
      export const commands = new Map([${ids.map((id) => `['${id}', () => ${loaderOf(id)}]`)}])
      export const main = (argv, root) => run(argv, root, commands)`)
    writeFileSync(`dist/${name}.cjs`, cacheable(code))
    hash.update(code)
  }
  const scripts = Object.fromEntries(ids.map((id) => [id, Object.keys(SCRIPTS).find((name) => SCRIPTS[name].test(id))]))
  const start = await compile(`import { start as run } from './src/cli/start.ts'
    export const start = (argv, root) => run(argv, root, ${JSON.stringify({ hash: hash.digest('hex').slice(0, 16), scripts })})`)
  writeFileSync('dist/start.cjs', start)
  writeFileSync('dist/commands.js', ALL_COMMANDS)
}

/**
 * As a module, the result runs the code. As a plain script, it evaluates to a function, so that src/cli/start.ts need not
 * copy it into one. It is ASCII, which V8 stores in half the space; esbuild leaves regular expressions unescaped.
 */
function cacheable(code) {
  const ascii = code.replace(/[\u0080-\uffff]/g, (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`)
  const parameters = 'module,require,__filename,__dirname'
  return `(run=>typeof module==="object"?run(${parameters}):run)(function(${parameters}){${ascii}})\n`
}
