/* A login whose sudo asks for a password. The servers, ssh, sudo and PAM are real. helpers/hosts/sudo.ts can select sudo-rs. */
import { PassThrough } from 'node:stream'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { quoted } from '../../../src/support/shell-words.ts'
import { deployDocker } from '../../helpers/hosts/docker.ts'
import { deployEnsemble, type HostEnsemble } from '../../helpers/hosts/ensemble.ts'
import { PACKAGE } from '../../helpers/hosts/network.ts'
import { SUDO_MOUNTS, SUDO_PASSWORD, setSudo, takeFailures } from '../../helpers/hosts/sudo.ts'
import { describeInFull, describeOnHosts } from '../../helpers/hosts/suite.ts'
import { until } from '../../helpers/hosts/until.ts'

const LIMIT = { timeout: 400_000 }
const TYPING_MS = 500
const ADDRESS = '-c ssh://zk1 --sudo'
const PROMPT = /Password for sudo on [\w ]+: /g

let site: HostEnsemble

const failures = (): Promise<number[]> => Promise.all(site.ids.map((id) => takeFailures(site.host(id))))
const total = async (): Promise<number> => (await failures()).reduce((sum, count) => sum + count)

async function zkops(args: string, password = SUDO_PASSWORD, host = site.operator) {
  const env = { ZKOPS_SUDO_PASSWORD: password, COLUMNS: '400' }
  const { exitCode, stdout, stderr } = await host.run(`zkops ${args}`, { user: 'admin', env })
  expect(stdout + stderr).not.toMatch(/zebra|zkops%/)
  return { exitCode, output: stdout + stderr }
}

async function succeeds(args: string, host = site.operator): Promise<string> {
  const { exitCode, output } = await zkops(args, SUDO_PASSWORD, host)
  expect(exitCode, output).toBe(0)
  return output
}

/** Types `keys` at the first prompt. Without them, no prompt is expected. */
async function atTerminal(args: string, keys?: string, delayMs = TYPING_MS) {
  const input = new PassThrough()
  const line = `NO_COLOR=1 COLUMNS=400 script -qec ${quoted(`zkops ${args}`)} /dev/null`
  const running = site.operator.spawn(line, { user: 'admin', input })
  if (keys !== undefined) {
    await running.printed(/Password for sudo/)
    await sleep(delayMs)
    input.write(keys)
  }
  const { exitCode, stdout } = await running.result
  expect(stdout).not.toContain('zebra')
  return { exitCode, output: stdout, prompts: stdout.match(PROMPT)?.length ?? 0 }
}

describeOnHosts('one member', () => {
  beforeAll(async () => {
    const options = { members: 1, mounts: SUDO_MOUNTS, memberZkops: PACKAGE }
    site = await deployEnsemble({ ...options, prepare: (host) => setSudo(host) })
  }, LIMIT.timeout)
  afterAll(() => site[Symbol.asyncDispose]())

  test('is reached through an address, and on its own host', async () => {
    await succeeds(`status ${ADDRESS}`)
    await succeeds('data ls --sudo', site.host(1))
    expect(await failures()).toEqual([0])
  })

  test('counts one failure for a wrong password, and none without a password', async () => {
    const wrong = await zkops(`status ${ADDRESS}`, 'wrong')
    expect(wrong.output).toContain('sudo on zk1 rejected the password in ZKOPS_SUDO_PASSWORD')
    expect(wrong.output).not.toContain('host is down')
    expect([wrong.exitCode, await failures()]).toEqual([4, [1]])

    const missing = await zkops(`status ${ADDRESS}`, '')
    expect(missing.output).toContain('Pass --sudo-password-file, or set ZKOPS_SUDO_PASSWORD')
    expect([missing.exitCode, await failures()]).toEqual([4, [0]])
  })
})

