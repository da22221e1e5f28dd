import { expect, test } from 'vitest'
import { executorOf } from '../../../src/ensemble/discovery/ask.ts'
import { containerNamed, mayResolveElsewhere, missingMember } from '../../../src/ensemble/discovery/container-names.ts'
import { findUpCommand } from '../../../src/net/platform/compose-project.ts'
import { containerOf } from '../../../src/net/platform/container.ts'

const engine = containerOf(executorOf({ name: 'zoo1', host: 'zoo1', exec: 'docker exec -i zoo1 sh -c' }))!
const onNetwork = (name: string) => ({ NetworkSettings: { Networks: { [name]: {} } } })

test('a member is missing unless a container that did not respond may be running it', () => {
  const verdict = (...states: readonly string[]) => {
    const unasked = states.map((Status) => ({ Name: '/other', State: { Status } }))
    return missingMember(3, 'zoo3', unasked, engine)
  }
  expect(verdict()?.reason).toBe('the container of server 3 (zoo3) does not exist')
  expect(verdict('paused')?.remedy).toBe('Resume it: docker unpause other')
  expect(verdict('running')).toBeUndefined()
  expect(verdict('paused', 'exited')).toBeUndefined()
})

test.each([
  ['zoo3', onNetwork('prod_default'), false],
  ['zoo3', onNetwork('host'), true],
  ['zoo3.example.org', onNetwork('prod_default'), true],
  ['zoo3', { ...onNetwork('prod_default'), HostConfig: { ExtraHosts: ['zoo3:192.0.2.3'] } }, true],
  ['zoo3', { ...onNetwork('overlay'), Config: { Labels: { 'com.docker.swarm.task.id': '1' } } }, true],
])('whether %s may be another machine for %j: %s', (host, origin, expected) => {
  expect(mayResolveElsewhere(host, origin)).toBe(expected)
})

const inProject = (project: string, labels = {}) => ({
  Config: {
    Labels: {
      'com.docker.compose.project': project,
      'com.docker.compose.project.working_dir': `/${project}`,
      'com.docker.compose.project.config_files': `/${project}/compose.yaml`,
      'com.docker.compose.service': 'zoo1',
      ...labels,
    },
  },
})

test("the container of a hook does not count as its service's", () => {
  const member = { Name: '/shop-zoo1-1', ...inProject('shop') }
  const hook = { Name: '/hook', ...inProject('shop', { 'com.docker.compose.hook': 'pre_start' }) }
  expect(containerNamed({ scheme: 'docker', name: 'zoo1' }, [hook, member])).toBe(member)
})

test.each([
  [{ name: 'shop-zoo2-1' }, 'docker compose -p shop -f /shop/compose.yaml up --detach --no-deps zoo2'],
  [{ name: 'other-third' }, 'docker compose -p other -f /other/compose.yaml up --detach --no-deps zoo3'],
  [{ name: 'zoo2' }, undefined],
  [{ name: 'zoo2', isHost: true }, undefined],
  [{ name: 'shop-zoo9-1' }, undefined],
])('among two projects, %j is created by: %s', async (wanted, command) => {
  // A mock of `docker compose config`.
  const run = async ({ args }) => ({
    text: JSON.stringify({ services: { zoo1: {}, zoo2: {}, zoo3: { container_name: `${args[2]}-third` } } }),
  })
  expect(await findUpCommand(wanted, [inProject('shop'), inProject('other')], engine, run)).toBe(command)
})
