/* The examples in the help that use this host, an address or an inventory, typed as they are printed. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { expectExampleResult } from '../helpers/assertions/example.ts'
import { type Example, examplesIn } from '../helpers/cli/example-places.ts'
import { FULL } from '../helpers/fixtures/fixtures.ts'
import { copyToHost, deployExampleEnsemble, type ExampleEnsemble, TEMPLATE } from '../helpers/hosts/example-ensemble.ts'
import type { Host } from '../helpers/hosts/host.ts'
import { PACKAGE } from '../helpers/hosts/network.ts'
import { installZooKeeper } from '../helpers/hosts/server.ts'
import { describeOnHosts } from '../helpers/hosts/suite.ts'
import { evenlySpaced } from '../helpers/runner/sample.ts'

interface State {
  readonly name: string
  /** Matches the examples that are meant for this state. The last state that matches is used. */
  readonly examples: RegExp
  arrange(): Promise<unknown>
}

const EXAMPLES = examplesIn('hosts')
const DATA = '/var/lib/zookeeper /var/lib/zookeeper-log'
const NEW_MEMBERS = '--server 11=zk11 12=zk12 13=zk13'
const SAMPLE_SIZE = 12

let ensemble: ExampleEnsemble
let newMember: Host

async function stopFirstMember(damage: string): Promise<void> {
  await ensemble.stop(1)
  await ensemble.host(1).must(damage)
  await ensemble.leader(2, 3)
  await ensemble.serving(2, 3)
}

/** The examples replace and move server 2, which is refused while it leads. */
async function letServer2Follow(): Promise<void> {
  if ((await ensemble.leader()) !== 2) return
  await ensemble.stop(2)
  await ensemble.leader(1, 3)
  await ensemble.start(2)
  await ensemble.serving()
}

/** Each state follows from the one before it, and from its examples. */
const STATES: readonly State[] = [
  { name: 'healthy', examples: /./, arrange: async () => {} },
  {
    name: 'without snapshots on server 1',
    examples: /data seed/,
    arrange: () => stopFirstMember(`tar -cPf data.tar ${DATA} && rm /var/lib/zookeeper/version-2/snapshot.*`),
  },
  {
    name: 'with new disks on server 1',
    examples: /data init/,
    arrange: () => ensemble.host(1).must(`find ${DATA} -mindepth 1 -delete`),
  },
  {
    name: 'with a damaged epoch file on server 1',
    examples: /(data|epoch) repair/,
    arrange: () => ensemble.host(1).must('tar -xPf data.tar && : >/var/lib/zookeeper/version-2/currentEpoch'),
  },
  { name: 'after that repair', examples: /data undo|(roll|data purge) .*--execute/, arrange: () => ensemble.serving() },
  {
    name: 'beside two empty hosts',
    examples: /server\.4=zk4 .*--install/,
    async arrange() {
      await letServer2Follow()
      for (const id of [4, 5]) await installZooKeeper(await ensemble.addHost(id), '3.9')
    },
  },
  {
    name: 'with quorum TLS',
    examples: /health certs|roll tls --off/,
    arrange: () =>
      ensemble.prepare(
        "roll tls --key-store '/etc/zookeeper/{host}.pem' --trust-store /etc/zookeeper/ca.pem --settle 1s --execute",
      ),
  },
  {
    name: 'with a server that waits to join',
    examples: /reconfig (add|address|replace|apply) (?!.* --install)/,
    async arrange() {
      await letServer2Follow()
      await ensemble.startJoiner(4)
      await ensemble.serving(4)
    },
  },
  { name: 'with four voters', examples: /reconfig (remove|scale 3|role 4 observer)/, arrange: async () => {} },
  {
    name: 'with an observer',
    examples: /reconfig role 4 participant/,
    arrange: () => ensemble.prepare('reconfig role 4 observer --execute'),
  },
  {
    name: 'with one survivor',
    examples: /recover (plan|apply)/,
    async arrange() {
      await ensemble.stop(1, 2, 3, 4)
      const guess = await ensemble.zkops(`recover plan ${NEW_MEMBERS} --install -c ssh://zk1 --sudo`)
      expect(guess).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('--member 1,2,3') })
      await ensemble.onHosts([2, 3, 4], `find ${DATA} -type f ! -name myid -delete`)
      for (const id of [11, 12, 13]) {
        const host = await ensemble.network.start(`zk${id}`, { zkops: PACKAGE })
        await installZooKeeper(host, '3.9')
        if (id === 11) newMember = host
      }
    },
  },
  {
    name: 'after the recovery',
    examples: /recover verify/,
    async arrange() {
      await ensemble.prepare(
        `recover apply ${NEW_MEMBERS} --output ${TEMPLATE}/recovered --install -c ssh://zk1 --sudo --execute --confirm zk1`,
      )
      await copyToHost(ensemble.operator, newMember, TEMPLATE)
      ensemble.logInTo(newMember)
    },
  },
]

const isChange = ({ line }: Example): boolean => line.includes(' --execute')

/** The previews come first, so that a change does not remove what they show. */
function examplesOf(state: State): readonly Example[] {
  const own = EXAMPLES.filter(({ line }) => state === STATES.findLast(({ examples }) => examples.test(line)))
  return [...own.filter((example) => !isChange(example)), ...own.filter(isChange)]
}

describeOnHosts('the examples on an ensemble', () => {
  beforeAll(async () => {
    ensemble = await deployExampleEnsemble()
    await ensemble.createZnodes()
    await ensemble.createFiles()
  })
  afterAll(() => ensemble?.[Symbol.asyncDispose]())

  describe.each(FULL ? STATES : STATES.slice(0, 1))('$name', (state) => {
    beforeAll(async () => void (await state.arrange()))
    const examples = FULL ? examplesOf(state) : evenlySpaced(examplesOf(state), SAMPLE_SIZE)

    test.for(examples.map((example) => [example.line, example] as const))('%s', async ([, example]) =>
      expectExampleResult(example, await ensemble.type(example)),
    )
  })
})
