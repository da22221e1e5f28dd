import { execFileSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { startSshd } from '../test/helpers/programs/sshd.ts'
import { startDeployment } from '../test/helpers/servers/deployment.ts'
import { generateTree } from './generate-tree.ts'
import type { BenchOptions } from './main.ts'
import { type Command, runInTurn, SLOW_ROUNDS } from './measure.ts'
import { atMost, type Row, slower } from './rows.ts'

/** For each megabyte of logs. */
const [ZNODES, TXNS] = [100, 3_200]

/** Resyncs a running member. Each of the three has its own sshd. */
async function loginsRow(): Promise<Row> {
  await using deployment = await startDeployment()
  const hostOf = (id: number) => startSshd(join(deployment.dir, `ssh${id}`), process.env.PATH!)
  await using first = await hostOf(1)
  await using second = await hostOf(2)
  await using third = await hostOf(3)
  deployment.writeInventory({ exec: `ssh -F ${deployment.dir}/ssh{id}/ssh_config member` })
  const { exitCode, stdout, stderr } = await deployment.shell(
    'zkops data repair --member 1 --remedy data.resync --execute',
  )
  if (exitCode !== 0) throw new Error(`the repair exited with ${exitCode}: ${stdout}${stderr}`)
  const logins = Math.max(...[first, second, third].map((sshd) => sshd.logins()))
  return atMost('data repair of a running member, most logins to a host', logins, 1, 'logins')
}

/** Truncates the damaged log of a real server through ssh on loopback, against scp, the local repair and a restart. */
export async function* repair(_root: string, { megabytes }: BenchOptions): AsyncGenerator<Row> {
  yield await loginsRow()
  await using deployment = await startDeployment({ members: 0 })
  const { dir, executor } = deployment
  const { config, dataDir, clientHost, ports } = deployment.member(1)
  await using sshd = await startSshd(join(dir, 'ssh'), process.env.PATH!, { hasBanners: false })
  const inShell = (line: string): Command => [
    'bash',
    '-ec',
    `cd ${dir}; export PATH=$PWD/bin:$PATH XDG_STATE_HOME=$PWD/state; ${line}`,
  ]
  const run = (line: string): string => execFileSync('bash', inShell(line).slice(1), { encoding: 'utf8' })
  const [stop, restart] = [executor.stop, executor.restart].map((command) => command.replace('{id}', '1'))
  const sentMegabytes = (): number => readFileSync(join(dir, 'sent')).length / 1e6
  writeFileSync(join(dir, 'exec'), `printf %s "$1" >>${dir}/sent; tee -a ${dir}/sent | ${sshd.ssh} member "$1"`)
  writeFileSync(join(dir, '1/java.env'), "SERVER_JVMFLAGS='-Xmx2g -XX:TieredStopAtLevel=4'\n")
  deployment.writeInventory({ exec: `sh ${dir}/exec` })

  run(`${stop}; : >${dataDir}/version-2/currentEpoch; zkops epoch repair --member 1 --no-start --execute`)
  yield atMost('epoch repair of a member, bytes sent', sentMegabytes(), 1, 'MB')

  await generateTree(join(dir, 'damaged'), ZNODES * megabytes, TXNS * megabytes)
  run(
    'log=$(ls damaged/version-2/log.*); yes | dd of=$log bs=1 count=99 seek=$(($(stat -c %s $log) - 9999)) conv=notrunc status=none',
  )
  const reset = (): void => void run(`${stop}; rm -rf copy ${dataDir}; cp -al damaged ${dataDir}; sync`)
  reset()
  const flags = '--zookeeper 3.9 --remedy log.truncate'
  const [consent] = /--accept-loss --confirm \S+/.exec(
    run(`: >sent; zkops data repair ${config} ${flags} --dry-run || :`),
  )!
  const serves = `(exec 3<>/dev/tcp/${clientHost}/${ports.client}; echo srvr >&3; grep -q Mode <&3)`
  const byHand = [
    `${sshd.ssh.replace('ssh', 'scp')} -rq member:${dataDir}/version-2 copy`,
    `zkops data repair ${config} ${flags} ${consent} --execute`,
    `${sshd.ssh} member ${restart}`,
    `until ${serves}; do sleep 0.2; done`,
  ]
  const commands = [`zkops data repair --member 1 ${flags} ${consent} --execute`, byHand.join('; ')].map(inShell)
  const [remote, local] = runInTurn(commands, SLOW_ROUNDS, { after: reset, warmUp: false })
  yield slower(`data repair of a member's ${megabytes} MB : scp, a local repair and a restart`, remote!, local!, 1.3)
  const [own, peer] = [remote!, local!].map((runs) => Math.max(...runs.map(({ peakMiB }) => peakMiB)))
  yield atMost(`the same, memory (${own!.toFixed(0)} MiB)`, own! / peer!, 1.1, 'x')
  yield atMost('the same, bytes sent', sentMegabytes() / SLOW_ROUNDS, 1, 'MB')
}
