import { expect, test } from 'vitest'
import { certainSources, logSources } from '../../../src/operations/diagnose/collect/log-sources.ts'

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
