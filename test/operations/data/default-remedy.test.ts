import { expect, test } from 'vitest'
import { repairCommand, seedCommand } from '../../../src/operations/data/doctor/remedies/remedy.ts'
import { truncationInPlaceOf } from '../../../src/operations/data/repair/choose.ts'

const [patch, resync, truncate] = ['patch', 'resync', 'truncate'].map((kind) => ({ operation: { kind } }))

test.each([
  ['the default resync', resync, {}, truncate],
  ['a resync that was named', resync, { remedy: 'data.resync' }, undefined],
  ['a resync that was selected by its rank', resync, { plan: 2 }, undefined],
  ['a patch', patch, {}, undefined],
])('whether a truncation can replace %s', (_, chosen, choice, expected) => {
  expect(truncationInPlaceOf(chosen, [patch, resync, truncate], choice)).toBe(expected)
})

test("a change to this host's server names no path, so that it can stop the server", () => {
  const given = { dir: '/etc/zoo.cfg', config: '/etc/zoo.cfg', logDir: '/logs', server: '3.9', jvmFlags: [] }
  const onHost = { ...given, isHostServer: true }
  expect(repairCommand(given, 'log.truncate')).toBe(
    'zkops data repair /etc/zoo.cfg --remedy log.truncate --log-dir /logs --zookeeper 3.9',
  )
  expect(repairCommand(onHost, 'log.truncate')).toBe('zkops data repair --remedy log.truncate --zookeeper 3.9')
  expect(seedCommand(onHost, '3.9')).toBe('zkops data seed --zookeeper 3.9')
})
