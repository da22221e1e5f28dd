/* Grows and shrinks the generated StatefulSet under a writing client. Kubernetes is a stand-in; the servers are real. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { planGenerate } from '../../../src/operations/config/generate/generate.ts'
import { shellWords } from '../../../src/support/shell-words.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { startNetwork } from '../../helpers/hosts/network.ts'
import { NAME, resolvePods } from '../../helpers/hosts/pods.ts'
import { StatefulSetStandIn } from '../../helpers/hosts/statefulset.ts'
import { describeOnHosts } from '../../helpers/hosts/suite.ts'
import { until } from '../../helpers/hosts/until.ts'
import { startWitness } from '../../helpers/hosts/witness.ts'

const PASSWORD = 'test-password'
const STATUS = `kubectl rollout status statefulset ${NAME}`
const WRITE_TIMEOUT_MS = 120_000
const idsUpTo = (size: number) => Array.from({ length: size }, (_, i) => i + 1)

/** Deploys three members, and watches their writes and leaders from then on. */
async function deploy({ reconfig = false } = {}) {
  const root = mkdtempSync(join(tmpdir(), 'zkops-statefulset-'))
  process.env.XDG_CONFIG_HOME = root
  const network = await startNetwork()
  const pods = new StatefulSetStandIn(network)
  const operator = reconfig ? await network.start('operator') : undefined
  if (operator !== undefined) await resolvePods(operator)

  const generate = async (size: number, directory = 'members') => {
    const { change, next } = planGenerate({
      profile: 'small',
      servers: idsUpTo(size).map((id) => `${id}=host${id}`),
      output: join(root, directory),
      zookeeper: undefined,
      facts: {},
      set: ['preAllocSize=1024'],
      detect: false,
      name: NAME,
      dataDir: '/var/lib/zookeeper',
      logDir: undefined,
      confDir: '/etc/zookeeper',
      zookeeperHome: '/opt/zookeeper',
      extras: ['kubernetes'],
      superuser: reconfig ? { user: 'super', password: PASSWORD } : undefined,
    })
    await change.apply()
    return next
  }
  const shell = async (line: string) => {
    for (const command of line.split(' && ')) {
      const [program, ...words] = shellWords(command).words
      if (program === 'kubectl') await pods.kubectl(...words)
      else await zkops(command)
    }
  }
  /** The operator's host has no kubectl, but reaches the pods directly. */
  const zkops = async (command: string) => {
    const inventory = join(root, 'members/zkops.yaml')
    const direct = readFileSync(inventory, 'utf8').replace(/^ +(via|exec|restart|logs|config):.*\n/gm, '')
    await operator!.write('/root/zkops.yaml', direct)
    const line = `${command.replace(inventory, '/root/zkops.yaml')} --execute`
    await operator!.must(line, { env: { ZKOPS_PASSWORD: PASSWORD } })
  }
  const leader = () => until('there is a leader', async () => (await pods.leaders())[0])
  const restart = (ordinal: number) => shell(`kubectl delete pod ${NAME}-${ordinal} && ${STATUS}`)

  const [start, endPermission] = await generate(3)
  for (const step of [start!, endPermission!]) await shell(step.replace(/^.*?: /, ''))
  const witness = await startWitness(network, idsUpTo(3))

  const rivals = new Set<string>()
  let watching = true
  const watcher = (async () => {
    for (; watching; await sleep(200)) {
      // The pods answer at different times, so a handover can look like two leaders in a single sample.
      const seen = await pods.leaders()
      if (seen.length > 1 && `${await pods.leaders()}` === `${seen}`) rivals.add(`${seen}`)
    }
  })()

  return {
    root,
    pods,
    witness,
    rivals,
    generate,
    shell,
    leader,
    restart,
    /** Applies manifests that were generated in an empty directory. */
    async applyFromElsewhere(size: number) {
      await generate(size, `elsewhere-${size}`)
      await shell(`kubectl apply -f ${root}/elsewhere-${size}/kubernetes && ${STATUS}`)
    },
    /** A rolling update takes the highest pod first, so this is the leader that it handles worst. */
    async makeLeader(ordinal: number) {
      for (let current = await leader(); current !== ordinal; current = await leader()) await restart(current)
    },
    /** Follows one of the steps that config generate printed. */
    async follow(step: string) {
      if (step.startsWith('Delete server.')) return
      const [, instruction, command] = /^(.*?): (.*)$/.exec(step)!
      if (!command!.includes('POD')) return shell(command!)
      const named = [...instruction!.matchAll(/-(\d)/g)].map(([, ordinal]) => Number(ordinal))
      const leading = await leader()
      const followers = instruction!.includes('the leader last') ? named.filter((one) => one !== leading) : []
      for (const ordinal of [...followers, ...named.filter((one) => one === leading)]) {
        await shell(command!.replace('POD', `${NAME}-${ordinal}`))
      }
    },
    /** Each of these members accepts writes, has all acknowledged ones, and reports the same voters. */
    async expectIntact(size: number, voters = size) {
      for (const id of idsUpTo(size)) witness.writeThrough(id)
      for (const id of idsUpTo(size)) {
        expect(await witness.writes(WRITE_TIMEOUT_MS, id)).toBe(true)
        const read = await witness.read(id)
        expect(read.lost).toEqual([])
        expect(reconfig ? read.voters : await pods.voters(id - 1)).toEqual(idsUpTo(voters))
      }
      expect([...rivals]).toEqual([])
    },
    async [Symbol.asyncDispose]() {
      watching = false
      await watcher
      await network[Symbol.asyncDispose]()
      rmSync(root, { recursive: true })
    },
  }
}

