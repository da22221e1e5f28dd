import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest'
import { findTarget } from '../../helpers/cli/target.ts'
import { lostWrites, reportDowntime, startWriter, type Writer } from '../../helpers/clients/writer.ts'
import { createReconfigRunner, type ReconfigRunner } from '../../helpers/commands/reconfig.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { scenarioReleases } from '../../helpers/runner/sample.ts'
import { startEnsemble, type TestEnsemble } from '../../helpers/servers/ensemble.ts'
import { reservePorts } from '../../helpers/servers/ports.ts'

vi.setConfig({ testTimeout: 180_000, hookTimeout: 180_000 })

describe.each(scenarioReleases(['3.5.10', '3.6.4', '3.8.6', '3.9.7', '3.10.0']))(
  'members of %s change under load',
  (version) => {
    const folder = mkdtempSync(join(tmpdir(), 'zkops-reconfig-'))
    let ensemble: TestEnsemble
    let writer: Writer
    let user: ReconfigRunner

    beforeAll(async () => {
      ensemble = await startEnsemble({ zookeeper: version, members: 3, adminServer: true })
      user = await createReconfigRunner(ensemble, version, folder)
      writer = await startWriter(ensemble.connect)
    })
    afterAll(async () => {
      await writer?.stop()
      await user?.[Symbol.asyncDispose]()
      await ensemble?.down()
      rmSync(folder, { recursive: true, force: true })
    })

    test('refuses a joiner that is down, then checks, adds and verifies a running one', async () => {
      const ports = await reservePorts(3)
      const nobody = `server.4=127.0.0.1:${ports[0]}:${ports[1]}:participant;127.0.0.1:${ports[2]}`
      await user.refused('refused.joiner-down', 'add', nobody)
      const joiner = await user.joiner(4)
      await joiner.reach('follower')
      const planned = await user.reconfig(['add', joiner.line, '--dry-run'])
      expect(planned.exitCode, planned.text).toBe(0)
      expect(planned.result.prechecks.map(({ check }) => check)).toEqual(
        expect.arrayContaining([...Array.from({ length: 10 }, (_, i) => `PRE${i + 1}`), 'joiner 4']),
      )
      expect(planned.result.prechecks.filter(({ result }) => result === 'refused')).toEqual([])
      // by the inventory, which knows the AdminServers
      user.commands.exec = 'sh -c'
      // On a busy machine, the first request to an AdminServer can take longer than the timeout of the checks.
      await (await fetch(`http://127.0.0.1:${joiner.adminPort}/commands/system_properties`)).text()
      const { result } = await user.done('add', 'server.4', ...user.inventory(joiner))
      const reached = result.prechecks.find(({ about }) => about === 'ports reachable from the members')
      expect(reached!.detail).toContain('accepts connections from servers 1, 2, 3')
      expect(result.undo).toContain('zkops reconfig remove 4')
      expect(result.verified).toContainEqual(expect.objectContaining({ check: 'POST4 votes as planned', ok: true }))
      const autocreate = result.prechecks.find(({ detail }) => detail === 'reported by the AdminServer')
      expect(autocreate === undefined, JSON.stringify(result.prechecks)).toBe(version === '3.5.10')
      expect(await user.members()).toBe('1 2 3 4')
      // again: it is a member
      await user.refused('refused.member', 'add', joiner.line)
    })

    test('refuses a wrong password, an unknown id and removing the leader', async () => {
      const wrong = await user.reconfig(['remove', '4', '--execute'], { ZKOPS_PASSWORD: 'wrong' })
      expect(wrong.exitCode, wrong.text).toBe(5)
      expect(wrong.result.error?.code ?? wrong.result.refused?.code).toBe('refused.not-authorised')
      await user.refused('refused.unknown-id', 'remove', '9')
      await user.refused('refused.leader', 'remove', String(await user.leader()))
      expect(await user.members()).toBe('1 2 3 4')
    })

    test('a removed server is stopped once that is verified as safe, and a failed stop is retried', async () => {
      const id = await user.follower()
      const missing = await user.reconfig(['remove', String(id), '--stop', ...user.inventory(), '--execute'])
      expect([missing.exitCode, missing.result.error?.code], missing.text).toEqual([2, 'usage'])
      const { pid } = ensemble.status.servers.find((server) => server.id === id)!
      const marker = join(folder, 'disabled')
      Object.assign(user.commands, { stop: 'exit 7', disable: `touch ${marker}-{id}` })
      const stopped = await user.reconfig(['remove', String(id), '--stop', ...user.inventory(), '--execute'])
      expect([stopped.exitCode, stopped.result.outcome], stopped.text).toEqual([6, 'stopped'])
      expect(stopped.result.verified).toContainEqual(
        expect.objectContaining({ check: `safe to stop server ${id}`, ok: true }),
      )
      expect(JSON.stringify(stopped.result.verified)).not.toContain('runs as a non-voter')
      user.commands.stop = `kill ${pid}`
      const { result } = await user.done('resume', ...user.inventory())
      expect(result.plan.steps.map(({ action, target }) => [action, target])).toEqual([
        ['verify', 'all members'],
        ['stop', `server ${id}`],
        ['disable', `server ${id}`],
      ])
      expect(result.verified).toContainEqual(
        expect.objectContaining({ check: `POST7 server ${id} is stopped`, ok: true }),
      )
      expect(existsSync(`${marker}-${id}`)).toBe(true)
      expect(await user.members()).toBe([1, 2, 3, 4].filter((one) => one !== id).join(' '))
    })

    test('a dead member is replaced in one request', async () => {
      const dead = await user.follower()
      const joiner = await user.joiner(5)
      await joiner.reach('follower')
      await ensemble.kill(dead)
      const { result } = await user.done('replace', String(dead), '--with', joiner.line)
      expect(result.plan.steps.length).toBe(1)
      expect(result.verified).toContainEqual(
        expect.objectContaining({ check: `safe to stop server ${dead}`, ok: true }),
      )
      expect(await user.members()).toBe(`${await user.leader()} 4 5`)
    })

    test.runIf(FULL)('a leader is removed when that is accepted', async () => {
      const id = await user.leader()
      const like = { from: undefined, live: await findTarget({ connect: ensemble.connect }) }
      const joiner = await user.joiner(6, 'participant', like)
      await joiner.reach('follower')
      await user.done('add', joiner.line)
      const { result } = await user.done('remove', String(id), '--accept', 'leader')
      expect(result.verified).toContainEqual(expect.objectContaining({ check: `safe to stop server ${id}`, ok: true }))
    })

    test('no acknowledged write was lost', async () => {
      await writer.stop()
      expect(writer.acknowledged.length).toBeGreaterThan(100)
      expect(await lostWrites(ensemble.connect, writer)).toEqual([])
      reportDowntime(`members of ${version}`, writer)
    })
  },
)
