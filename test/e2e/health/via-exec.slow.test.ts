/* Live commands through `exec`, on mock members whose names do not resolve. A local shell is the exec. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import { parse } from 'yaml'
import { zkopsProcess } from '../../helpers/cli/run.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { fakeMember, fakeResponses } from '../../helpers/mocks/fake-member.ts'
import { reservePorts } from '../../helpers/servers/ports.ts'

const HOSTS = ['zk1.invalid', 'zk2.invalid', 'zk3.invalid']

/** `before` runs in the exec, with the server's id in $1. */
async function deployment({ hosts = HOSTS, before = '', fields = {}, running = [1, 2, 3] } = {}) {
  const cwd = mkdtempSync(join(tmpdir(), 'zkops-via-'))
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  const ports = await reservePorts(3)
  const membership = [
    ...hosts.map((host, i) => `server.${i + 1}=${host}:288${i}:388${i}:participant;0.0.0.0:${ports[i]}`),
    'version=100000000',
  ]
  for (const id of running) {
    const words = fakeResponses({ id, mode: id === 3 ? 'leader' : 'follower', zxid: '0x100000005', membership })
    const member = await fakeMember({ kind: 'words', words }, ports[id - 1])
    onTestFinished(() => member[Symbol.asyncDispose]())
  }
  // The name lookups of the relay stand for those inside a container, which fail at once.
  writeFileSync(join(cwd, 'exec'), `export RES_OPTIONS=attempts:0\n${before}\nexec sh -c "$2"\n`)
  const exec = `sh ${cwd}/exec {id}`
  const servers = hosts.map((host, i) => ({ id: i + 1, host, ports: { client: ports[i], admin: null } }))
  writeFileSync(join(cwd, 'zkops.yaml'), JSON.stringify({ ensembles: { prod: { servers, exec, ...fields } } }))
  const zkops = (...args: string[]) => zkopsProcess(args, { cwd, env: { XDG_STATE_HOME: cwd } })
  const only = ['member-down', 'member-unreachable', 'no-answer', 'slow-answer'].flatMap((rule) => ['--only', rule])
  const check = async () => {
    const { stdout, stderr } = await zkops('health', 'check', '--json', ...only)
    const { status, members, findings } = JSON.parse(stdout)
    return {
      status,
      members,
      stderr,
      states: members.map(({ state }) => state),
      // The mock members grant no session, which has its own note.
      messages: findings.filter(({ code }) => code !== 'health.silence-ignored').map(({ message }) => message),
    }
  }
  return { check, zkops }
}

describe('through exec', () => {
  test('a slow exec is neither a timeout nor a slow server', async () => {
    const { check } = await deployment({ before: 'sleep 6', fields: { via: 'exec' } })
    const { status, members, stderr } = await check()
    expect({ status, stderr }).toEqual({ status: 'ok', stderr: '' })
    for (const { relayed, answerMs } of members) expect([relayed, answerMs < 6000]).toEqual([true, true])
  })

  test('names that do not resolve select it, and the output says so', async () => {
    const { status, stderr } = await (await deployment()).check()
    expect(status).toBe('ok')
    expect(stderr).toMatch(/^warning: .*through exec.*"via: exec".*\n$/)
  })

  test('one name that does not resolve is still reported', async () => {
    const { status, messages } = await (await deployment({ hosts: ['localhost', 'zk2.invalid', 'localhost'] })).check()
    expect(status).toBe('warning')
    expect(messages).toEqual(['server 2 is reachable only through its host: zk2.invalid does not resolve on this host'])
  })

  test('a stopped server is down, and one whose exec fails is unknown', async () => {
    const stopped = await deployment({ running: [2, 3], fields: { via: 'exec' } })
    expect((await stopped.check()).states).toEqual(['down', 'following', 'leading'])
    const failing = await deployment({
      before: '[ $1 != 1 ] || { echo Forbidden >&2; exit 1; }',
      fields: { via: 'exec' },
    })
    const { states, messages } = await failing.check()
    expect(states).toEqual(['unknown', 'following', 'leading'])
    expect(messages).toEqual([expect.stringContaining('through its host: Forbidden')])
  })

  test('the state is unknown if every exec fails', async () => {
    const { status, states } = await (await deployment({ before: 'exit 1', fields: { via: 'exec' } })).check()
    expect({ status, states }).toEqual({ status: 'unknown', states: ['unknown', 'unknown', 'unknown'] })
  })
})

