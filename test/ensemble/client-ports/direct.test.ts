import { expect, test } from 'vitest'
import { type DirectProbe, isBlocked } from '../../../src/ensemble/client-ports/direct.ts'

function idle(outcome: DirectProbe['outcome'], fields: Partial<DirectProbe> = {}): DirectProbe {
  return { kind: 'plain', outcome, hasClients: false, wasReached: false, isOwn: false, ...fields }
}
const busy = (outcome: DirectProbe['outcome']): DirectProbe => idle(outcome, { hasClients: true })
const KNOWN = { wasReached: true, hasClients: true }

test.each([
  ['refuses this machine, unlike the others', [idle('refused'), busy('answered'), idle('answered')], [0]],
  ['refuses this machine and has no client anywhere', [idle('refused'), idle('refused')], [0, 1]],
  ['admits only its clients', [idle('refused'), busy('refused'), idle('refused')], []],
  ['keeps its clients, but takes no new one on a member', [busy('refused'), idle('answered')], [0]],
  ['is behind a bastion', [idle('silent'), idle('silent')], []],
  ['drops the packets to one member', [idle('silent'), idle('untested'), idle('answered')], [0]],
  ['answers only on this machine itself', [idle('answered', { isOwn: true }), idle('silent')], []],
  ['publishes only its TLS ports', [idle('presented', { kind: 'tls' }), idle('silent')], []],
  ['has fallen silent', [idle('silent', KNOWN), idle('silent', KNOWN), idle('silent')], [0, 1]],
  ['is at its connection limit', [idle('closed', KNOWN), idle('answered')], []],
])('finds the blocked members of an ensemble that %s', (_, probes, blocked) => {
  expect(probes.flatMap((probe, i) => (isBlocked(probe, probes) ? [i] : []))).toEqual(blocked)
})
