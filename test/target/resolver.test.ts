import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest'
import { completeText } from '../../src/cli/advice/complete.ts'
import { otherHostsText, otherMembersText } from '../../src/cli/advice/other-members.ts'
import { observeFound } from '../../src/ensemble/observe-target.ts'
import * as observation from '../../src/net/observe/ensemble.ts'
import { membershipOf } from '../../src/net/observe/membership.ts'
import { NEEDS_HOSTS } from '../../src/support/advice.ts'
import { findDefaultInput, findTargetInput } from '../../src/target/default-input.ts'
import { describeTarget } from '../../src/target/describe.ts'
import { Resolver } from '../../src/target/resolver.ts'
import { selectTargetSource } from '../../src/target/select.ts'
import { RUNS } from '../helpers/cli/invocation.ts'

let home: string
let file: string

const inventoryOf = (hosts: readonly string[], exec = 'ssh {host}') =>
  JSON.stringify({ ensembles: { prod: { exec, servers: hosts.map((host, i) => ({ id: i + 1, host })) } } })

const resolverWith = (variables = {}) =>
  new Resolver({ directory: home, home, environment: { ZKOPS_NO_LOCAL: '1', ...variables } })

beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), 'zkops-resolver-'))
  mkdirSync(join(home, '.config/zkops'), { recursive: true })
  file = join(home, '.config/zkops/zkops.yaml')
  writeFileSync(file, inventoryOf(['zk1', 'zk2', 'zk3']))
})
afterEach(() => rmSync(home, { recursive: true }))

test.each([
  [{}, {}, { kind: 'ensemble', name: null }],
  [{}, { ZKOPS_CONNECT: 'ssh://zk1' }, { kind: 'host', address: { host: 'zk1' } }],
  [{ connect: 'docker://zk' }, { ZKOPS_ENSEMBLE: 'prod' }, { kind: 'host', address: { name: 'zk' } }],
  [{ ensemble: 'prod' }, { ZKOPS_CONNECT: 'ssh://zk1' }, { kind: 'ensemble', name: 'prod' }],
  [{ inventory: 'a.yaml' }, { ZKOPS_CONNECT: 'ssh://zk1' }, { kind: 'ensemble', name: null }],
  [{ inventory: 'a.yaml' }, { ZKOPS_ENSEMBLE: 'prod' }, { kind: 'ensemble', name: 'prod' }],
  [{}, { ZKOPS_ENSEMBLE: 'prod', ZKOPS_CONNECT: 'zk1:2181' }, { kind: 'ensemble', name: 'prod' }],
  [{}, { ZKOPS_CONNECT: 'zk1:2181' }, { kind: 'connect' }],
])('%j and %j select %j', (flags, variables, selection) => {
  expect(selectTargetSource(flags, variables)).toMatchObject(selection)
})

test('a target stays the same while its inventory changes', async () => {
  const resolver = resolverWith()
  const first = await resolver.live({})
  writeFileSync(file, inventoryOf(['other1']))
  expect(await resolver.live({})).toBe(first)
  expect((await resolver.lazy({ timeoutMs: 1 }).hosts()).servers).toBe(first.target.servers)
  expect((await resolverWith().live({})).target.servers).toMatchObject([{ host: 'other1' }])
})

test('a failure is not kept', async () => {
  const resolver = resolverWith()
  writeFileSync(file, 'ensembles: [')
  await expect(resolver.live({})).rejects.toMatchObject({ code: 'input.malformed' })
  writeFileSync(file, inventoryOf(['zk1']))
  expect((await resolver.live({})).target.ensemble).toBe('prod')
})

test('with an address, no inventory is read', async () => {
  writeFileSync(file, 'ensembles: [')
  expect(await resolverWith().listed({ connect: 'ssh://zk1' })).toBeUndefined()
  expect(await resolverWith({ ZKOPS_CONNECT: 'docker://zk1' }).listedBackup({})).toBeUndefined()
  expect((await resolverWith().live({ connect: 'zk1:2181' })).target.servers).toEqual([])
})

