/*
 * The jobs of the Kubernetes guide in a real cluster, with a writing client and a second ensemble as the bystander.
 * ZKOPS_TEST_PACKAGE selects the zkops.
 */
import { expect, test } from 'vitest'
import { SKIP_LOAD_RULES } from '../../helpers/commands/health-check.ts'
import { startCluster } from '../../helpers/hosts/kubernetes/cluster.ts'
import { commandsUnder, yamlUnder } from '../../helpers/hosts/kubernetes/guide.ts'
import { installBystander, SITES, type Wanted } from '../../helpers/hosts/kubernetes/sites.ts'
import { describeInFull } from '../../helpers/hosts/suite.ts'
import { until } from '../../helpers/hosts/until.ts'

const OPTIONS = { timeout: 3_000_000 }
/** The events that the jobs cause are not faults. */
const HEALTH = `zkops health --timeout 20s ${SKIP_LOAD_RULES.join(' ')} disk-usage elections leader-changed restarted even-voters`

async function startSite(layout: keyof typeof SITES, nodes: number, first: Wanted) {
  await using stack = new AsyncDisposableStack()
  const cluster = stack.use(await startCluster({ nodes, tags: ['3.8', '3.9'] }))
  const deploy = SITES[layout](cluster)
  const [bystander] = await Promise.all([installBystander(cluster), deploy(first)])
  const undisturbed = await bystander()
  const witness = await cluster.startWitness([1, 2, 3])
  let jobs = 0
  stack.move()
  return {
    ...cluster,
    deploy,
    async expectIntact(size = 3): Promise<string> {
      await cluster.serving()
      for (let id = 1; id <= size; id++) {
        witness.writeThrough(id)
        expect(await witness.writes(120_000, id)).toBe(true)
        expect((await witness.read(id)).lost).toEqual([])
      }
      expect(await bystander()).toBe(undisturbed)
      const output = await cluster.type(HEALTH)
      expect(output).toContain(`OK: ${size} of ${size} voters synced`)
      return output
    },
    /** Runs a CronJob now, and returns its status and its log. */
    async runJob(cronJob: string): Promise<string> {
      const job = `job/run-${++jobs}`
      await cluster.kubectl(`create job run-${jobs} --from=cronjob/${cronJob}`)
      await cluster.shows(job, /Complete|Failed/)
      return cluster.type(`kubectl get ${job} --no-headers && kubectl logs ${job}`)
    },
  }
}

describeInFull.each(Object.keys(SITES))('%s', (layout) => {
  test('goes from three members to five and back', OPTIONS, async () => {
    await using site = await startSite(layout, 5, { release: '3.9' })
    for (const size of [4, 5, 4, 3]) {
      await site.deploy({ size })
      await site.expectIntact(size)
    }
  })

  test('gets an upgrade with a wrong tag first, a setting, a drained node and a new volume', OPTIONS, async () => {
    await using site = await startSite(layout, 4, { release: '3.8' })
    const { type, kubectl } = site
    const [checkUpgrade] = commandsUnder('Change a setting or the release')
    await type(checkUpgrade!)
    await site.deploy({ release: '3.9' }, async () => {
      const image = await kubectl("get sts/zk -o 'jsonpath={..image}'")
      const wrong = { spec: { template: { spec: { containers: [{ name: 'zookeeper', image: `${image}.99` }] } } } }
      await kubectl(`patch sts/zk --field-manager=helm -p '${JSON.stringify(wrong)}'`)
      await site.shows('pod zk-2', /ImagePull/)
      expect(await type(HEALTH, 1)).toMatch(/2 of 3 voters synced.*zookeeper:3\.8\.99/s)
      const [save, read] = commandsUnder('Save the evidence')
      for (const command of [save, read]) expect(await type(command, 1)).toMatch(/Likely cause\n.*server 3.*3\.8\.99/)
    })
    expect((await site.expectIntact()).match(/ 3\.9\.\d+ /g)).toHaveLength(3)

    await site.deploy({ maxClientCnxns: 77 })
    await site.expectIntact()
    expect((await type('zkops config get maxClientCnxns')).match(/77/g)).not.toBeNull()

    // The bystander is on node1.
    const nodeOf = (id: number) => kubectl(`get pod zk-${id - 1} -o 'jsonpath={.spec.nodeName}'`)
    const others = await Promise.all([1, 2, 3].map(nodeOf))
    const member = others.findIndex((node) => node !== 'node1') + 1
    const node = others[member - 1]!
    for (const command of commandsUnder('Drain a node'))
      await type(command.replace('NODE', node).replace('member 2', `member ${member}`))
    await site.expectIntact()
    expect(await nodeOf(member)).not.toBe(node)

    const volumeOf = () => kubectl("get pvc data-zk-1 -o 'jsonpath={.spec.volumeName}'")
    const lost = await volumeOf()
    for (const command of commandsUnder('Replace a lost volume')) await type(command)
    await site.expectIntact()
    expect(await volumeOf()).not.toBe(lost)
  })

  test('is watched and backed up by CronJobs, through a fault and its end', OPTIONS, async () => {
    await using site = await startSite(layout, 3, { release: '3.9' })
    const { type, kubectl, runJob } = site
    await site.deploy({ hasBackups: true })
    await site.operator.must('kubectl apply -f -', { user: 'admin', input: yamlUnder('Schedule a health check') })
    await type(`kubectl patch cronjob zk-health zk-age zk-backup -p '{"spec": {"suspend": true}}'`)
    // A busy machine can cause a warning, and an event is reported once.
    const passes = () => until('the check passes', async () => /Complete/.test(await runJob('zk-health')))
    await site.expectIntact()
    await passes()
    expect(await runJob('zk-age')).toMatch(/Complete.*OK/s)
    expect(await runJob('zk-backup')).toMatch(/Complete.*valid/s)

    // The server hangs.
    const pod = await site.pod('zk-2')
    await site.nodes.must('kill -STOP $(pgrep -x java --ns $(pod-pid default zk-2) --nslist net)')
    const alert = await runJob('zk-health')
    expect(alert).toMatch(/Failed.*new: health\..*server 3/s)
    expect(alert).not.toContain('ssh')
    await pod.kill()
    await site.serving()
    expect(await runJob('zk-health')).toMatch(/ended: health\..*server 3/)
    await passes()

    // The repository is lost, and comes back from a copy.
    const backups = `/volumes/${await kubectl("get pvc zk-backup -o 'jsonpath={.spec.volumeName}'")}`
    await site.nodes.must(`cp -a ${backups} /volumes/away && rm -r ${backups}/*`)
    expect(await runJob('zk-age')).toContain('Failed')
    expect(await runJob('zk-backup')).toContain('Failed')
    await site.nodes.must(`cp -a /volumes/away/. ${backups}/`)
    expect(await runJob('zk-age')).toContain('Complete')
    expect(await runJob('zk-backup')).toContain('Complete')
    await site.expectIntact()

    await type('zkops create /archived yes --execute')
    const restore =
      'cd $(mktemp -d) && zkops backup restore --repo /backups --output out --execute && zkops snapshot ls out /'
    await until('the write is archived', async () =>
      (await site.shell(`kubectl exec zk-0 -c backup -- sh -c '${restore}'`)).stdout.includes('archived'),
    )
  })
})
