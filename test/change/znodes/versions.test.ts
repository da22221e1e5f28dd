import { expect, test } from 'vitest'
import { dataFromBase64, expectedStateOfNew } from '../../../src/change/znodes/edits.ts'
import { versionRequirement } from '../../../src/change/znodes/version-requirement.ts'
import { MAX_VERSION_WRITES, VersionPlan } from '../../../src/change/znodes/versions.ts'

const [OLD, NEW] = ['a', 'b'].map((key) => Buffer.from(`metadata format version: 1\nprimary key: ${key}\n`))

function plan(path: string, version: number, saved: number | undefined, data = OLD) {
  const versions = new VersionPlan()
  versions.add(path, {
    use: versionRequirement(path, data),
    seen: { ...expectedStateOfNew([]), version },
    current: OLD,
    data,
    saved,
  })
  versions.observe('/t/replicas/r/metadata_version', Buffer.from('7'))
  const edits = [...versions.takeEdits()]
  const reached = edits.reduce((sum, { times }) => sum + times, version)
  return { edits, reached, wrong: versions.wrong.count, unknown: versions.unknown.count }
}

test.each([
  ['/t/metadata', 0, 1234, OLD, { reached: 1234, wrong: 0 }],
  ['/t/metadata', 3, 3, OLD, { reached: 3, wrong: 0 }],
  ['/t/metadata', 3, 4, NEW, { reached: 4, wrong: 0 }],
  ['/t/metadata', 3, 3, NEW, { reached: 4, wrong: 1 }],
  ['/t/metadata', 4, 3, OLD, { reached: 4, wrong: 1 }],
  ['/t/metadata', 0, MAX_VERSION_WRITES + 1, OLD, { reached: 0, wrong: 1 }],
  ['/t/metadata', 0, undefined, OLD, { reached: 7, unknown: 0 }],
  ['/u/metadata', 0, undefined, OLD, { reached: 0, unknown: 1 }],
  ['/brokers/seqid', 4, 3, OLD, { reached: 4, wrong: 0 }],
])('%s at version %s, saved at %s', (path, version, saved, data, expected) => {
  expect(plan(path, version, saved, data)).toMatchObject(expected)
})

test('only the last edit changes the value, so that an undo finds the old one', () => {
  const { edits } = plan('/t/metadata', 0, 1001, NEW)
  expect(edits.map(({ data }) => dataFromBase64(data))).toEqual([OLD, OLD, NEW])
})

test('the versions of replica metadata and of unrelated metadata znodes are ignored', () => {
  expect(versionRequirement('/t/replicas/r/metadata', OLD)).toBeUndefined()
  expect(versionRequirement('/app/metadata', Buffer.from('{}'))).toBeUndefined()
})
