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
  const job = isHelp || !Object.hasOwn(scripts, id) ? 'help' : id
  const name = [hash, process.version, process.arch, ...job.split(':')].join('-')
  const cached = readCache(name)

  const filename = `${root}/dist/${scripts[job]}.cjs`
  const script = new Script(readFileSync(filename, 'latin1'), { filename, ...(cached && { cachedData: cached.code }) })
  saveAtExit(name, script, script.cachedDataRejected ? undefined : cached)

  const loaded = { exports: {} as Program }
  script.runInThisContext()(loaded, createRequire(filename), filename, `${root}/dist`)
  return loaded.exports.main(argv, root)
}

/** The first run writes the cache. If that is partial, the first run that succeeds replaces it. */
function saveAtExit(name: string, script: Script, used: CachedCode | undefined): void {
  let isSettled = used?.isPartial === false
  const save = (isPartial: boolean): void => {
    const isBetter = !isSettled && (used === undefined || !isPartial)
    isSettled = true
    if (isBetter) writeCache(name, () => ({ code: script.createCachedData(), isPartial }))
  }
  flagChanges.subscribe(() => save(true))
  process.once('exit', (exitCode) => save(exitCode !== 0))
}
