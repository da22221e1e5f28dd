/* The test hosts themselves: they are separate, their faults work, and they leave nothing behind. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readdirSync, readFileSync, readlinkSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { ROOT } from '../../helpers/cli/run.ts'
import { ownControlGroup } from '../../helpers/hosts/control-group.ts'
import { startNetwork } from '../../helpers/hosts/network.ts'
import { describeOnHosts } from '../../helpers/hosts/suite.ts'
import { until } from '../../helpers/hosts/until.ts'

function processesIn(namespace: string): readonly string[] {
  return readdirSync('/proc').filter((pid) => {
    try {
      return readlinkSync(`/proc/${pid}/ns/net`) === namespace
    } catch {
      return false
    }
  })
}

/** The directory of the control group of the host that has this network namespace. */
function controlGroupOf(namespace: string): string {
  const [pid] = processesIn(namespace.trim())
  const [name] = /zkops-test-host\.\d+\.\d+/.exec(readFileSync(`/proc/${pid}/cgroup`, 'utf8'))!
  return join(ownControlGroup()!, name)
}

describeOnHosts('test hosts', () => {
  test('have their own files and no route beyond the bridge, and reach each other until a port is blocked', async () => {
    await using network = await startNetwork()
    const [zk1, operator] = [await network.start('zk1'), await network.start('operator')]
    const admin = { user: 'admin' }
    expect(await operator.must('ssh zk1 sudo -n sh -c "\'hostname; id -un\'"', admin)).toBe('zk1\nroot\n')
    expect(await zk1.must('ip -4 route')).toMatch(/^192\.0\.2\.0\/24 dev eth0 [^\n]*\n$/)
    await zk1.write('/etc/only-on-a-test-host', '')
    expect([zk1, operator].map((host) => host.has('/etc/only-on-a-test-host'))).toEqual([true, false])
    expect(existsSync('/etc/only-on-a-test-host')).toBe(false)
    expect(await operator.must('zkops --version', admin)).toContain('zkops/')
    expect((await zk1.run('zkops --version')).exitCode).toBe(127)
    expect((await zk1.run('systemctl start zookeeper')).stderr).toContain('not found')

    const heal = await zk1.block({ from: operator, ports: [22], verdict: 'reject with tcp reset' })
    expect((await operator.run('ssh zk1 true', admin)).stderr).toContain('Connection refused')
    await heal()
    await operator.must('ssh zk1 true', admin)
    await operator.cutOffAtReconfig()
    await operator.must('ssh zk1 true', admin)
    await operator.isolate()
    expect((await operator.run('ssh -o ConnectTimeout=1 zk1 true', admin)).stderr).toContain('timed out')
    await network.heal()
    await operator.must('ssh zk1 true', admin)
  })

  test('run systemd, which any user can query, in a control group that ends with them', async () => {
    await using network = await startNetwork()
    const host = await network.start('zk1')
    const group = controlGroupOf(await host.must('readlink /proc/1/ns/net'))
    expect(await host.must('systemctl show -P ControlGroup ssh', { user: 'admin' })).toBe('/system.slice/ssh.service\n')
    expect(existsSync(join(group, 'system.slice/ssh.service'))).toBe(true)
    await network.destroy(host)
    expect(existsSync(group)).toBe(false)
  })

  test.each(['process', 'process group'])('end when the %s that started them is killed', async (victim) => {
    const program = `
      const { startNetwork } = await import(${JSON.stringify(join(ROOT, 'test/helpers/hosts/network.ts'))})
      const host = await (await startNetwork()).start('zk1')
      console.log(await host.must('setsid sleep 1000 >/dev/null 2>&1 & readlink /proc/self/ns/net'))`
    const child = spawn(process.execPath, ['--input-type=module', '-e', program], {
      cwd: ROOT,
      stdio: ['ignore', 'pipe', 'inherit'],
      detached: true,
    })
    const namespace = String(await once(child.stdout, 'data')).trim()
    // The kernel reuses the numbers of namespaces, so only these processes count.
    const started = processesIn(namespace)
    const group = controlGroupOf(namespace)
    process.kill(victim === 'process' ? child.pid! : -child.pid!, 'SIGKILL')
    expect(started.length).toBeGreaterThan(2)
    await until('the host is gone', () => !processesIn(namespace).some((pid) => started.includes(pid)))
    await until('its control group is gone', async () => {
      // Nothing is left of a killed process group to remove it, so the next host does.
      if (victim === 'process group') {
        await using network = await startNetwork()
        await network.start('zk1')
      }
      return !existsSync(group)
    })
  })
})
