/* Runs the script of the typed command with its code cache, and saves that cache when the process exits. */

import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { Script } from 'node:vm'
import { flagChanges } from '../support/heap-growth.ts'
import { findCommand } from '../support/words/find-command.ts'
import { type CachedCode, readCache, writeCache } from './code-cache.ts'
import { asksForFirstScreen, FIRST_SCREEN } from './first-screen.ts'

interface Build {
  /** The hash of the scripts. V8 itself compares only a script's length with a cache. */
  readonly hash: string
  /** The name of the script in dist/ for each command. */
  readonly scripts: Readonly<Record<string, string>>
}

interface Program {
  main(argv: readonly string[], root: string): Promise<unknown>
}

export async function start(argv: readonly string[], root: string, { hash, scripts }: Build): Promise<unknown> {
  if (asksForFirstScreen(argv)) return process.stdout.write(FIRST_SCREEN)

  const { id, isHelp } = findCommand(Object.keys(scripts), argv)
  const commandId = isHelp || !Object.hasOwn(scripts, id) ? 'help' : id
  const cacheName = [hash, process.version, process.arch, ...commandId.split(':')].join('-')
  const cache = readCache(cacheName)

  const filename = `${root}/dist/${scripts[commandId]}.cjs`
  const options = cache === undefined ? { filename } : { filename, cachedData: cache.code }
  const script = new Script(readFileSync(filename, 'latin1'), options)
  saveAtExit(cacheName, script, script.cachedDataRejected ? undefined : cache)

  const scriptModule = { exports: {} as Program }
  // The script evaluates to a function of CommonJS's module, require, __filename and __dirname.
  const moduleWrapper = script.runInThisContext()
  moduleWrapper(scriptModule, createRequire(filename), filename, `${root}/dist`)
  return scriptModule.exports.main(argv, root)
}

/** The first run writes the cache. If that is partial, the first run that succeeds replaces it. */
function saveAtExit(cacheName: string, script: Script, usedCache: CachedCode | undefined): void {
  let isSettled = usedCache?.isPartial === false
  const save = ({ isPartial }: Pick<CachedCode, 'isPartial'>): void => {
    const isBetter = !isSettled && (usedCache === undefined || !isPartial)
    isSettled = true
    if (isBetter) writeCache(cacheName, () => ({ code: script.createCachedData(), isPartial }))
  }
  // V8 rejects a cache that was created under other flags, so it is saved before they change.
  flagChanges.subscribe(() => save({ isPartial: true }))
  process.once('exit', (exitCode) => save({ isPartial: exitCode !== 0 }))
}