describe('no report calls a member down because of its exec', () => {
  const COMMANDS = ['status', 'connections', 'sessions', 'watches', 'pipeline --interval 100ms']
  const states = (json: string) => JSON.parse(json).members.map(({ state }) => state)

  test.each([...COMMANDS.map((name) => `ensemble ${name} --json`), 'ensemble top --count 1 --format jsonl'])(
    '%s',
    async (line) => {
      const { zkops } = await deployment({ before: 'exit 1', fields: { via: 'exec' } })
      const { exitCode, stdout } = await zkops(...line.split(' '))
      expect([exitCode, states(stdout)]).toEqual([4, ['unknown', 'unknown', 'unknown']])
    },
  )

  test('the first sample of ensemble top waits for a slow exec', async () => {
    const { zkops } = await deployment({ before: 'sleep 2', fields: { via: 'exec' } })
    const { stdout } = await zkops('ensemble', 'top', '--count', '1', '--format', 'jsonl')
    expect(states(stdout)).toEqual(['following', 'following', 'leading'])
  })
})

describe('host checks', () => {
  const hosts = ['localhost', 'localhost', 'localhost']
  const CRON = ['health', 'check', '--quiet', '--skip', 'slow-answer', '--skip', 'members-differ']

  test('a failing exec is a warning with its error, which --no-local accepts', async () => {
    const { zkops } = await deployment({ hosts, before: 'echo "Permission denied (publickey)." >&2; exit 255' })
    const { exitCode, stdout } = await zkops(...CRON)
    expect([exitCode, stdout]).toEqual([
      1,
      expect.stringMatching(/health\.exec-failed.*Permission denied \(publickey\)/s),
    ])
    expect(await zkops(...CRON, '--no-local')).toMatchObject({ exitCode: 0, stdout: '' })
    for (const flags of [[], ['--no-local']]) {
      expect((await zkops('health', 'check', '--verbose', ...flags)).stdout).not.toContain('no access to the host')
    }
  })

  test('a rule that --only selects does not pass in silence if one exec fails', async () => {
    const { zkops } = await deployment({ hosts, before: '[ $1 != 2 ] || exit 255' })
    const { findings } = JSON.parse((await zkops('health', 'check', '--json', '--only', 'clock-offset')).stdout)
    expect(findings).toContainEqual(expect.objectContaining({ code: 'health.exec-failed', member: '2' }))
  })

  test('one slow run sends no mail', async () => {
    const { zkops } = await deployment({ hosts, before: 'sleep 60' })
    expect(await zkops(...CRON)).toMatchObject({ exitCode: 0, stdout: '', stderr: '' })
  })

  test.runIf(FULL)('a slow run does not advise setting exec', async () => {
    const { zkops } = await deployment({ hosts, before: 'sleep 60' })
    const { stdout } = await zkops('health', 'check', '--json')
    expect(stdout).toContain('no result from the host')
    expect(stdout).not.toMatch(/set .?exec/i)
  })
})

test('a restart command for the container manager is recorded as one for this machine', async () => {
  const cwd = mkdtempSync(join(tmpdir(), 'zkops-via-'))
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  writeFileSync(
    join(cwd, 'zoo.cfg'),
    'dataDir=/data\nclientPort=2181\nserver.1=zk-0:2888:3888\nserver.2=zk-1:2888:3888\n',
  )
  const restartOf = async (exec: string, restart: string) => {
    const file = `${exec.split(' ')[0]}.yaml`
    const init = ['config', 'inventory', 'init', '--config', 'zoo.cfg', '--inventory', file, '--execute']
    await zkopsProcess([...init, '--exec', exec, '--restart', restart], { cwd })
    return parse(readFileSync(join(cwd, file), 'utf8')).ensembles.main.restart
  }
  expect(await restartOf('kubectl exec -i {pod} -- sh -c', 'kubectl delete pod {pod}')).toEqual({
    here: 'kubectl delete pod {pod}',
  })
  expect(await restartOf('ssh {host}', 'docker restart zk')).toBe('docker restart zk')
})
