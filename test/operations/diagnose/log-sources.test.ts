import { chownSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { expect, test } from 'vitest'
import { packagedScript, runScript } from '../../../src/net/remote/script.ts'
import { certainSources, logSources } from '../../../src/operations/diagnose/collect/log-sources.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'

const surveyOf = (installation: object) => ({
  installation: { units: [], undecidedUnits: [], ...installation },
  logging: { openFiles: [], configs: [] },
  launchers: [],
  variables: new Map(),
  flags: [],
  files: {},
})
const own = [{ name: 'zk@2.service' }]
const other = [{ name: 'stack.service' }]

test.each([
  ['its own unit', { units: own, undecidedUnits: other }, ['zk@2.service'], ['zk@2.service']],
  ['a unit that may be its own', { undecidedUnits: other }, ['stack.service'], []],
  ['the agent that receives its output', { journalUnit: 'puppet.service' }, ['puppet.service'], []],
  ['any unit with a likely name', {}, ['*zookeeper*'], []],
])('the journal of %s is read, and only that of its own is kept unfiltered', (_, installation, read, certain) => {
  const survey = surveyOf(installation)
  expect(logSources(survey).filter((source) => source.startsWith('journal:'))).toEqual(
    read.map((unit) => `journal:${unit}`),
  )
  expect([...certainSources(survey)]).toEqual(certain.map((unit) => `journalctl -u ${unit}`))
})

test.skipIf(process.getuid?.() !== 0).each([
  ['logs', ['0', 'yes', '1000', '^$']],
  ['log-stream', ['list', '0', '^$']],
])("%s.sh takes a guessed log only from root or the server's user", async (script, options) => {
  const directory = scratchDirectory()
  for (const uid of [0, 4242, 42_420]) {
    writeFileSync(join(directory, `zookeeper-${uid}.log`), 'line\n')
    chownSync(join(directory, `zookeeper-${uid}.log`), uid, uid)
  }
  const files = { config: { path: join(directory, 'zoo.cfg') } }
  const sources = logSources({ ...surveyOf({}), files, user: { uid: 4242, origin: 'service' } })
  const args = [...options, ...sources.filter((source) => source.includes(directory))]
  const { sections } = await runScript({ exec: null }, packagedScript(script), {
    args,
    name: 'exec',
    signal: new AbortController().signal,
  })
  const names = sections.filter(({ kind }) => kind === 'file').map(({ detail }) => basename(detail))
  expect(names.sort()).toEqual(['zookeeper-0.log', 'zookeeper-4242.log'])
})
