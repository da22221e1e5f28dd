/*
 * docs/guides/compose.md under the real Docker and Compose, with a writing client and a second project as the bystander.
 * The operator takes no step that zkops or the guide has not printed. ZKOPS_TEST_PACKAGE selects the zkops.
 */
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest'
import { parse } from 'yaml'
import { RecordedPage } from '../../helpers/documents/recorded-page.ts'
import { commandOf, composeOperator, stepsIn } from '../../helpers/hosts/compose-operator.ts'
import { deployOnOneEngine, type Project, startBystander } from '../../helpers/hosts/compose-project.ts'
import { installSendmail, runCron } from '../../helpers/hosts/cron.ts'
import { askContainer } from '../../helpers/hosts/engine.ts'
import { type Network, startNetwork } from '../../helpers/hosts/network.ts'
import { describeInFull } from '../../helpers/hosts/suite.ts'
import { startWitness, type Witness } from '../../helpers/hosts/witness.ts'

const TIMEOUT_MS = 900_000
const RELEASE = '3.9.5'
const SMALL_STACK = `--zookeeper ${RELEASE} --heap 96m --jvm-flag=-XX:+UseSerialGC --jvm-flag=-XX:TieredStopAtLevel=1`

describeInFull('the Compose guide', () => {
  describe('a handwritten file', { timeout: TIMEOUT_MS }, () => {
    const page = new RecordedPage('docs/guides/compose.md')
    let network: Network
    let project: Project
    let witness: Witness
    let operator: ReturnType<typeof composeOperator>
    let readBystander: Project['bystander']
    let bystander: string
    let ids = [1, 2, 3]

    /** Runs the next example that starts with `start`. The `flags` answer the question that a terminal would ask. */
    async function example(start: string, flags = '', exitCode = 0): Promise<string> {
      const command = page.pending().find((line) => line.startsWith(start))!
      const output = await operator.type(`${command} ${flags}`, exitCode)
      page.expectOutput(command, output)
      return output
    }
    const edits = (output: string) => stepsIn(output).filter((step) => commandOf(step) === undefined)
    const listedIds = async () =>
      parse(await operator.type('cat zkops.yaml')).ensembles.main.servers.map(({ id }) => id)
    const answers = (word: string) => Promise.all(ids.map((id) => project.ask(id, word)))

    /** The guide's way to remove a leader. */
    async function makeFollower(id: number): Promise<void> {
      if (!(await project.ask(id, 'srvr')).includes('Mode: leader')) return
      await operator.type(`zkops restart --member ${id} --execute`)
    }

    beforeAll(async () => {
      network = await startNetwork()
      project = await deployOnOneEngine(network, { releases: [RELEASE], isPlain: true })
      operator = composeOperator(project.operator, 'shop', (service) => project.serving(Number(service.slice(2))))
      await installSendmail(project.operator)
      // The bystander has the same service names, so the address is saved first.
      const [init] = page.pending()
      expect(page.compare(init, await operator.type(`${init} --execute`))).toBeUndefined()
      readBystander = await startBystander(project.operator, `zookeeper:${RELEASE}`)
      bystander = await readBystander()
      witness = await startWitness(network, ids)
    }, TIMEOUT_MS)
    afterAll(() => network?.[Symbol.asyncDispose]())
    afterEach(async () => {
      // The witness has no address for the later members, which are compared with these.
      for (const id of [1, 3]) expect(await witness.read(id)).toEqual({ lost: [], voters: ids })
      expect(await witness.writes(60_000)).toBe(true)
      const last = `/witness/${witness.names().at(-1)}`
      for (const id of ids) await operator.type(`zkops stat ${last} -c docker://${project.containerOf(id)}`)
      expect(await listedIds()).toEqual(ids)
      expect(await readBystander()).toBe(bystander)
    }, TIMEOUT_MS)

    test('a setting and the heap', async () => {
      await operator.follow(edits(await example('zkops config set', '--execute', 5)))
      await operator.follow(edits(await example('zkops heap', '--execute', 5)))
      await example('zkops restart', '--settle 1s --execute')
      for (const answer of await answers('conf')) expect(answer).toContain('maxClientCnxns=100')
      for (const id of ids) {
        const commandLine = await operator.type(`docker exec ${project.containerOf(id)} cat /proc/1/cmdline`)
        expect(commandLine.match(/-Xmx\w+/g)!.at(-1)).toBe('-Xmx96m')
      }
    })

    test('the jobs of cron report a removed container, which comes back without its volumes', async () => {
      const jobs = await example('zkops config generate --with cron', '--execute')
      for (const step of stepsIn(jobs).slice(0, 2)) await operator.type(commandOf(step)!)
      for (const job of ['backup-engine', 'backup-age', 'backup-expire', 'purge-engine']) {
        expect(await runCron(project.operator, `zkops-${job}-shop`), job).toBe('')
      }

      await operator.type('docker compose rm --stop --force zk2 && docker volume rm shop_data2 shop_log2')
      await project.serving(1, 3)
      const up = / up --detach --no-deps zk2$/m
      expect(await runCron(project.operator, 'zkops-health-shop')).toMatch(up)
      expect(await runCron(project.operator, 'zkops-backup-engine-shop')).not.toContain('error')
      expect(await operator.type('zkops data repair --member 2', 4)).toMatch(up)
      expect(await operator.type('zkops health -c docker://shop-zk1-1', 1)).toMatch(up)
      await operator.follow(stepsIn(await example('zkops diagnose', '', 1)).slice(0, 1))
      expect((await witness.read(2)).lost).toEqual([])
    })

    test('an addition', async () => {
      await operator.follow(stepsIn(await example('zkops reconfig add', '--execute', 5)))
      ids = [1, 2, 3, 4]
    })

    test('a replacement of a member that is gone', async () => {
      await operator.type('docker compose rm --stop --force zk2')
      await project.serving(1, 3, 4)
      await operator.follow(stepsIn(await example('zkops reconfig replace', '--execute', 5)))
      ids = [1, 3, 4, 5]
    })

    test('a removal, after which the file alone starts the new membership', async () => {
      await makeFollower(4)
      await operator.follow(stepsIn(await example('zkops reconfig remove', '--execute')))
      ids = [1, 3, 5]
      await operator.type('docker compose down && docker compose up --detach')
      await project.serving(...ids)
      expect((await operator.type('docker compose ps --services')).match(/zk\d/g)).toEqual(['zk1', 'zk3', 'zk5'])
      expect(await operator.type('zkops reconfig show')).not.toMatch(/zk[24]/)
    })

    test('the jobs of systemd, and those of cron after the members have changed', async () => {
      const generate = 'zkops config generate --with timer --repo /srv/timed --name timed --output timers --execute'
      const [backup, install] = stepsIn(await operator.type(generate)).map(commandOf)
      await operator.type(backup!)
      expect((await operator.type(install!)).match(/^Installed /gm)).toHaveLength(5)

      const written = witness.names().at(-1)
      await runCron(project.operator, 'zkops-backup-engine-shop')
      await project.operator.must('systemctl start zkops-backup-engine-timed.service')
      for (const repo of ['backups', 'timed']) {
        await operator.type(`zkops backup restore --repo /srv/${repo} --output restored-${repo} --execute`)
        expect(await operator.type(`zkops snapshot ls restored-${repo} /witness`)).toContain(written)
      }
      expect(await runCron(project.operator, 'zkops-health-shop')).not.toMatch(/CRITICAL|not expected|error:/)
    })

    test('two generated stacks run side by side', async () => {
      // The handwritten project publishes 2181 only on other addresses. The reason for the MTU is in files/engine/install.sh.
      for (const name of ['live', 'staging']) {
        const labels = `--label com.docker.compose.project=${name} --label com.docker.compose.network=default`
        await operator.type(`docker network create -o com.docker.network.driver.mtu=1200 ${labels} ${name}_default`)
      }
      const generate =
        'zkops config generate --profile small --server zk1,zk2,zk3 --with compose --name live --output live'
      const live = stepsIn(await operator.type(`${generate} ${SMALL_STACK} --execute`)).map(commandOf)
      for (const command of live.slice(0, 2)) await operator.type(command!)

      const [allow, start] = stepsIn(await example('zkops config generate --profile', `${SMALL_STACK} --execute`)).map(
        commandOf,
      )
      await operator.type(allow!)
      expect(await operator.type(start!, 1)).toMatch(/address already in use|port is already allocated/)
      await operator.type("printf 'ZK_PORT_%s=1218%s\\n' 1 1 2 2 3 3 >staging/compose/.env")
      await operator.type(start!.replace(' --no-recreate', ''))

      await operator.type('zkops create /only staging -c 127.0.0.1:12181 --execute')
      expect(await operator.type('zkops ls / --inventory staging/zkops.yaml')).toContain('only')
      expect(await operator.type('zkops ls / -c 127.0.0.1:2181')).not.toContain('only')
      for (const name of ['live-1', 'staging-1'])
        expect(await askContainer(project.operator, name, 'srvr')).toContain('Mode: ')
      expect(page.pending()).toEqual([])
    })
  })
})