describeInFull('three members, of which server 2 needs no password', () => {
  const setRules = () => Promise.all(site.ids.map((id) => setSudo(site.host(id), id === 2 ? 'NOPASSWD: ALL' : 'ALL')))

  beforeAll(async () => {
    const inventory = { restart: undefined, stop: undefined, start: undefined }
    site = await deployEnsemble({ mounts: SUDO_MOUNTS, memberZkops: PACKAGE, inventory })
    await setRules()
    await site.operator.must('umask 077; printf "%s\\n" "$P" >sudo.pw', { user: 'admin', env: { P: SUDO_PASSWORD } })
  }, LIMIT.timeout)
  afterAll(() => site[Symbol.asyncDispose]())

  test('a terminal is asked once, and may take longer than any time limit', LIMIT, async () => {
    await site.writeInventory({ via: 'exec' })
    const relayed = await atTerminal('status', `${SUDO_PASSWORD}\r`, 12_000)
    expect(relayed, relayed.output).toMatchObject({ exitCode: 0, prompts: 1 })
    await site.writeInventory()
    expect(await atTerminal(`data compare ${ADDRESS}`, `${SUDO_PASSWORD}\r`)).toMatchObject({ exitCode: 0, prompts: 1 })
    expect(await atTerminal('data ls --member 2')).toMatchObject({ exitCode: 0, prompts: 0 })
    expect(await atTerminal(`health check --quiet ${ADDRESS}`)).toMatchObject({ exitCode: 4, prompts: 0 })
    expect(await atTerminal('data compare', '\x03')).toMatchObject({ exitCode: 130, prompts: 1 })
    expect(await total()).toBe(0)
  })

  test('the full screen gives way to the prompt', LIMIT, async () => {
    await site.writeInventory({ via: 'exec' })
    const input = new PassThrough()
    const line = "TERM=xterm script -qec 'stty rows 30 columns 120; zkops top' /dev/null"
    const running = site.operator.spawn(line, { user: 'admin', input })
    await running.printed(/Password for sudo/)
    await sleep(TYPING_MS)
    input.write(`${SUDO_PASSWORD}\r`)
    await running.printed(/follow.*follow/s)
    input.write('q')
    expect((await running.result).exitCode).toBe(0)
    await site.writeInventory()
  })

  test('the printed step installs jobs', LIMIT, async () => {
    const output = await succeeds(`config generate --with cron --jobs health --output jobs ${ADDRESS} --execute`)
    const step = /tar -cC jobs\/1 .*/.exec(output)![0]
    const input = new PassThrough()
    const running = site.operator.spawn(`script -qec ${quoted(step)} /dev/null`, { user: 'admin', input })
    await running.printed(/[Pp]assword/)
    await sleep(TYPING_MS)
    input.write(`${SUDO_PASSWORD}\r`)
    expect((await running.result).exitCode, running.output()).toBe(0)
    await site.host(1).must('rm /etc/cron.d/zkops-*')
  })

  test('a wrong password is tried once, by all parallel calls together', LIMIT, async () => {
    await site.writeInventory({ via: 'exec' })
    await zkops('diagnose --collect', 'wrong')
    expect(await total()).toBe(1)
    await site.writeInventory()
    const roll = await zkops('roll restart --execute', 'wrong')
    expect(roll.output).toContain('rejected the password')
    expect([roll.exitCode, await total(), await site.starts(2)]).toEqual([5, 1, 1])
    expect(await atTerminal('data compare', 'wrong\r')).toMatchObject({ prompts: 1 })
    expect(await total()).toBe(1)
  })

  test('a roll, a backup and a repair work, and leave the password nowhere', LIMIT, async () => {
    await succeeds(`roll config --set snapCount=50000 ${ADDRESS} --execute --settle 0s`)
    await succeeds('backup create --repo backups --member 1')
    await succeeds('ensemble logs 1 3')

    await site.stop(1)
    await site.host(1).must(': >/var/lib/zookeeper/version-2/currentEpoch')
    expect((await zkops('roll restart --member 1 --dry-run')).output).not.toContain('let exec')
    const repair = await zkops('data repair --member 1 --sudo-password-file sudo.pw --execute', 'not this one')
    expect(repair.exitCode, repair.output).toBe(0)
    expect([await site.mode(1), await total()]).toEqual(['follower', 0])

    const search = 'grep -rlas zebra /home /tmp /run /var/log /var/lib/zookeeper* /etc/zookeeper || true'
    expect(await site.operator.must(search)).toBe('/home/admin/sudo.pw\n')
    for (const id of site.ids) expect(await site.host(id).must(search)).toBe('')
  })

  test('no process has the password in its arguments or its environment', LIMIT, async () => {
    const env = { ZKOPS_SUDO_PASSWORD: SUDO_PASSWORD }
    const running = site.operator.spawn(`exec zkops ensemble logs --follow ${ADDRESS}`, { user: 'admin', env })
    await until('the logs are shown', () => /INFO|WARN/.test(running.output()))
    const search = "grep -las 'zebr[a]' /proc/[0-9]*/cmdline /proc/[0-9]*/environ | wc -l"
    // The one match is the environment with which zkops itself was started.
    const counts = await Promise.all([site.operator, site.host(1)].map((host) => host.must(search)))
    running.kill('SIGINT')
    await running.result
    expect(counts.map(Number)).toEqual([1, 0])
  })

  test.each([
    ['with a password', '/usr/bin/systemctl', true],
    ['without a password or D-Bus', 'NOPASSWD: /usr/bin/systemctl', false],
  ])('printed commands lead to a restart if sudo allows only systemctl, %s', LIMIT, async (_, rule, hasBus) => {
    await Promise.all(site.ids.map((id) => setSudo(site.host(id), rule)))
    await site.onHosts(site.ids, 'chmod -R a+rX /var/lib/zookeeper* /etc/zookeeper')
    if (!hasBus) await site.onHosts(site.ids, 'systemctl stop dbus.socket dbus.service')
    const next = async (args: string): Promise<string> => {
      const { output } = await zkops(args)
      expect(output).toMatch(/only systemctl, run: zkops /)
      return /only systemctl, run: zkops (.*)/.exec(output)![1]!
    }
    const before = await site.starts(3)
    await succeeds(`${await next(await next(`restart 3 ${ADDRESS}`))} --execute --settle 0s`)
    expect([await site.starts(3), await total()]).toEqual([before + 1, 0])
  })
})

describeInFull('a container behind ssh and sudo', () => {
  test('is found, read and restarted', LIMIT, async () => {
    await using docker = await deployDocker({ members: 1 })
    site = docker
    await setSudo(site.host(1))
    expect(await succeeds(`ensemble logs ${ADDRESS}`)).toMatch(/INFO|WARN/)
    await succeeds(`roll restart ${ADDRESS} --execute --settle 0s --accept downtime`)
    expect(await failures()).toEqual([0])
  })
})
