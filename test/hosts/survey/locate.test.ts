import { expect, test } from 'vitest'
import { mixesInstallations } from '../../../src/hosts/survey/locate-directories.ts'
import { directoryConflicts } from '../../../src/hosts/survey/places.ts'

const FILE_IDS = { '/data': '1', '/link': '1', '/logs': '2', '/other': '3' }
const directories = Object.entries(FILE_IDS).map(([path, fileId]) => ({ path, owner: { fileId } }))

test.each([
  [null, null, false],
  ['/data/', null, false],
  ['/link', null, false],
  ['/other', null, true],
  ['/other', '/logs', false],
])('the dataDir %s with the dataLogDir %s mixes two installations: %s', (dataDir, dataLogDir, expected) => {
  const survey = { directories, dataDir: directories[0], dataLogDir: directories[2], files: {} }
  expect(mixesInstallations({ config: null, dataDir, dataLogDir }, survey)).toBe(expected)
})

const directoryOf = (path) => directories.find((directory) => directory.path === path) ?? { path, status: 'missing' }

function surveyOf(config, dataDir = '/data', dataLogDir = '/logs', process = undefined) {
  const files = config === null ? {} : { config: { path: config, status: 'read' } }
  return { directories, files, process, dataDir: directoryOf(dataDir), dataLogDir: directoryOf(dataLogDir) }
}

const conflicts = ([dataDir = null, dataLogDir = null], evidence) =>
  directoryConflicts({ dataDir, dataLogDir }, evidence)

test.each([
  [[], []],
  [['/link', '/logs/'], []],
  [['/data/version-2', '//logs'], []],
  [['/other'], ['its dataDir is /other in the inventory, but /data in /zoo.cfg']],
  [['/data', '/other'], ['its dataLogDir is /other in the inventory, but /logs in /zoo.cfg']],
  [
    ['/missing', '/data'],
    [
      'its dataDir is /missing in the inventory, but /data in /zoo.cfg',
      'its dataLogDir is /data in the inventory, but /logs in /zoo.cfg',
    ],
  ],
])('the inventory %j is compared with zoo.cfg', (inventory, expected) => {
  expect(conflicts(inventory, { survey: surveyOf('/zoo.cfg') })).toEqual(expected)
})

test("the inventory's config is compared with the one that the server runs with", () => {
  expect(conflicts([], { survey: surveyOf('/zoo.cfg'), unguided: surveyOf('/real.cfg', '/link', '/other') })).toEqual([
    'its dataLogDir is /logs in /zoo.cfg, but /other in /real.cfg',
  ])
})

test('the open log decides if zoo.cfg is unknown, or newer than the process', () => {
  const conflictsOf = (config, isEdited) =>
    conflicts(['/data', '/logs'], { survey: surveyOf(config, '/data', '/logs', { logDirectory: '/other' }), isEdited })
  const expected = ['its dataLogDir is /logs in the inventory, but /other in the running process']
  expect(conflictsOf(null, false)).toEqual(expected)
  expect(conflictsOf('/zoo.cfg', true)).toEqual(expected)
  expect(conflictsOf('/zoo.cfg', false)).toEqual([])
})

test("a zoo.cfg whose paths exist only in the server's container contradicts nothing", () => {
  const conflictsOf = (process) => conflicts(['/data'], { survey: surveyOf('/zoo.cfg', '/inside', '/inside', process) })
  expect(conflictsOf(undefined)).toEqual([])
  expect(conflictsOf({ sharesMounts: true })).toHaveLength(1)
})
