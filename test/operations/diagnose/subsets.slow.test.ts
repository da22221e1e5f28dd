/*
 * A specific cause survives more evidence. The logs, the answers of the members and the bundles are recordings of real
 * hosts (scripts/incidents/live.ts). The health check runs on the replayed answers.
 */

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { extract } from 'tar'
import { expect, test, vi } from 'vitest'
import type { DiagnoseResult } from '../../../src/operations/diagnose/result.ts'
import { createStyle } from '../../../src/render/common/style.ts'
import { diagnoseText } from '../../../src/render/diagnose/text.ts'
import { expectValid } from '../../helpers/assertions/schema.ts'
import { findTarget } from '../../helpers/cli/target.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { diagnoseFiles, diagnosePaths } from '../../helpers/fixtures/server-logs.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'
import { LIVE_FAULTS } from '../../helpers/incidents/live-faults.ts'
import { LIVE_RECORDINGS, liveRecording, replay } from '../../helpers/incidents/replay.ts'

// Mock: the names of the recorded hosts must not reach a name server.
vi.mock('node:dns/promises', () => ({
  lookup: (host: string) => Promise.reject(Object.assign(new Error(`ENOTFOUND ${host}`), { code: 'ENOTFOUND' })),
}))

const SUBSETS = [[], [1], [2], [3], [1, 2], [1, 3], [2, 3], [1, 2, 3]].filter(({ length }) => FULL || length !== 2)
/** Each source adds to those before it. */
const SOURCES = ['logs', 'client port', 'AdminServer', 'bundle'] as const
const STARTS = /\bstart (?:the (?:missing|voters|members?|servers?)|server|it)\b/i

interface Diagnosis {
  readonly ids: readonly number[]
  readonly source: (typeof SOURCES)[number]
  readonly result: DiagnoseResult
}

async function fromBundle(name: string, ids: readonly number[]): Promise<DiagnoseResult> {
  const cwd = scratchDirectory()
  await extract({ file: join(LIVE_RECORDINGS, `${name}.tar.gz`), cwd })
  const manifest = JSON.parse(readFileSync(join(cwd, 'zkops-bundle.json'), 'utf8'))
  for (const member of manifest.members) if (!ids.includes(member.id)) member.logs = []
  writeFileSync(join(cwd, 'zkops-bundle.json'), JSON.stringify(manifest))
  return diagnosePaths([cwd])
}

async function diagnose(name: string, ids: readonly number[], source: Diagnosis['source']): Promise<DiagnoseResult> {
  if (source === 'bundle') return fromBundle(name, ids)
  const members = liveRecording(name)
  const files = Object.fromEntries(ids.map((id) => [`zk${id}.log`, members[id - 1]!.log]))
  if (source === 'logs') return diagnoseFiles(files)
  using _ = await replay(members, source === 'AdminServer' ? [2181, 8080] : [2181])
  const live = await findTarget({ connect: 'zk1:2181,zk2:2181,zk3:2181', timeoutMs: 60_000 })
  const result = await diagnoseFiles(files, { live })
  expect(result.present!.hasQuorum, 'the health check got the answers').not.toBeNull()
  return result
}

const text = (result: DiagnoseResult) => diagnoseText(result, createStyle({ color: false, unicode: false }), false)
const labelOf = ({ ids, source, result }: Diagnosis) => `logs [${ids}] and ${source}:\n${text(result)}`
const includes = (more: Diagnosis, less: Diagnosis): boolean =>
  less.ids.every((id) => more.ids.includes(id)) && SOURCES.indexOf(more.source) >= SOURCES.indexOf(less.source)

test.each(Object.entries(LIVE_FAULTS))('%s: more evidence keeps the cause', async (name, { cause }) => {
  const all: Diagnosis[] = []
  for (const source of SOURCES)
    for (const ids of SUBSETS.slice(source === 'logs' ? 1 : 0))
      all.push({ ids, source, result: await diagnose(name, ids, source) })

  const naming = all.filter(({ result }) => cause.test(result.cause ?? ''))
  const single = naming.filter(({ ids, source }) => ids.length === 1 && source === 'logs')
  expect.soft(single, 'one log names the fault').not.toEqual([])
  const vaguer = all.filter((more) => !naming.includes(more) && naming.some((less) => includes(more, less)))
  expect.soft(vaguer.map(labelOf), 'the cause is lost').toEqual([])

  const starting = all.filter(({ result }) => result.findings.some(({ remedy = '' }) => STARTS.test(remedy)))
  if (liveRecording(name).every(({ answers }) => answers.srvr !== undefined))
    expect.soft(starting.map(labelOf), 'a remedy starts a running member').toEqual([])
  await expectValid('diagnose', all.at(-1)!.result)
})
