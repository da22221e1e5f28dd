/* Three fake members with real files, and a kubectl whose pod `prod-N` sees the files of server N + 1. */

import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { vi } from 'vitest'
import { parse, stringify } from 'yaml'
import { configKind } from '../../../src/operations/roll/config/config.ts'
import { configRequest } from '../../../src/operations/roll/config/request.ts'
import { prepareRoll } from '../../../src/operations/roll/prepare.ts'
import type { RollKindOf, RollOptions } from '../../../src/operations/roll/work.ts'
import { noProgress } from '../../../src/support/progress.ts'
import { findTarget } from '../cli/target.ts'
import { FakeEnsemble } from './fake-ensemble.ts'

export const setting = (...set: string[]): RollKindOf => configKind(configRequest({ path: undefined, set }), () => {})

const kubectl = (dir: string): string => `#!/bin/sh
[ "$1" = exec ] || exit 2
for last; do case $last in prod-?) id=$((\${last#prod-} + 1)) ;; esac; done
[ -f "${dir}/$id/zoo.cfg" ] && [ ! -f "${dir}/$id/stopped" ] || { echo 'pod not found' >&2; exit 1; }
exec sh -c "$(printf %s "$last" | sed "s|${dir}/[0-9]|${dir}/$id|g")"
`

export async function fakeHosts(versions?: readonly string[]) {
  const dir = mkdtempSync(join(tmpdir(), 'zkops-hosts-'))
  const ensemble = await FakeEnsemble.start(`config: ${dir}/{id}/zoo.cfg\nrestart: 'true'`, versions)
  const { prod } = parse(readFileSync(ensemble.inventory, 'utf8')).ensembles
  const path = (id: number, name = 'zoo.cfg') => join(dir, String(id), name)
  const entries = [1, 2, 3].map((id) => `server.${id}=127.0.0.1:${1999 + id}:${2999 + id}\n`).join('')
  for (const id of [1, 2, 3]) {
    mkdirSync(path(id, 'data/version-2'), { recursive: true })
    writeFileSync(path(id, 'data/myid'), `${id}\n`)
    writeFileSync(path(id, 'data/version-2/snapshot.100000005'), Buffer.alloc(1024))
    writeFileSync(path(id), `dataDir=${path(id, 'data')}\ninitLimit=10\nsyncLimit=5\n${entries}`)
  }
  writeFileSync(join(dir, 'kubectl'), kubectl(dir), { mode: 0o755 })
  vi.stubEnv('PATH', `${dir}:${process.env.PATH}`)
  vi.stubEnv('XDG_STATE_HOME', join(dir, 'state'))
  return {
    dir,
    ensemble,
    entries,
    path,
    text: (id: number) => readFileSync(path(id), 'utf8'),
    /** Plans a roll with these additional inventory fields. */
    async plan(kind: RollKindOf, fields: object = {}, options: Partial<RollOptions> = {}) {
      writeFileSync(ensemble.inventory, stringify({ ensembles: { prod: { ...prod, ...fields } } }))
      const live = await findTarget({ inventory: ensemble.inventory })
      const context = { progress: noProgress, signal: new AbortController().signal }
      return prepareRoll(
        { live, servers: undefined, exec: undefined, settleMs: 0, waitMs: 1500, ...options },
        context,
        kind,
      )
    },
    async [Symbol.asyncDispose]() {
      vi.unstubAllEnvs()
      await ensemble[Symbol.asyncDispose]()
      rmSync(dir, { recursive: true, force: true })
    },
  }
}
