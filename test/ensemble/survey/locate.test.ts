import { expect, test } from 'vitest'
import { directoryConflict } from '../../../src/ensemble/survey/locate.ts'

const directories = Object.entries({ '/data': '1', '/link': '1', '/logs': '2', '/other': '3' }).map(
  ([path, fileId]) => ({ path, owner: { fileId } }),
)

test.each([
  [null, null, false],
  ['/data/', null, false],
  ['/link', null, false],
  ['/other', null, true],
  ['/other', '/logs', false],
])('the dataDir %s with the dataLogDir %s contradicts zoo.cfg: %s', (dataDir, dataLogDir, expected) => {
  const survey = { directories, dataDir: directories[0], dataLogDir: directories[2], files: {} }
  expect(directoryConflict({ config: null, dataDir, dataLogDir }, survey) !== undefined).toBe(expected)
})
