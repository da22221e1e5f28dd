import { expect, test } from 'vitest'
import { startsAtBoot } from '../../../src/ensemble/preflight/host-risks.ts'
import { dependencyFault } from '../../../src/ensemble/preflight/unit.ts'

const UNIT = { name: 'zk.service', hasServer: true }

const surveyOf = ({ unit = {}, ...fields } = {}) => ({
  units: [{ ...UNIT, ...unit }],
  dataDir: { path: '/data' },
  ...fields,
})

test('a required unit that is missing is a fault, and so is the unit of the server', () => {
  expect(dependencyFault(1, surveyOf({ units: [], lostUnit: 'zk.service' }))?.fault).toBe('config.rejected')
  expect(dependencyFault(1, surveyOf({ missingUnits: [] }))).toBeUndefined()
  expect(dependencyFault(1, surveyOf({ missingUnits: ['consul.service'] }))?.fault).toBe('config.rejected')
})

test('an enabled unit does not make up for a disk that was mounted by hand', () => {
  const unit = { boot: 'enabled' }
  expect(startsAtBoot(surveyOf({ unit })).answer).toBe('yes')
  expect(startsAtBoot(surveyOf({ unit, dataLogDir: { manualMount: '/ssd' } }))).toMatchObject({
    evidence: { mountPoint: '/ssd' },
  })
})
