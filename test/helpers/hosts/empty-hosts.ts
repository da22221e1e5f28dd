/* Hosts that have only Java and ZooKeeper, and an operator who installs ensembles on them with --install. */

import { equal } from 'node:assert/strict'
import { parse } from 'yaml'
import type { Host } from './host.ts'
import type { Network } from './network.ts'
import { installDebianPackage, installZooKeeper } from './server.ts'

export const LAYOUTS = {
  "Apache's archive": (host: Host) => installZooKeeper(host, '3.9'),
  "Debian's package": installDebianPackage,
}

/** Boots a host without Node, zkops or the user zookeeper. */
export async function emptyHost(network: Network, id: number, install = LAYOUTS["Apache's archive"]): Promise<Host> {
  const host = await network.start(`zk${id}`)
  await host.must('userdel zookeeper && umount /opt/node && rm -f /usr/local/bin/node /usr/bin/node /usr/bin/nodejs')
  await install(host)
  return host
}

/** The names, owners and contents of everything that an installation changes. */
export const installedFiles = (host: Host): Promise<string> =>
  host.must(
    `id zookeeper; find /etc/zookeeper /etc/systemd/system /var/lib/zookeeper* -printf '%p %u %m\\n' -type f -exec cksum {} + | sort`,
  )

export function operatorShell(operator: Host) {
  /** Runs a command line, expects its exit code and returns its output. */
  const type = async (line: string, expected = 0): Promise<string> => {
    const { exitCode, stdout, stderr } = await operator.run(line, { user: 'admin' })
    equal(exitCode, expected, `${line} exited with ${exitCode}\n${stdout}${stderr}`)
    return stdout + stderr
  }
  return {
    type,
    /** Runs the undo command in `output` as printed. */
    undo: (output: string, flags = '') => type(`${/^undo with: (.*)$/m.exec(output)![1]} ${flags}`),
    servers: async () =>
      parse(await type('cat zkops.yaml')).ensembles.prod.servers.map(
        ({ id, host }: Record<string, string>) => `${id}=${host}`,
      ),
    /** Kills zkops after the first remote command that matches `text`. All commands are recorded in ssh.log. */
    async killedAfter(args: string, text: string): Promise<void> {
      const ssh = `#!/bin/bash
        printf '%s\\n' "$*" >>ssh.log
        input=$(mktemp); cat >"$input"
        [ ! -e killed ] || exit 255
        if { printf '%s\\n' "$*"; [[ $* == *.stream* ]] || cat "$input"; } | grep -aqE -- "$TEXT"; then
          mkdir killed || exit 255
          /usr/bin/ssh "$@" <"$input" >/dev/null
          kill -9 "$ZKOPS_PID"; exit 255
        fi
        exec /usr/bin/ssh "$@" <"$input"`
      await operator.write('shims/ssh', ssh, 'admin')
      const line = `chmod +x shims/ssh; rm -rf killed; PATH=$PWD/shims:$PATH ZKOPS_PID=$$ exec zkops ${args} --execute`
      const { exitCode, stdout, stderr } = await operator.run(line, { user: 'admin', env: { TEXT: text } })
      equal(exitCode, null, stdout + stderr)
    },
  }
}
