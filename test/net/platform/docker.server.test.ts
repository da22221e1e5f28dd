/* Containers that do not run. The docker client and Compose are real, and the engine is a stand-in. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { serverOf } from '../../../src/config/inventory/inventory.ts'
import { pinServers } from '../../../src/ensemble/inventory/pin-servers.ts'
import type { DiagnoseResult } from '../../../src/operations/diagnose/result.ts'
import type { HealthResult } from '../../../src/operations/health/check.ts'
import { zkopsProcess } from '../../helpers/cli/run.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'
import { fakeMember, fakeResponses } from '../../helpers/mocks/fake-member.ts'
import { HAS_COMPOSE, startCompose } from '../../helpers/programs/compose.ts'
import { reservePorts } from '../../helpers/servers/ports.ts'

const IDS = [1, 2, 3]
const STATES = [
  { Status: 'exited', ExitCode: 137, OOMKilled: true },
  { Status: 'restarting', ExitCode: 1 },
  { Status: 'exited', ExitCode: 143 },
]

async function stoppedContainers() {
  const cwd = scratchDirectory()
  const { engine, shell, env } = await startCompose(cwd)
  const services = Object.fromEntries(
    IDS.map((id) => [`zk${id}`, { image: 'zookeeper', volumes: [`./zk${id}:/data`] }]),
  )
  writeFileSync(join(cwd, 'stack.yaml'), JSON.stringify({ name: 'prod', services }))
  await shell('docker compose -f stack.yaml create')
  for (const container of engine.containers) container.state = STATES[Number(/zk(\d)/.exec(container.name)![1]) - 1]!
  const ports = await reservePorts(IDS.length)
  const servers = IDS.map((id) => ({ id, host: '127.0.0.1', ports: { client: ports[id - 1], admin: null } }))
  const zkops = (fields: object, ...args: string[]) => {
    writeFileSync(join(cwd, 'zkops.yaml'), JSON.stringify({ ensembles: { prod: { servers, ...fields } } }))
    return zkopsProcess(args, { cwd, env: { ...env, XDG_STATE_HOME: cwd } })
  }
  const check = async (fields: object, ...flags: string[]): Promise<HealthResult> =>
    JSON.parse((await zkops(fields, 'health', 'check', '--json', ...flags)).stdout)
  return { cwd, env, engine, shell, ports, zkops, check }
}

describe.runIf(HAS_COMPOSE)('with the real clients', () => {
  test.each([
    ['env DOCKER_CLI_HINTS=false docker exec -i prod-zk{id}-1 sh -c', 'exec'],
    ['docker compose -f stack.yaml exec -T zk{id} sh -c', 'exec'],
    ['docker container exec -i prod-zk{id}-1 sh -c', 'direct'],
  ])('the members of "%s" (via %s) are down, and the remedy starts one', async (exec, via) => {
    const { engine, shell, check } = await stoppedContainers()
    const { status, members, findings } = await check({ exec, via })
    expect([status, ...members.map(({ state, reason }) => `${state}: ${reason}`)]).toEqual([
      'critical',
      expect.stringMatching(/^down: .*zk1\S* has exited \(OOMKilled, exit code 137\)$/),
      expect.stringMatching(/^down: .*zk2\S* is restarting \(exit code 1\)$/),
      expect.stringMatching(/^down: .*zk3\S* has exited \(exit code 143\)$/),
    ])
    await shell(findings.find(({ member }) => member === '3')!.remedy!.replace(/.*: /, ''))
    const running = [...engine.containers].filter((one) => one.running)
    expect(running.map(({ name }) => name)).toEqual(['prod-zk3-1'])
  })

  test('a diagnosis and a session name the reason', async () => {
    const { zkops } = await stoppedContainers()
    const fields = { exec: 'docker exec -i prod-zk{id}-1 sh -c', via: 'exec' }
    const { findings }: DiagnoseResult = JSON.parse((await zkops(fields, 'diagnose', '--collect', '--json')).stdout)
    expect(findings[0]).toMatchObject({
      code: 'diagnose.not-running',
      message: expect.stringContaining('OOMKilled'),
      remedy: expect.stringContaining('memory limit'),
    })
    expect(await zkops(fields, 'znode', 'ls', '/')).toMatchObject({
      exitCode: 4,
      stderr: expect.stringContaining('OOMKilled'),
    })
  })

  test.each([
    ['docker exec -i zk{id} sh -c', 'container zk1 does not exist'],
    ['docker compose -f stack.yaml -p other exec -T zk{id} sh -c', 'the container of service zk1 does not exist'],
    ['docker -H unix://absent.sock exec -i prod-zk{id}-1 sh -c', 'absent.sock'],
  ])('"%s" shows no outage', async (exec, reason) => {
    const { status, members } = await (await stoppedContainers()).check({ exec, via: 'exec' })
    expect([status, members[0]]).toMatchObject([
      'unknown',
      { state: 'unknown', reason: expect.stringContaining(reason) },
    ])
  })

  test('a pinned exec keeps its engine after a switch, and the recorded command switches back', async () => {
    const { cwd, env, shell } = await stoppedContainers()
    onTestFinished(() => void vi.unstubAllEnvs())
    const server = serverOf(
      { id: 1, host: 'zk1', exec: 'docker exec zk sh -c', restart: { here: 'docker start prod-zk1-1' } },
      {},
    )
    const pin = (variables: Readonly<Record<string, string | undefined>>) => {
      for (const [name, value] of Object.entries({ ...env, ...variables })) vi.stubEnv(name, value)
      return pinServers([server], 60_000)
    }
    await shell(`docker context create prod --docker host=${env.DOCKER_HOST}
      docker context create other --docker host=unix://${cwd}/absent.sock
      unset DOCKER_HOST; docker context use prod`)
    const pins = [await pin({ DOCKER_HOST: undefined }), await pin({})]
    expect(pins.map(({ scope }) => scope)).toEqual(['Docker context prod', `Docker host ${env.DOCKER_HOST}`])

    const switchAway = 'unset DOCKER_HOST; docker context use other >/dev/null'
    expect(await shell(`${switchAway}; ${pins[0]!.servers[0]!.restart!.command}`)).toBe('prod-zk1-1\n')
    for (const { scopes } of pins) {
      expect(await shell(`${switchAway}; ${scopes![0]!.switchCommand}; docker stop prod-zk1-1`)).toContain('prod-zk1-1')
    }
  })

  test('a service of two projects lists its containers', async () => {
    const { shell, zkops } = await stoppedContainers()
    await shell('docker compose -f stack.yaml -p test create')
    expect(await zkops({}, 'ensemble', 'status', '--connect', 'docker://zk1')).toMatchObject({
      exitCode: 2,
      stderr: expect.stringMatching(/matches 2 containers.*docker:\/\/prod-zk1-1.*docker:\/\/test-zk1-1/s),
    })
  })

  test('members that respond cost no query of the engine', async () => {
    const { cwd, ports, shell, check } = await stoppedContainers()
    writeFileSync(join(cwd, 'recorder'), 'echo "$2" >>calls\n')
    const fields = { exec: 'sh recorder docker exec -i prod-zk{id}-1 sh -c' }
    const serve = (id: number) => {
      const words = fakeResponses({ id, mode: id === 1 ? 'leader' : 'follower', zxid: '0x100000005' })
      return fakeMember({ kind: 'words', words }, ports[id - 1])
    }
    await using _first = await serve(1)
    await using _second = await serve(2)
    await check(fields, '--no-local')
    await using _third = await serve(3)
    await check(fields, '--no-local')
    expect(await shell('cat calls')).toBe('context\ncontainer\ncontext\n')
  })
})
