/*
 * The files that a real start reads: all that the supervisor and its children open for reading or execute, as strace sees
 * them, and the unit's files, which systemd has read earlier. Only these are left out:
 *
 * - the data files below version-2, and files that the start has created itself;
 * - pseudo file systems: /proc, /sys, /dev and /run;
 * - the base system: Debian's essential and required packages, systemd, and whatever is read for an ssh login and for a
 *   unit that run a shell script without a server.
 */
import type { Layout } from '../deployments/model.ts'
import type { Host } from '../host.ts'
import { startServer, stopServer } from './real-start.ts'

const PSEUDO_OR_DATA = /^\/(proc|sys|dev|run)\/|\/version-2\//
const OPENED = /open(?:at)?\(.*", (O_[A-Z_|]+).* = \d+<(\/[^>]*)>$/
const EXECUTED = /execve\("(\/[^"]*)"/

const BASE_PACKAGES = `dpkg-query -W -f '\${binary:Package} \${Essential} \${Priority}\\n' |
  awk '/ (yes|required)( |$)/ { print $1 }' | xargs dpkg -L systemd | grep ^/`
const SCRIPT = 'bash -c "awk 1 /dev/null | sed p"'

/** Restarts the server under strace. Returns sorted paths without links. The server's user must be able to log in. */
export async function filesOfStart(host: Host, layout: Layout): Promise<readonly string[]> {
  await stopServer(host, layout)
  const base = await trace(host, async () => {
    await host.must(`runuser -u admin -- ssh -n ${layout.user}@localhost '${SCRIPT}'`)
    await host.must(`systemd-run -q --wait --uid ${layout.user} ${SCRIPT}`)
  })
  const read = await trace(host, async () => {
    const withoutDependents = layout.unit === undefined ? layout.start : `systemctl start ${layout.unit}`
    if (!(await startServer(host, layout, withoutDependents))) throw new Error('the traced server does not serve')
  })
  if (layout.dependents.length > 0) await host.must(layout.start)

  const packaged = (await host.must(BASE_PACKAGES)).split('\n')
  const leftOut = new Set(await regularFiles(host, [...base, ...packaged]))
  const files = await regularFiles(host, [...read, ...(await unitFiles(host, layout))])
  return files.filter((file) => !leftOut.has(file) && !PSEUDO_OR_DATA.test(file))
}

export async function unitFiles(host: Host, { unit }: Layout): Promise<readonly string[]> {
  if (unit === undefined) return []
  const paths = await host.must(`systemctl show -P FragmentPath -P DropInPaths ${unit}`)
  return regularFiles(host, paths.split(/\s+/))
}

/** Follows systemd, sshd and the agent, because each of them starts the server of some layout. */
async function trace(host: Host, action: () => Promise<void>): Promise<readonly string[]> {
  const services =
    'cd /sys/fs/cgroup/system.slice; grep -hs . ssh.service/cgroup.procs agent.service/cgroup.procs | sed "s/^/-p /"'
  const tracer = host.spawn(`exec strace -f -z -y -e trace=open,openat,execve -o /run/trace $(${services}) -p 1`)
  await tracer.printed(/Process 1 attached/)
  await action().finally(() => tracer.kill('SIGTERM'))
  await tracer.result

  const read = new Set<string>()
  const created = new Set<string>()
  for (const line of (await host.read('/run/trace')).split('\n')) {
    const [, flags = '', path = EXECUTED.exec(line)?.[1]] = OPENED.exec(line) ?? []
    if (path === undefined) continue
    if (flags.includes('O_CREAT')) created.add(path)
    if (!/O_WRONLY|O_PATH/.test(flags)) read.add(path)
  }
  return [...read.difference(created)]
}

async function regularFiles(host: Host, paths: readonly string[]): Promise<readonly string[]> {
  const input = paths.filter(Boolean).join('\0')
  const { stdout } = await host.run('xargs -0r realpath -qze | find -files0-from - -maxdepth 0 -type f', { input })
  return [...new Set(stdout.split('\n').filter(Boolean))].sort()
}
