/* A roll neither begins nor ends with success while its result would be wrong. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { deployLayout, type LayoutEnsemble } from '../../helpers/hosts/deployments/deploy-layout.ts'
import { describeInFull } from '../../helpers/hosts/suite.ts'

const TIMEOUT_MS = 900_000

// Only conf reports the configuration version without a session.
describeInFull.each(['*', 'srvr'])(
  'a roll with reconfig and the whitelist %s',
  { timeout: TIMEOUT_MS },
  (whitelist) => {
    let ensemble: LayoutEnsemble
    beforeAll(async () => {
      ensemble = await deployLayout('forking', { reconfig: true, properties: { '4lw.commands.whitelist': whitelist } })
    }, TIMEOUT_MS)
    afterAll(() => ensemble?.[Symbol.asyncDispose]())

    const roll = async (args: string) => {
      const { stdout, exitCode } = await ensemble.zkops(`roll ${args} --json`)
      return { exitCode, ...JSON.parse(stdout) }
    }

    test('reboots no host whose unit is disabled, until the printed command has run', async () => {
      const reboot = `restart --member 2 --exec 'ssh {host} sudo reboot' --dry-run`
      await ensemble.host(2).must('systemctl disable zk')
      const { exitCode, refused } = await roll(reboot)
      expect([exitCode, refused?.code]).toEqual([5, 'refused.boot'])
      await ensemble.host(2).must(/run: (.*)$/.exec(refused.why)![1])
      expect((await roll(reboot)).exitCode).toBe(0)
    })

    test('is not resumed with success while a member has lost its configuration version', async () => {
      const id = (await ensemble.leader()) === 1 ? 2 : 1
      const { config } = ensemble.layout
      const host = ensemble.host(id)
      // As in a new container, the server starts with a static list and without reconfigEnabled.
      await host.must(`cp ${config} /root/dynamic.cfg
      grep -vE '^(reconfigEnabled|dynamicConfigFile)=' ${config} >/root/static.cfg
      grep ^server "$(sed -n 's/^dynamicConfigFile=//p' ${config})" >>/root/static.cfg`)
      const startWith = (name: string) =>
        `--exec 'ssh {host} sudo "sh -c \\"cat /root/${name}.cfg >${config}; systemctl restart zk\\""'`
      const stopped = { exitCode: 6, stopped: { why: expect.stringContaining("differs from the leader's") } }

      expect(await roll(`restart --member ${id} ${startWith('static')} --wait 45s --execute`)).toMatchObject(stopped)
      expect(await roll('resume --execute')).toMatchObject(stopped)
      expect(await roll(`resume ${startWith('dynamic')} --execute`)).toMatchObject({ exitCode: 0, members: [{ id }] })
    })
  },
)
