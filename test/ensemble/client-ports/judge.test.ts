import { expect, test } from 'vitest'
import { configuredPorts, type Exposure, type PortSources } from '../../../src/ensemble/client-ports/configured.ts'
import { judgePort, type ServerLoad } from '../../../src/ensemble/client-ports/judge.ts'
import type { ProbeOutcome } from '../../../src/ensemble/client-ports/probe.ts'
import { membershipOf } from '../../../src/net/observe/membership.ts'
import { type MemberAddress, nothingReported } from '../../../src/net/observe/model.ts'

interface Deployment extends Partial<PortSources> {
  readonly address?: Partial<MemberAddress>
  readonly conf?: Readonly<Record<string, string>>
  readonly file?: Readonly<Record<string, string>>
  readonly entry?: string
}

function portsOf({ address, conf = {}, file, entry, ...sources }: Deployment): string {
  const settings = new Map(Object.entries(conf))
  const ports = configuredPorts({
    member: {
      address: { id: 1, host: 'zk1', clientPort: 2181, securePort: null, admin: null, role: null, ...address },
      answer: { ...nothingReported(), via: 'admin', state: 'following', settings, missingData: [], answerMs: 1 },
      failures: [],
    },
    fileSetting: file && ((key) => file[key]),
    membership: entry === undefined ? null : membershipOf([`server.1=zk1:2888:3888;${entry}`], 'conf'),
    ...sources,
  })
  return ports.map(({ port, exposure }) => `${port} ${exposure}`).join(', ')
}

const BOTH = { clientPort: '2181', secureClientPort: '2281' }
const OVER_TLS = { address: { clientPort: null, securePort: 2281 }, inventory: { client: 2181, secure: 2281 } }

test.each<[string, Deployment, string]>([
  ['only zoo.cfg names the TLS port', { file: BOTH }, '2181 required, 2281 required'],
  ['zoo.cfg is newer than the process', { file: BOTH, isFileUncertain: true }, '2181 required, 2281 expected'],
  ['the process has no TLS port yet', { file: BOTH, conf: { secureClientPort: '-1' } }, '2181 required'],
  ['only conf names the TLS port', { conf: BOTH }, '2181 required, 2281 expected'],
  ['only the membership names it', { entry: '2181;0.0.0.0:2281' }, '2181 required, 2281 expected'],
  ['the port is mapped', { conf: BOTH, address: { clientPort: 32181 } }, '32181 required, 2281 none'],
  ['the server is in a container', { file: BOTH, isContainer: true }, '2181 expected, 2281 possible'],
  ['the port was guessed wrongly', { address: { guessed: true }, conf: { clientPort: '2182' } }, '2182 required'],
  ['the server has only TLS', { ...OVER_TLS, conf: { clientPort: '-1' } }, '2281 required'],
  ['nothing confirms the default port', OVER_TLS, '2181 possible, 2281 required'],
  ['plaintext is bound to loopback', { ...OVER_TLS, entry: '127.0.0.1:2181' }, '2181 none, 2281 required'],
  ['plaintext is excluded', { ...OVER_TLS, conf: BOTH, inventory: { client: null, secure: 2281 } }, '2281 required'],
])('lists the ports if %s', (_when, deployment, expected) => {
  expect(portsOf(deployment)).toBe(expected)
})

test.each<[ProbeOutcome, Exposure, Partial<ServerLoad>, string]>([
  ['answered', 'possible', {}, 'yes'],
  ['presented', 'required', {}, 'yes'],
  ['untested', 'required', {}, 'unknown'],
  ['refused', 'required', {}, 'unreachable'],
  ['refused', 'required', { isServing: false }, 'unknown'],
  ['refused', 'expected', {}, 'unknown'],
  ['foreign', 'required', {}, 'unreachable'],
  ['silent', 'expected', {}, 'unreachable'],
  ['silent', 'possible', {}, 'unknown'],
  ['mismatch', 'required', {}, 'mismatch'],
  ['closed', 'required', { connections: 59 }, 'handshake'],
  ['closed', 'required', { connections: 60 }, 'unknown'],
  ['closed', 'required', {}, 'unknown'],
  ['closed', 'required', { limit: Infinity }, 'handshake'],
  ['closed', 'required', { connections: 900, rejected: 0 }, 'handshake'],
  ['closed', 'required', { connections: 2, rejected: 1 }, 'unknown'],
])('the outcome %s on a port that is %s, with %j, means %s', (outcome, exposure, load, expected) => {
  const port = { kind: 'tls', host: 'zk1', port: 2281, exposure } as const
  const verdict = judgePort(port, { outcome }, { isServing: true, limit: 60, ...load })
  expect(verdict.answer === 'no' ? verdict.fault : verdict.answer).toBe(expected)
})
