/* The ensemble that the examples in the help describe: zk1 to zk3, with the znodes and files that they name. */
import { createOpensslCa } from '../certificates/quorum-tls.ts'
import { ENDLESS, type Example } from '../cli/example-places.ts'
import type { CliResult } from '../cli/run.ts'
import { shareSshConnections } from './containers.ts'
import { deployEnsemble } from './ensemble.ts'
import type { Host } from './host.ts'
import { PACKAGE } from './network.ts'

export type ExampleEnsemble = Awaited<ReturnType<typeof deployExampleEnsemble>>

/** The files that each example finds in its working directory. */
export const TEMPLATE = '/srv/examples'
const ZNODES = `create /app root
create /kafka
create /app/config retries=3
create /app/cache
create /app/cache/entry value
create /app/queue
create /app/queue/item-0000000001 job
delete /app/queue/item-0000000001
`

export async function deployExampleEnsemble() {
  const ensemble = await deployEnsemble({
    reconfig: true,
    memberZkops: PACKAGE,
    properties: { '4lw.commands.whitelist': '*', 'admin.enableServer': false },
    inventory: { backup: { repo: '/backup/zk' } },
  })
  const { operator } = ensemble
  const env = { ZKOPS_PASSWORD: (await operator.read('/home/admin/super.password')).trim() }
  let member = ensemble.host(1)

  /** Runs zkops as the operator, with the inventory. It must succeed. */
  const prepare = (args: string): Promise<string> => operator.must(`zkops ${args}`, { user: 'admin' })

  return {
    ...ensemble,
    prepare,
    /** Selects the host on which the examples without a target are typed. */
    logInTo(host: Host): void {
      member = host
    },
    async createZnodes(): Promise<void> {
      await shareSshConnections(ensemble)
      await member.must('zkops shell --execute', { input: ZNODES })
      // The canary leaves failed requests in the logs, which some examples select.
      await member.must('zkops health canary || [ $? = 1 ]')
      for (const host of [operator, member]) await host.must(`mkdir -p ${TEMPLATE} /backup && chown admin /backup`)
    },
    /** Creates the inputs on server 1, and copies them to the operator. */
    async createFiles(): Promise<void> {
      using ca = createOpensslCa()
      for (const host of ensemble.ids.map(ensemble.host)) {
        await host.write(`/etc/zookeeper/${host.name}.pem`, ca.issue(host.name, { address: host.address }))
        await host.write('/etc/zookeeper/ca.pem', ca.trustStore)
      }
      await member.must(`set -e; cd ${TEMPLATE}; mkdir configset peer zk-data
        echo '<config/>' >configset/solrconfig.xml
        cat /etc/zookeeper/zoo.cfg /etc/zookeeper/zoo.cfg.dynamic.* | grep -v ^dynamicConfigFile >zoo.cfg
        cp /etc/zookeeper/zk1.pem server.pem
        for id in 1 2 3 4; do echo "server.$id=zk$id:2888:3888;2181"; done >wanted.cfg
        cp /var/lib/zookeeper/version-2/snapshot.* /var/lib/zookeeper-log/version-2/log.* zk-data
        cp /var/lib/zookeeper-log/version-2/log.* peer
        zkops znode export /app --output app.jsonl
        zkops backup create --repo /backup/zk
        chown -R admin: .`)
      await copyToHost(member, operator, `${TEMPLATE} /backup/zk`)
    },
    /** Only the user of an inventory has a zkops.yaml. On a member, a line without --sudo is typed by root. */
    async type({ line, target }: Example): Promise<CliResult> {
      if (target === 'inventory') return operator.run(line, { user: 'admin' })
      const host = target === 'none' ? member : operator
      const user = host === member && !line.includes(' --sudo') ? 'root' : 'admin'
      const directory = (await host.must(`cd "$(mktemp -d)" && cp -r ${TEMPLATE}/. . && pwd`, { user })).trim()
      const running = host.spawn(`cd ${directory} && ${line === ENDLESS ? 'exec ' : ''}${line}`, { user, env })
      if (line === ENDLESS) await running.printed(/zk3/).finally(() => running.kill('SIGINT'))
      return running.result
    },
  }
}

/** Copies absolute paths, which then belong to the user admin. */
export async function copyToHost(from: Host, to: Host, paths: string): Promise<void> {
  const archive = await from.must(`tar -czP ${paths} | base64`)
  await to.must(`base64 -d | tar -xzP && chown -R admin: ${paths}`, { input: archive })
}
