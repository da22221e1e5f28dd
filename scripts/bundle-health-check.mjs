// Bundles `health check` as one script, which monitors start every minute; see "Start-up" in docs/architecture.md.
import { createHash } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { build } from 'esbuild'

/**
 * Large modules that few checks load. The script imports them from the chunks of the other commands. Those have their own
 * copy of every class, so these modules may exchange only plain data with the script.
 */
const SHARED = [
  'node_modules/execa/index.js',
  'src/operations/health/backup-reader.ts',
  // A check that bin/run.js passes to the script needs neither of these.
  'src/cli/help.ts',
  'src/cli/archive/paths.ts',
]

const ENTRY = `
  import HealthCheck from './src/commands/health/check.ts'
  import { main as run } from './src/cli/main.ts'
  export const main = (argv, root) => run(argv, root, { 'health:check': HealthCheck })`

/** `options` and `metafile` are those of the build of all commands. src/cli/code-cache.ts loads the result. */
export async function bundleHealthCheck(root, options, metafile) {
  const { outputFiles } = await build({
    ...options,
    entryPoints: undefined,
    stdin: { contents: ENTRY, resolveDir: root },
    splitting: false,
    format: 'cjs',
    // Node has no import() for a script that is restored from a code cache, so the loader passes its own as importModule.
    supported: { 'dynamic-import': false },
    define: { 'import.meta.url': 'scriptUrl' },
    plugins: [sharedChunks(root, metafile), ...options.plugins],
  })
  const { text } = outputFiles[0]
  const hash = createHash('sha256').update(text).digest('hex').slice(0, 32)
  writeFileSync(
    'dist/health-check.cjs',
    `//${hash}\n(function(module,require,scriptUrl,importModule){"use strict";${text}})\n`,
  )
  await build({ ...options, entryPoints: ['src/cli/code-cache.ts'], splitting: false, write: true })
}

function sharedChunks(root, { outputs }) {
  const chunks = new Map(
    SHARED.map((module) => {
      const chunk = Object.keys(outputs).find((file) => outputs[file].entryPoint?.endsWith(module))
      if (chunk === undefined) throw new Error(`${module} is not imported lazily`)
      return [join(root, module), basename(chunk)]
    }),
  )
  return {
    name: 'shared-chunks',
    setup({ onResolve, onLoad }) {
      onResolve({ filter: /^execa$|\.ts$/ }, ({ path, kind, resolveDir }) => {
        const chunk = chunks.get(path === 'execa' ? join(root, SHARED[0]) : join(resolveDir, path))
        return kind === 'dynamic-import' && chunk !== undefined ? { path: chunk, namespace: 'shared' } : undefined
      })
      // The promise of import() adopts a module that has a `then`.
      onLoad({ filter: /.*/, namespace: 'shared' }, ({ path }) => ({
        contents: `export const then = (...settle) => importModule(new URL(${JSON.stringify(path)}, scriptUrl).href).then(...settle)`,
      }))
    },
  }
}
