/* The steps that config generate prints for Compose, run with real Compose. The engine is a stand-in. */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { shellWords } from '../../../src/support/shell-words.ts'
import { firstReleaseTemplate, regenerator } from '../../helpers/commands/config-generate.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { HAS_COMPOSE, startCompose } from '../../helpers/programs/compose.ts'

const COMPOSE = 'docker compose -f out/compose/compose.yaml'
const RECONFIG = { superuser: { user: 'super', password: 'secret' } }

async function setUp() {
  const files = regenerator({ extras: ['compose'] })
  const { engine, shell } = await startCompose(files.root)
  const names = (): string[] => [...engine.containers].map(({ name }) => name).sort()
  /** No server runs, so a roll is replaced by its --exec for each member, and other zkops commands are skipped. */
  const follow = async (steps: readonly string[]): Promise<void> => {
    engine.running = []
    for (const step of steps.filter((one) => !one.startsWith('Delete server.'))) {
      const [, instruction, command] = /^(.*?): (.*)$/.exec(step)!
      const listed = instruction!.match(/orders-\d/g) ?? []
      if (command!.startsWith('zkops roll')) {
        const exec = shellWords(command!).words.at(-1)!
        for (const name of names()) await shell(exec.replace('{id}', name.at(-1)!))
      } else if (/SERVICE|CONTAINER/.test(command!)) {
        for (const name of listed) await shell(command!.replace(/SERVICE|CONTAINER/, name))
      } else if (!command!.startsWith('zkops')) await shell(command!)
    }
  }
  return { ...files, engine, shell, names, follow }
}

describe.runIf(HAS_COMPOSE)('Compose', { timeout: 600_000 }, () => {
  test('the hash of a service depends neither on other members nor on the first start', async () => {
    const { generate, shell, output } = await setUp()
    const hashes = async (members: string, variables = ''): Promise<string[]> => {
      rmSync(output, { recursive: true, force: true })
      await generate(members)
      return (await shell(`${variables} ${COMPOSE} config --hash '*'`)).trim().split('\n')
    }
    const three = await hashes('123')
    expect(three).toHaveLength(3)
    expect((await hashes('234', 'INITIALIZE=yes ACCEPT_VOTERS=2,3,4')).slice(0, 2)).toEqual(three.slice(1))
  })

  test('only one-off containers get the first-start permission, and an upgrade stops one member at a time', async () => {
    const { generate, engine, names, follow, read, shell } = await setUp()
    await follow((await generate('123', { zookeeper: '3.8' })).steps)
    expect(names()).toEqual(['orders-1', 'orders-2', 'orders-3'])
    expect(engine.oneOffs.map(({ config }) => [config.Cmd, config.Env.includes('INITIALIZE=yes')])).toEqual(
      Array(3).fill([['true'], true]),
    )
    expect([...engine.containers].flatMap(({ config }) => config.Env).join()).not.toContain('INITIALIZE')

    const { steps } = await generate('123')
    await follow([`Start: cd out/compose && ${/^# +(docker compose up.*)/m.exec(read('compose/compose.yaml'))![1]}`])
    expect(engine.running).toEqual([])
    await follow(steps)
    expect(engine.running).toEqual([2, 3, 2, 3, 2, 3])
    expect([...engine.containers].map(({ config }) => config.Image)).toEqual(Array(3).fill('zookeeper:3.9'))
    await shell(`${COMPOSE} up --detach`)
    expect(engine.running).toHaveLength(6)
  })

  test.runIf(FULL).each([{}, RECONFIG])('members join and leave one at a time with %j', async (options) => {
    const { generate, engine, names, follow } = await setUp()
    await follow((await generate('123', options)).steps)
    await follow((await generate('1234', options)).steps)
    expect([names().length, Math.min(...engine.running)]).toEqual([4, 'superuser' in options ? 4 : 3])
    await follow((await generate('234', options)).steps)
    expect([names(), Math.min(...engine.running)]).toEqual([['orders-2', 'orders-3', 'orders-4'], 3])
  })

  test.runIf(FULL)('the containers of an earlier release are replaced one at a time', async () => {
    const { generate, eject, engine, names, follow, shell, root } = await setUp()
    eject('compose/service.yaml', firstReleaseTemplate)
    await generate('123')
    await shell(`INITIALIZE=yes ${COMPOSE} up --detach --wait`)
    expect(names()[0]).toBe('orders-orders-1-1')
    rmSync(join(root, 'zkops'), { recursive: true })
    await follow((await generate('123')).steps)
    expect(engine.running).toEqual([2, 3, 2, 3, 2, 3])
    expect(names()).toEqual(['orders-1', 'orders-2', 'orders-3'])
    expect([...engine.containers].flatMap(({ config }) => config.Env).join()).not.toContain('INITIALIZE')
  })
})
