import { expect, test } from 'vitest'
import { type DirectProbe, isBlocked } from '../../../src/ensemble/client-ports/direct.ts'

const idle = (outcome: DirectProbe['outcome']): DirectProbe => ({ outcome, hasClients: false })
const busy = (outcome: DirectProbe['outcome']): DirectProbe => ({ outcome, hasClients: true })

test.each([
  ['refuses this machine, unlike the others', [idle('refused'), busy('answered'), idle('answered')], [0]],
  ['refuses this machine and has no client anywhere', [idle('refused'), idle('refused')], [0, 1]],
  ['admits only its clients', [idle('refused'), busy('refused'), idle('refused')], []],
  ['refuses this machine, but has clients', [busy('refused'), idle('answered')], []],
  ['is behind a bastion', [idle('silent'), idle('silent')], []],
  ['is partly in another network', [idle('silent'), idle('untested'), idle('answered')], []],
])('finds the blocked members of an ensemble that %s', (_, probes, blocked) => {
  expect(probes.flatMap((probe, i) => (isBlocked(probe, probes) ? [i] : []))).toEqual(blocked)
})
