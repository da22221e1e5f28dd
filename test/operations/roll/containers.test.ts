/* Which edits a restart would not apply, and the advice. test/e2e/hosts/new-containers.hosts.test.ts follows it. */

import { execFileSync } from 'node:child_process'
import { describe, expect, test } from 'vitest'
import { keepsContainer } from '../../../src/hosts/supervisor/written.ts'
import { replacedMounts } from '../../../src/net/platform/compose-mounts.ts'
import { compareService } from '../../../src/net/platform/compose-service.ts'
import { applyAdvice, recreateExec } from '../../../src/operations/roll/containers/advice.ts'
import type { ContainerDefinition, PodDefinition } from '../../../src/operations/roll/containers/definition.ts'
import { otherVolumeRefusal, unappliedEdits, unappliedRelease } from '../../../src/operations/roll/containers/judge.ts'
import { appliesTheEdits } from '../../../src/operations/roll/containers/recreate.ts'
import { doneSteps } from '../../../src/operations/roll/resume/progress.ts'
import type { RollJournal, Unplanned } from '../../../src/operations/roll/work.ts'
import { rollView } from '../../helpers/builders/roll-view.ts'

const member = (id: number) => ({ id, name: `server ${id}`, ready: true })
const SERVICE = { recreate: 'up zoo1', hasNewImage: false, changedVariables: [] }
const COMPOSED: ContainerDefinition = {
  kind: 'container',
  member: member(1),
  host: 'zoo1',
  restart: 'keeps',
  owner: undefined,
  composeFiles: ['/a.yaml'],
  compose: SERVICE,
}
const EDITED = { ...COMPOSED, compose: { ...SERVICE, hasNewImage: true, changedVariables: ['JVMFLAGS'] } }
const PLAIN = { ...COMPOSED, composeFiles: [], compose: undefined }
const POD: PodDefinition = { kind: 'pod', member: member(1), statefulSet: 'zk', keepsImages: true, isAutomatic: true }

test.each([
  ['docker restart zk{id}', true],
  ['ssh {host} sudo podman --remote=false restart zk', true],
  ['docker compose -f a.yaml restart {host}', true],
  ['docker compose up -d --no-deps {host}', false],
  ['docker stop zk && ./run-new', false],
  ['systemctl restart container-zk', false],
])('whether %s keeps the container is %s', (command, expected) => {
  expect(keepsContainer(command)).toBe(expected)
})

describe('the comparison of a service with its container', () => {
  const image = { Id: 'a', Config: { Env: ['HEAP=1', 'DIR=/conf'] } }
  const container = { Image: 'a', Config: { Image: 'zk:1', Env: ['HEAP=2', 'DIR=/conf', 'P=$a=b', 'http_proxy=p'] } }
  const environment = { HEAP: '2', P: '$$a=b' }

  test.each([
    [environment, []],
    [{ ...environment, HEAP: null }, []],
    [{ ...environment, HEAP: '3', NEW: '' }, ['HEAP', 'NEW']],
    [{ P: '$$a=b' }, ['HEAP']],
  ])('finds in %j the changes %j', (edited, changedVariables) => {
    const service = { image: 'zk:1', environment: edited }
    expect(compareService(service, container, image, image)).toEqual({ hasNewImage: false, changedVariables })
  })

  test.each([
    ['zk:1', { Id: 'b' }, true],
    ['zk:2', undefined, true],
    ['zk:alias', image, false],
    [undefined, undefined, undefined],
  ])('judges the image %s, which is %j', (name, next, expected) => {
    const service = name === undefined ? {} : { image: name }
    expect(compareService(service, container, image, next).hasNewImage).toBe(expected)
  })

  test('cannot tell whether a tag has moved if the engine has dropped the old image', () => {
    expect(compareService({ image: 'zk:1' }, container, undefined, { Id: 'b' }).hasNewImage).toBeUndefined()
    expect(compareService({ image: 'zk:2' }, container, undefined, { Id: 'b' }).hasNewImage).toBe(true)
  })
})

describe('the volumes of a new container', () => {
  const anonymous = { Type: 'volume', Name: 'a'.repeat(64), Destination: '/logs' }
  const named = { Type: 'volume', Name: 'shop_data', Destination: '/data' }
  const bound = { Type: 'bind', Source: '/srv/log', Destination: '/datalog' }
  const data = { type: 'volume', source: 'data', target: '/data' }
  const log = { type: 'bind', source: '/srv/log/', target: '/datalog/' }

  test.each([
    [[data, log], []],
    [[data, log, { type: 'volume', target: '/logs' }], []],
    [[{ ...data, source: 'other' }, log], ['/data']],
    [[{ type: 'tmpfs', target: '/data' }, log], ['/data']],
    [[data, { ...log, source: '/srv/new' }], ['/datalog']],
    [[data], ['/datalog']],
    [[data, log, { ...data, target: '/logs' }], ['/logs']],
  ])('%j replace %j', (volumes, expected) => {
    const container = { Mounts: [anonymous, named, bound] }
    expect(replacedMounts({ volumes }, { data: { name: 'shop_data' } }, container)).toEqual(expected)
  })

  test('refuse a recreation only if they had the data', () => {
    const moved = { ...COMPOSED, restart: 'recreates', compose: { ...SERVICE, replacedMounts: ['/data'] } } as const
    expect(otherVolumeRefusal(moved, ['/data/zk'])?.code).toBe('refused.other-volume')
    expect(otherVolumeRefusal(moved, ['/datalog'])).toBeUndefined()
    expect(otherVolumeRefusal({ ...moved, restart: 'keeps' }, ['/data'])).toBeUndefined()
  })
})