describeOnHosts('the generated StatefulSet', () => {
  test('applying five members over three stops the rollout, and an evicted pod keeps its server list', async () => {
    await using set = await deploy()
    if (FULL) await set.makeLeader(2)
    await expect(set.applyFromElsewhere(5)).rejects.toThrow(/pod 4: exited: .*from 1,2,3 to 1,2,3,4,5 in one step/)
    expect(await set.pods.settled(3)).toContain('Member 4 does not start')
    await set.shell(`kubectl delete pod ${NAME}-2`)
    expect(await set.pods.settled(2)).toContain('not ready: Member 3 keeps its previous server list')
    await set.expectIntact(3)
    if (!FULL) return
    await set.applyFromElsewhere(3)
    await set.expectIntact(3)
  })

  test.runIf(FULL)('without that check, the same update gives two leaders', async () => {
    await using set = await deploy()
    await set.makeLeader(2)
    set.pods.env = { ACCEPT_VOTERS: '1,2,3,4,5' }
    await set.generate(5, 'elsewhere')
    await set.shell(`kubectl apply -f ${set.root}/elsewhere/kubernetes`)
    for (const ordinal of [3, 4]) await set.pods.settled(ordinal)
    await set.shell(`kubectl delete pod ${NAME}-2`)
    await until('there are two leaders', () => set.rivals.size > 0)
    expect(await set.pods.leaders()).toHaveLength(2)
  })

  test.runIf(FULL)(
    'scales from three members to five and back with the printed steps',
    { timeout: 1_200_000 },
    async () => {
      await using set = await deploy()
      await set.makeLeader(2)
      for (const size of [4, 5, 4, 3]) {
        for (const step of await set.generate(size)) await set.follow(step)
        await set.restart(size - 1)
        await set.expectIntact(size)
      }
    },
  )

  test.runIf(FULL)('safe steps lose nothing in a plain rolling update, and a stalled one can be resumed', async () => {
    await using set = await deploy()
    await set.makeLeader(2)
    await set.generate(4)
    await set.shell(`kubectl apply -f ${set.root}/members/kubernetes`)
    await set.pods.settled(3)
    // Members 1 and 2 elect a leader by the old list, which is too few votes for 3 and 4 to accept by the new one.
    await set.shell(`kubectl delete pod ${NAME}-2`)
    await until('pod 2 takes part in an election', () => set.pods.log(2).includes('Notification: my state:LOOKING'))
    expect(await set.witness.writes(WRITE_TIMEOUT_MS)).toBe(true)
    await set.shell(`kubectl delete pod ${NAME}-1 && kubectl delete pod ${NAME}-0 && ${STATUS}`)
    await set.expectIntact(4)
    for (const size of [5, 4, 3]) {
      await set.applyFromElsewhere(size)
      await set.expectIntact(size)
    }
  })

  test.runIf(FULL)('applying three members over five stops the rollout', async () => {
    await using set = await deploy()
    for (const size of [4, 5]) for (const step of await set.generate(size)) await set.follow(step)
    await expect(set.applyFromElsewhere(3)).rejects.toThrow(/pod 2: not ready: .*from 1,2,3,4,5 to 1,2,3 in one step/)
    expect((await set.witness.read(1)).lost).toEqual([])
  })

  test.runIf(FULL)(
    'scales with reconfig, and a pod that is not a member can restart',
    { timeout: 1_200_000 },
    async () => {
      await using set = await deploy({ reconfig: true })
      const [apply, add] = await set.generate(5)
      await set.follow(apply!)
      await set.restart(3)
      await set.expectIntact(5, 3)
      await set.follow(add!)
      await set.restart(4)
      await set.expectIntact(5)
      const [remove, shrink] = await set.generate(3)
      await set.follow(remove!)
      await set.restart(4)
      await set.follow(shrink!)
      await set.restart(await set.leader())
      await set.expectIntact(3)
    },
  )
})
