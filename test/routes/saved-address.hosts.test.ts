/* Every command that takes a target gives the same result through an address as through the inventory saved from it. */
import { appendFileSync } from 'node:fs'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import type { CliResult } from '../helpers/cli/run.ts'
import { FULL } from '../helpers/fixtures/fixtures.ts'
import { type Bystander, startBystander } from '../helpers/hosts/bystander.ts'
import { shareSshConnections } from '../helpers/hosts/containers.ts'
import { deployEnsemble, type HostEnsemble } from '../helpers/hosts/ensemble.ts'
import { placeInventory, sshAddress } from '../helpers/hosts/route.ts'
import { describeOnHosts } from '../helpers/hosts/suite.ts'
import { CONFIG, EXCEPTIONS, EXPORT, REPOSITORY, TARGET_COMMANDS, type TargetCommand } from './commands.ts'
import { comparable } from './comparable.ts'

const ADDRESS = sshAddress(1)
const CREDENTIALS = '--auth-user super --password-file /home/admin/super.password'
/** Under load, a rule may fire in one of two runs, whereas a difference between the routes persists. */
const RETRIES = 2
const [USAGE, BUG] = [2, 70]
const { ZKOPS_TEST_TRANSCRIPT: TRANSCRIPT } = process.env

let ensemble: HostEnsemble
let bystander: Bystander

/** Each route has a working directory and a state directory of its own. */
async function zkops(directory: 'address' | 'saved', args: string): Promise<CliResult> {
  const line = `cd ${directory} && XDG_STATE_HOME=$PWD/state exec zkops ${args}`
  const result = await ensemble.operator.run(line, { user: 'admin', input: 'ls /\n' })
  if (TRANSCRIPT) appendFileSync(TRANSCRIPT, `${JSON.stringify({ directory, args, ...result })}\n`)
  return result
}

async function prepare(args: string): Promise<void> {
  const { exitCode, stdout, stderr } = await zkops('saved', args)
  expect(exitCode, `${args}\n${stdout}${stderr}`).toBe(0)
}

function byBothRoutes({ args, isOnOneMember, takesCredentials }: TargetCommand): Promise<readonly CliResult[]> {
  const common = takesCredentials ? `${args} ${CREDENTIALS}` : args
  return Promise.all([
    zkops('address', `${common} ${ADDRESS}`),
    zkops('saved', isOnOneMember ? `${common} --member 1` : common),
  ])
}

/** Each state follows from the one before it. `sample` has the commands that run outside the full tier. */
const STATES = [
  { name: 'healthy', isFrozen: false, sample: ['roll restart', 'znode set'], arrange: async () => {} },
  {
    name: 'with a damaged member',
    isFrozen: false,
    sample: ['data repair'],
    async arrange() {
      await ensemble.stop(1)
      await ensemble.host(1).must(': >/var/lib/zookeeper/version-2/currentEpoch')
      await ensemble.leader(2, 3)
      await ensemble.serving(2, 3)
      await prepare('znode create /later value --execute')
    },
  },
  {
    name: 'with all members stopped',
    isFrozen: true,
    sample: ['data repair', 'diagnose'],
    arrange: () => ensemble.stop(2, 3),
  },
]

describeOnHosts('an address and the inventory that init saves from it', () => {
  beforeAll(async () => {
    const properties = { 'admin.enableServer': false, '4lw.commands.whitelist': '*' }
    ensemble = await deployEnsemble({ reconfig: true, properties })
    bystander = await startBystander(ensemble.network, ensemble.ids)
    await shareSshConnections(ensemble)
    await ensemble.operator.must('rm zkops.yaml && mkdir saved', { user: 'admin' })
    await placeInventory(ensemble.operator, 'address', bystander, 'address')
    // Results call the ensemble at an address by the name of its host.
    await prepare(`config inventory init ${ADDRESS} --ensemble zk1 --execute`)
    await prepare('znode create /app value --execute')
    if (!FULL) return
    await ensemble.operator.write(`saved/${CONFIG}`, await ensemble.host(1).read('/etc/zookeeper/zoo.cfg'), 'admin')
    await prepare(`znode export /app --output ${EXPORT}`)
    await prepare(`backup create --repo ${REPOSITORY} --member 1`)
  })
  afterAll(() => ensemble?.[Symbol.asyncDispose]())

  describe.each(STATES)('$name', ({ isFrozen, sample, arrange }) => {
    beforeAll(async () => {
      await arrange()
      // Both routes find the records of the changes so far.
      await ensemble.operator.must('rm -rf address/state && cp -a saved/state address', { user: 'admin' })
    })
    const commands = TARGET_COMMANDS.filter(({ name }) => (FULL ? !(name in EXCEPTIONS) : sample.includes(name)))

    test.for(commands)('$name', { retry: RETRIES }, async (command) => {
      const [byAddress, bySaved] = await byBothRoutes(command)
      expect([USAGE, BUG, null], byAddress!.stderr).not.toContain(byAddress!.exitCode)
      expect(comparable(command.name, bySaved!, isFrozen)).toEqual(comparable(command.name, byAddress!, isFrozen))
    })

    test('the bystander is untouched', async () => expect(await bystander.disturbances()).toEqual([]))
  })
})