test('only a restart that keeps an edited container leaves edits unapplied', () => {
  expect(unappliedEdits(EDITED)?.what).toBe('the change of the image, JVMFLAGS in /a.yaml')
  for (const definition of [COMPOSED, PLAIN, POD, { ...EDITED, restart: 'unknown' } as const]) {
    expect(unappliedEdits(definition)).toBeUndefined()
  }
})

test('a difference that may come from the shell is uncertain', () => {
  expect(unappliedEdits(EDITED)?.isUncertain).toBeUndefined()
  expect(unappliedEdits({ ...EDITED, compose: { ...EDITED.compose, mayDependOnShell: true } })?.isUncertain).toBe(true)
})

test.each([
  [COMPOSED, { edit: 'Change the image in /a.yaml' }],
  [{ ...COMPOSED, restart: 'recreates' }, { edit: 'Change the image in /a.yaml' }],
  [EDITED, { edit: undefined }],
  [PLAIN, { edit: 'Change the image' }],
  [POD, { edit: expect.stringContaining('StatefulSet zk') }],
  [{ ...EDITED, restart: 'recreates' }, undefined],
  [{ ...PLAIN, restart: 'unknown' }, undefined],
  [{ ...POD, keepsImages: false }, undefined],
] as const)('the upgrade of definition %# needs %j', (definition, expected) => {
  const unapplied = unappliedRelease(definition, '3.9')
  expect(unapplied && { edit: unapplied.edit }).toEqual(expected)
})

test.each([
  [['zoo1', 'zoo2'], ['a', 'b'], 'echo zoo{id}'],
  [['a1', 'b1'], ['a1', 'b1'], 'echo {host}'],
  [['zk0', 'zk1'], ['a', 'b'], 'case {id} in 1) echo zk0;; 2) echo zk1;; esac'],
])('one --exec recreates the services %j on the hosts %j', (services, hosts, expected) => {
  const containers = services.map((service, i) => {
    return { ...COMPOSED, member: member(i + 1), host: hosts[i]!, compose: { ...SERVICE, recreate: `echo ${service}` } }
  })
  const exec = recreateExec(containers)!
  expect(exec).toBe(expected)
  const second = exec.replace('{id}', '2').replace('{host}', hosts[1]!)
  expect(execFileSync('sh', ['-c', second], { encoding: 'utf8' })).toBe(`${services[1]}\n`)
})

test.each([
  [[], {}, /^Then apply the change with a roll: roll --exec old$/],
  [[{ ...PLAIN, restart: 'unknown' }], {}, /^Then apply the change with a roll: roll --exec old$/],
  [[COMPOSED], {}, /run: roll --exec 'up zoo1'$/],
  [[COMPOSED], { editsEnvironment: true }, /run: roll$/],
  [[EDITED], { editsEnvironment: true }, /run: roll --exec 'up zoo1'$/],
  [[{ ...COMPOSED, compose: { ...SERVICE, mayDependOnShell: true } }], { editsEnvironment: true }, /--exec 'up zoo1'$/],
  [[COMPOSED], { hasDataOnVolumes: false }, /move them there first$/],
  [[PLAIN], {}, /--volumes-from.*--exec COMMAND$/],
  [[{ ...COMPOSED, compose: undefined }], {}, /compose up.*a\.yaml.*--exec COMMAND$/],
  [[{ ...PLAIN, restart: 'none', owner: 'zk.service' }], {}, /zk\.service.*--exec COMMAND$/],
  [[POD], {}, /^Kubernetes replaces the pods.*can lose the quorum.*OnDelete.*run: roll --exec old$/],
  [[{ ...POD, isAutomatic: false }], {}, /^Then apply the change with a roll/],
] as const)('advice %# says how the edit takes effect', (definitions, more, expected) => {
  const roll = { command: 'roll', flags: ' --exec old', riskFlags: '', hasDataOnVolumes: true, ...more }
  expect(applyAdvice(definitions, roll)).toMatch(expected)
})

test('a resumed upgrade skips a member that the platform has upgraded meanwhile', async () => {
  const journal = { entries: [], data: { steps: [1, 2].map((id) => ({ phase: 0, id })) } }
  const phases = [{ isDone: ({ id }: { id: number }) => id === 2 }]
  const first = rollView({ states: 'LFF' })
  const roll = { members: first.members, observer: { first }, kind: { kind: 'roll upgrade', phases } }
  expect([...(await doneSteps(journal as unknown as RollJournal, roll as unknown as Unplanned))]).toEqual([2])
})

test.each([
  ['a restart with the same images', [COMPOSED], false, true],
  ['a restart with a new image', [COMPOSED, EDITED], false, false],
  ['an upgrade with new images', [EDITED], true, true],
  ['an upgrade with one old image', [EDITED, COMPOSED], true, false],
  ["the user's own command", [{ ...COMPOSED, restart: 'unknown' as const }], false, false],
])('whether new containers complete %s', (_, due, isUpgrade, expected) => {
  expect(appliesTheEdits(due, isUpgrade)).toBe(expected)
})
