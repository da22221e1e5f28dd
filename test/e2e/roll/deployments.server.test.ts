/* Rolls on hand-written deployments. Remedies, resume and undo commands are run as printed. */
import { readFileSync } from 'node:fs'
import { userInfo } from 'node:os'
import { join } from 'node:path'
import { expect, test, vi } from 'vitest'
import { expectValid } from '../../helpers/assertions/schema.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { testWith } from '../../helpers/programs/required.ts'
import { canSudo, startSshd } from '../../helpers/programs/sshd.ts'
import { type Deployment, startDeployment } from '../../helpers/servers/deployment.ts'

vi.setConfig({ testTimeout: 600_000 })

/** Confirms a command line, and checks its exit code and schema. */
async function execute(deployment: Deployment, line: string, exitCode = 0) {
  const name = line.split(' ')[2]
  const result = await deployment.shell(`${line} --execute --json${name === 'resume' ? '' : ' --settle 100ms'}`)
  expect(result.exitCode, `${line}\n${result.stderr}${result.stdout}`).toBe(exitCode)
  const parsed = JSON.parse(result.stdout)
  await expectValid(`roll-${name}`, parsed)
  return parsed
}

const commandIn = (text: string): string => /: (zkops roll .*)$/.exec(text)![1]!
const files = ({ members }: Deployment): string[] => members.map(({ config }) => readFileSync(config, 'utf8'))

async function enableAndUndo(deployment: Deployment): Promise<void> {
  const starts = [1, 2, 3].map(deployment.starts)
  const { undo, findings } = await execute(deployment, 'zkops roll config --set reconfigEnabled=true')
  expect(findings).toContainEqual(expect.objectContaining({ code: 'roll.config-rewritten' }))
  expect([1, 2, 3].map(deployment.starts)).toEqual(starts.map((count) => count + 1))
  for (const file of files(deployment)) expect(file).toContain('dynamicConfigFile=')
  await execute(deployment, undo)
  for (const file of files(deployment)) expect(file).not.toMatch(/reconfigEnabled|Welcome|Goodbye/)
}

const BAD_SETTING =
  'zkops roll config --set serverCnxnFactory=com.example.Missing --accept config.unknown-class --wait 20s'

testWith('sshd')('through ssh with banners and sudo: a rollback, and in the full tier enabling reconfig', async () => {
  await using deployment = await startDeployment({ zookeeper: '3.8' })
  await using sshd = await startSshd(join(deployment.dir, 'ssh'), process.env.PATH!)
  const { username } = userInfo()
  const sudo = canSudo(username) ? `sudo -n -u ${username} ` : ''
  // Server 4 is listed, but has not joined.
  deployment.writeInventory({ exec: `${sshd.ssh} {host} ${sudo}sh -c {command}` }, [1, 2, 3, 4])
  const before = files(deployment)
  const failed = await execute(deployment, BAD_SETTING, 6)
  expect(failed).toMatchObject({ stopped: { step: 1 }, rollback: { restored: true, serving: true } })
  expect(files(deployment)).toEqual(before)
  expect((await execute(deployment, failed.undo)).outcome).toBe('nothing')
  if (FULL) await enableAndUndo(deployment)
})

const full = test.runIf(FULL)

full.each([
  ['3.5', 'srvr'],
  ['3.9', '*'],
])('%s with whitelist %s: enabling reconfig and its undo on local files', async (zookeeper, whitelist) => {
  await using deployment = await startDeployment({ zookeeper, properties: { '4lw.commands.whitelist': whitelist } })
  deployment.writeInventory({ exec: undefined })
  await enableAndUndo(deployment)
})

full.each(['static', 'wildcard', 'weighted', 'loopback-clients'] as const)(
  '%s: printed commands work',
  async (layout) => {
    const properties = layout === 'wildcard' ? { '4lw.commands.whitelist': '*' } : {}
    await using deployment = await startDeployment({ layout, properties })
    const servers = deployment.members.map(({ id, host, clientHost, ports, config }) => ({
      id,
      host,
      clientHost,
      ports,
      config,
    }))
    deployment.writeInventory({ servers })
    const id = (await deployment.mode(3)) === 'leader' ? 2 : 3
    const before = files(deployment)
    await deployment.kill(id)
    const degraded = await execute(deployment, 'zkops roll restart', 5)
    await execute(deployment, commandIn(degraded.refused.why))

    deployment.writeInventory({ servers, restart: 'false' })
    const stopped = await execute(deployment, `zkops roll config --member ${id} --set maxClientCnxns=70`, 6)
    deployment.writeInventory({ servers })
    const resumed = await execute(deployment, commandIn(stopped.stopped.hint))
    await execute(deployment, resumed.undo)

    const failed = await execute(deployment, `${BAD_SETTING.replace('20s', '5s')} --member ${id} --no-rollback`, 6)
    expect(await deployment.mode(id)).toBeUndefined()
    await execute(deployment, commandIn(failed.stopped.hint))
    expect(files(deployment)).toEqual(before)
  },
)

full('partly-reachable: members that cannot be observed are not restarted', async () => {
  await using deployment = await startDeployment({ layout: 'partly-reachable' })
  deployment.writeInventory()
  await execute(deployment, 'zkops roll restart', 5)
  expect([1, 2, 3].map(deployment.starts)).toEqual([1, 1, 1])
})
