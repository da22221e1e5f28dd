/* Adds members to a deployment by running the commands of docs/guides/add-a-member.md. */

import { expect } from 'vitest'
import { quoted } from '../../../src/support/shell-words.ts'
import { commandsOfGuide } from '../documents/examples.ts'
import type { Deployment } from './deployment.ts'

const [, , , INSTALL, ...BY_HAND] = commandsOfGuide('add-a-member')
/** The guide's commands without --install assume an inventory and a password. Servers on loopback have no ssh address. */
const PREPARATIONS = [
  "zkops config inventory init --ensemble prod --connect zk1:2181 --exec 'ssh {host}' --restart 'systemctl restart zookeeper' --member-config /etc/zookeeper/zoo.cfg",
  '(umask 077; set -C; head -c 24 /dev/urandom | base64 > super.password)',
]

export const GUIDE_INSTALL = INSTALL
export const GUIDE_COMMANDS = [...PREPARATIONS, ...BY_HAND]

export const LOGIN = '--auth-user super --password-file super.password'

export function guideRunner(deployment: Deployment) {
  const { executor, member } = deployment
  /** Runs a command line, expects its exit code and returns its output. */
  const run = async (line: string, expected = 0): Promise<string> => {
    const { exitCode, stdout, stderr } = await deployment.shell(line)
    expect(exitCode, `${line}\n${stdout}${stderr}`).toBe(expected)
    return stdout + stderr
  }
  /** The guide's command that starts with `start`, with the hosts and paths of the deployment and of joiner `id`. */
  const guide = (start: string, id = 4): string => {
    const { host, ports, dataDir } = member(id)
    const line = GUIDE_COMMANDS.find((command) => command.startsWith(start))!
      .replace('zk1:2181', member(1).connect)
      .replace(/'ssh .*?'/, quoted(executor.exec))
      .replace(/'systemctl .*?'/, quoted(executor.restart))
      .replace('/etc/zookeeper/zoo.cfg', quoted(executor.config))
      .replace(
        '4 --server zk4:2888:3888',
        `${id} --server ${host}:${ports.quorum}:${ports.election} --data-dir ${dataDir}`,
      )
      .replace(/(?<=--output )joiner/, `joiner${id}`)
    expect(line).not.toMatch(/\b(zk\d:|ssh |systemctl )/)
    return line
  }
  /** These servers run on this machine, where install.sh must not run. The tests on separate hosts run it. */
  const startJoiner = async (id: number): Promise<void> => {
    const { dir, dataDir } = member(id)
    await run(`mkdir -p ${dataDir} && cp joiner${id}/* ${dir} && cp joiner${id}/myid ${dataDir}`)
    await deployment.start(id)
  }
  return {
    run,
    guide,
    startJoiner,
    enable: `${guide('zkops reconfig enable')} --settle 200ms --execute`,
    /** Generates, installs and starts a joiner. Returns the output of `config joiner`. */
    async join(id: number, following: 'guide' | 'next steps' = 'guide'): Promise<string> {
      const command = guide('zkops config joiner', id)
      // The only ensemble of zkops.yaml does not have to be named.
      const output = await run(`${following === 'guide' ? command : command.replace(' --ensemble prod', '')} --execute`)
      await startJoiner(id)
      await deployment.serving(id)
      return output
    },
    /** Runs the undo command in `output` as printed, with the confirmation that a script needs. */
    undo: (output: string, flags = '--execute'): Promise<string> =>
      run(`${/^undo with: (.*)$/m.exec(output)![1]} ${flags}`),
    async voters(target = ''): Promise<readonly number[]> {
      const { stdout } = await deployment.shell(`zkops reconfig show --json ${target}`)
      const { servers } = JSON.parse(stdout) as { servers: { id: number; role: string }[] }
      return servers.flatMap(({ id, role }) => (role === 'participant' ? [id] : []))
    },
  }
}
