/* The decisions about stopped containers. The host tests of repairs run the commands. */
import { writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, test } from 'vitest'
import { preludeOf } from '../../../src/hosts/survey/container-prelude.ts'
import { type Container, containerOf } from '../../../src/net/platform/container.ts'
import {
  needsTemporary,
  runArguments,
  staysStopped,
  stopRefusal,
  temporaryRefusal,
} from '../../../src/net/platform/stopped.ts'
import { quoted } from '../../../src/support/shell-words.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'

const entered = (exec: string): Container =>
  containerOf({ id: 1, host: 'zk1', zone: null, dataDir: null, dataLogDir: null, config: null, exec })!
/** An engine that has every image. */
const run = async () => ({ text: '' })
const SCRIPT = `echo 'exec' ssh "$&"`

test.each([
  ['docker exec zk', ['exec', '-i', 'zk', 'sh', '-c', SCRIPT]],
  ['docker compose exec -T zk', ['compose', 'exec', '-T', 'zk', 'sh', '-c', SCRIPT]],
  ['kubectl -n db exec zk-0', ['-n', 'db', 'exec', '-i', 'zk-0', '--', 'sh', '-c', SCRIPT]],
  ['oc rsh zk-0 sh -c', ['rsh', 'zk-0', 'sh', '-c', SCRIPT]],
])('"%s" forwards standard input', (exec, args) => expect(entered(exec).enter(SCRIPT).args).toEqual(args))

test.each([
  ['sudo podman exec -i zk sh -c', ['podman', 'run', 'a b', 'sh', '-c', SCRIPT]],
  ['docker -c eu compose -p x exec -T zk', ['-c', 'eu', 'run', 'a b', 'sh', '-c', SCRIPT]],
  ['ssh {host} docker exec zk sh -c {command}', ['zk1', 'docker', 'run', "'a b'", 'sh', '-c', quoted(SCRIPT)]],
  [
    "ssh {host} 'cd x && docker-compose exec zk sh -c {command}'",
    ['zk1', `cd x && docker run 'a b' sh -c ${quoted(SCRIPT)}`],
  ],
])('a temporary container is started by the route of "%s"', (exec, args) => {
  expect(entered(exec).enter(SCRIPT, ['run', 'a b']).args).toEqual(args)
})

test.each([
  ['docker exec zk', '--user=1001'],
  ['docker exec -iu root zk sh -c', '--user=root'],
  ['docker exec --user=5:5 zk', '--user=5:5'],
])('the temporary container of "%s" has %s', async (exec, flag) => {
  expect(await runArguments({ container: entered(exec), inspected: { Config: { User: '1001' } }, run })).toContain(flag)
})

test.each([
  [undefined, 'sha256:a'],
  ['Error: No such image: sha256:a', 'zk:1'],
])('if the inspection of the image fails with %s, a temporary container has %s', async (problem, image) => {
  const inspected = { Image: 'sha256:a', Config: { Image: 'zk:1' } }
  const mockRun = async () => ({ text: '', problem })
  expect((await runArguments({ container: entered('docker exec zk'), inspected, run: mockRun })).at(-1)).toBe(image)
})

test.each([
  [{ ProcessLabel: 'system_u:system_r:container_t:s0:c1,c2' }, ['--security-opt=label=level:s0:c1,c2']],
  [
    { ProcessLabel: '', HostConfig: { SecurityOpt: ['label=disable', 'seccomp={}'] } },
    ['--security-opt=label=disable'],
  ],
  [{ Config: { Annotations: { 'io.podman.annotations.userns': 'keep-id:uid=5' } } }, ['--userns=keep-id:uid=5']],
  [{ HostConfig: { UsernsMode: 'private' } }, []],
])('the temporary container of %j has %j', async (inspected, expected) => {
  const flags = await runArguments({ container: entered('podman exec zk'), inspected, run })
  expect(flags.filter((flag) => /^--(security-opt|userns)/.test(flag))).toEqual(expected)
})

test.each([
  ['echo denied by policy >&2; exit 125', 'denied by policy'],
  ['for last do :; done; exec sh -c "$last"', undefined],
])('a running container is stopped only if a temporary one works: %s', async (engine, why) => {
  // This script stands in for Docker.
  const docker = join(scratchDirectory(), 'docker')
  writeFileSync(docker, `#!/bin/sh\n${engine}\n`, { mode: 0o755 })
  const executor = { id: 1, host: 'zk1', exec: `${docker} exec zk` }
  const found = { container: entered(executor.exec), inspected: { State: { Status: 'running' } }, run }
  const refused = await temporaryRefusal(found, executor, [dirname(docker)], new AbortController().signal)
  expect(refused?.message).toEqual(why && expect.stringContaining(why))
})

test.each([
  ['exited', 0, 0, true, true],
  ['created', 0, 0, true, true],
  ['restarting', 3, 0, true, false],
  ['running', 3, 2, true, false],
  ['running', 3, 600, true, false],
  ['running', 3, 3600, false, false],
  ['running', 0, 2, false, false],
  ['paused', 0, 2, false, false],
  ['', 0, 0, false, false],
])('"%s" after %i restarts and %i s: temporary %s, stopped %s', (Status, RestartCount, seconds, ...expected) => {
  const inspected = { RestartCount, State: { Status, StartedAt: '1970-01-01T00:00:00.000000001Z' } }
  expect([needsTemporary(inspected, 1000 * seconds), staysStopped(inspected)]).toEqual(expected)
})

test.each([
  ['/data/version-2', {}, undefined],
  ['/datalog', {}, /not on a volume/],
  ['/memory', {}, /not on a volume/],
  ['/data', { HostConfig: { AutoRemove: true } }, /deleted/],
  ['/data', { Config: { Labels: { 'com.docker.swarm.task.id': 'a' } } }, /replaced/],
  ['/data', { Id: '' }, /cannot be inspected/],
])('a stop with data in %s and %j is refused: %s', (path, fields, message) => {
  const Mounts = [
    { Type: 'volume', Destination: '/data' },
    { Type: 'tmpfs', Destination: '/memory' },
  ]
  const refusal = stopRefusal({ container: entered('docker exec zk'), inspected: { Id: 'a', Mounts, ...fields } }, [
    path,
  ])
  expect(refusal?.message).toEqual(message && expect.stringMatching(message))
})

test('a mounted zoo.cfg is the configuration of a stopped container', async () => {
  const inspected = { Id: 'a', Mounts: [{ Type: 'bind', Destination: '/conf/zoo.cfg' }] }
  const run = async () => ({ text: 'A /conf/zoo.cfg\n', problem: undefined })
  expect(await preludeOf({ container: entered('docker exec zk'), inspected, run }, null)).toContain(
    'container_config=/conf/zoo.cfg',
  )
})