test.each([
  [{}, {}, ' --ensemble prod'],
  [{}, { ZKOPS_ENSEMBLE: 'prod' }, ' --ensemble prod'],
  [{}, { ZKOPS_CONNECT: 'old:2182' }, ' --connect old:2182'],
  [{ connect: 'new:2181' }, { ZKOPS_CONNECT: 'old:2182' }, ' --connect new:2181'],
  [{ ensemble: 'prod' }, { ZKOPS_CONNECT: 'old:2182' }, ' --ensemble prod'],
])('after %j and %j, advice selects the target without a variable', async (flags, variables, expected) => {
  const resolver = resolverWith(variables)
  await resolver.live(flags)
  expect(resolver.selection.flags).toBe(expected)
})

describe('a plan names', () => {
  test.each([
    [{}, {}, 'prod', 'prod (zk1, zk2, zk3) from ~/.config/zkops/zkops.yaml'],
    [{}, { ZKOPS_ENSEMBLE: 'prod' }, 'prod', 'prod (zk1, zk2, zk3) from ZKOPS_ENSEMBLE and ~/.config/zkops/zkops.yaml'],
    [{}, { ZKOPS_CONNECT: 'old' }, 'old:2181', 'old:2181 from ZKOPS_CONNECT'],
    [{ connect: 'a:1,b:2/solr' }, { ZKOPS_CONNECT: 'old' }, 'a:1,b:2/solr', 'a:1,b:2/solr from --connect'],
  ])('the target of %j and %j', async (flags, variables, name, text) => {
    const resolver = resolverWith(variables)
    expect(resolver.shown).toBeUndefined()
    await resolver.live(flags)
    expect(resolver.shown).toEqual({ name, text })
  })

  test('no inventory that was only consulted', async () => {
    const resolver = resolverWith()
    await resolver.listed({})
    expect(resolver.shown).toBeUndefined()
  })

  test('the members that were not reached, the context, and the ports of members that share a host', async () => {
    const base = await resolverWith().base({})
    const [one, two, three] = base.servers
    const source = { kind: 'host', address: { scheme: 'ssh', user: 'ops', host: 'zk1' }, ownId: 1 }
    const textOf = (fields) => describeTarget({ base: { ...base, source, ...fields } }, home).text
    expect(textOf({ servers: [one, two, { ...three, execProblem: 'no route' }] })).toBe(
      'prod (zk1, zk2; not reached: zk3) from ssh://ops@zk1',
    )
    expect(textOf({ scope: 'context a, namespace zk' })).toContain('zk3) in context a, namespace zk from')
    const neighbour = { ...two, host: 'zk1', ports: { ...two.ports, client: 2182 } }
    expect(textOf({ servers: [one, neighbour] })).toContain('(zk1:2181, zk1:2182)')
  })

  test.each([
    [{}, 'prod'],
    [{ config: '/b/zoo.cfg' }, 'prod:2181'],
    [{ clientPort: 2182 }, 'prod:2182'],
  ])('an address with %j as %s in prompts', async (selector, name) => {
    const source = { kind: 'host', address: { scheme: 'ssh', host: 'zk1', ...selector }, ownId: 1 }
    expect(describeTarget({ base: { ...(await resolverWith().base({})), source } }, home).name).toBe(name)
  })
})

describe('without a path, an inventory', () => {
  const inputFor = (members, variables = {}) =>
    findDefaultInput({}, { inPlace: true, members }, resolverWith(variables))

  test('gives a reader its first member, and a comparison all', async () => {
    expect(await inputFor('first')).toEqual({ kind: 'member', id: 1 })
    expect(await inputFor('all')).toEqual({ kind: 'all-members', selector: { ensemble: 'prod' } })
    expect(await inputFor('none')).toEqual({ kind: 'none' })
    expect(await findTargetInput({}, resolverWith())).toEqual({ kind: 'member', id: 1 })
  })

  test('never chooses one of several members for a change', async () => {
    await expect(inputFor('only')).rejects.toMatchObject({ code: 'usage', hint: expect.stringContaining('1, 2, 3') })
    writeFileSync(file, inventoryOf(['zk1']))
    expect(await inputFor('only')).toEqual({ kind: 'member', id: 1 })
  })

  test('gives nothing if it reaches no host, or if a client port is selected', async () => {
    expect(await inputFor('first', { ZKOPS_CONNECT: 'zk1:2181' })).toEqual({ kind: 'none' })
    writeFileSync(file, JSON.stringify({ ensembles: { prod: { servers: [{ id: 1, host: 'zk1' }] } } }))
    expect(await inputFor('first')).toEqual({ kind: 'none' })
  })
})

test('a result for some members has the commands for the others', () => {
  const df = { ...RUNS.address, command: 'data:ls', argv: ['-c', 'ssh://zk2', '--sudo'] }
  expect(otherMembersText(2, df)?.split('\n')).toEqual([
    'This covers only server 2. For the other members, run:',
    '  zkops data ls -c ssh://zk2 --sudo --member 1',
    '  zkops data ls -c ssh://zk2 --sudo --member 3',
  ])
  expect(otherMembersText(1, RUNS.member)).toBeUndefined()

  const lint = { ...RUNS.member, command: 'config:lint', argv: ['--detect', '--verbose'] }
  expect(otherHostsText(lint)).toMatch(/run: zkops config lint --verbose --connect ssh:\/\/zk1 --sudo$/)
  expect(otherHostsText({ ...lint, widerAddress: undefined })).toBeUndefined()
})

test('a resolver reports only its own choices, and selects what the flags name until it has a target', async () => {
  const [resolver, other] = [resolverWith(), resolverWith()]
  const choices: string[] = []
  resolver.begin({ ensemble: 'prod' }, ({ description }) => choices.push(description))
  other.onChosen({ description: 'ssh://zk9', isImplicit: false, lacksRoot: true, widerAddress: 'ssh://zk9' })
  expect(other.access).toEqual({ lacksRoot: true, widerAddress: 'ssh://zk9' })
  expect(resolver.access).toEqual({ lacksRoot: false, widerAddress: undefined })
  expect(resolver.selection).toMatchObject({ flags: ' --ensemble prod', servers: [] })

  await findDefaultInput({ ensemble: 'prod' }, { inPlace: true, members: 'first' }, resolver)
  expect(choices).toEqual([expect.stringContaining('server 1 of prod')])
})

test('the saved entry is the one that the target was resolved from', async () => {
  const resolver = resolverWith()
  await resolver.base({})
  writeFileSync(file, inventoryOf(['other']))
  expect((await resolver.saved({}))?.base.servers.map(({ host }) => host)).toEqual(['zk1', 'zk2', 'zk3'])
})

test.each([
  ['a Service', { connect: 'zk:2181' }, 'zk-0.zk-headless', 'kubectl://zk-0'],
  ['an inventory without exec', {}, 'zk-0.zk-headless.prod.svc', 'kubectl://prod/zk-0'],
  ['a machine', { connect: 'zk:2181' }, 'zk1', 'ssh://zk/clientPort=2181'],
])('the way to the members of %s follows their host names', async (_, flags, host, address) => {
  writeFileSync(file, inventoryOf(['zk1']).replace('"exec":"ssh {host}",', ''))
  const resolver = resolverWith()
  // A MOCK of the query, in which only the membership has the name.
  const membership = membershipOf([`server.1=${host}:2888:3888`], 'conf')
  const query = vi.spyOn(observation, 'observeEnsemble').mockResolvedValue({ members: [], membership })
  onTestFinished(() => query.mockRestore())
  await observeFound(await resolver.live(flags), {})
  const advice = completeText(NEEDS_HOSTS, { ...RUNS.port, ...resolver.access, selection: resolver.selection })
  expect(advice).toContain(`--connect ${address} `)
  expect(advice.includes('--sudo')).toBe(address.startsWith('ssh'))
})
