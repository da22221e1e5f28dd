/* No change lets another user read a secret in zoo.cfg, although real servers rewrite that file with their umask. */
import { expect, test } from 'vitest'
import { createOpensslCa } from '../../helpers/certificates/quorum-tls.ts'
import { CLIENT_STORES, installClientStores } from '../../helpers/hosts/client-tls.ts'
import { deployLayout } from '../../helpers/hosts/deployments/deploy-layout.ts'
import { leakingChannels } from '../../helpers/hosts/other-user.ts'
import { describeInFull, describeOnHosts } from '../../helpers/hosts/suite.ts'

const OPTIONS = { timeout: 900_000 }
const PASSWORD = { 'ssl.keyStore.password': 'hunter2' }
const SINGLE = '--accept downtime --settle 100ms --execute'

function probesOf(ensemble) {
  const directory = ensemble.layout.config.replace(/[^/]*$/, '')
  return {
    async run(args: string) {
      const { stdout, stderr, exitCode } = await ensemble.zkops(`${args.replace(/^zkops /, '')} --json`)
      expect(exitCode, stdout + stderr).toBe(0)
      expect(stdout).not.toContain('hunter2')
      return JSON.parse(stdout)
    },
    /** The lines with secrets that an unprivileged user finds in zoo.cfg and its copies. */
    async leaked(id: number): Promise<string> {
      const search = `runuser -u nobody -- grep -hE 'hunter2|superDigest' ${ensemble.layout.config}*`
      return (await ensemble.host(id).run(search)).stdout
    },
    modes: () => ensemble.host(1).must(`stat -L -c '%U:%G %a' ${directory} ${ensemble.layout.config}`),
  }
}

describeOnHosts('a secret in a private zoo.cfg', () => {
  test('stays private through reconfig enable and its undo', OPTIONS, async () => {
    await using ensemble = await deployLayout('forking', { members: 1, properties: PASSWORD })
    const { run, leaked, modes } = probesOf(ensemble)
    await ensemble.host(1).must(`chmod 600 ${ensemble.layout.config}`)
    const original = await modes()

    await run(`reconfig enable ${SINGLE}`)
    expect(await leaked(1)).toBe('')
    await run(`roll config --set reconfigEnabled= --set DigestAuthenticationProvider.superDigest= ${SINGLE}`)
    expect([await leaked(1), await modes()]).toEqual(['', original])
  })
})

describeInFull('a secret in zoo.cfg', () => {
  test('is not shown by the AdminServer, which a generated password keeps', OPTIONS, async () => {
    await using ensemble = await deployLayout('forking', { members: 1 })
    const { run } = probesOf(ensemble)
    const host = ensemble.host(1)
    const refusalOf = async (args: string) => {
      const { refused } = JSON.parse((await ensemble.zkops(`${args} ${SINGLE} --json`)).stdout)
      expect(refused).toMatchObject({ code: 'refused.secret-readable', why: expect.stringContaining('AdminServer') })
      return refused.why
    }
    await ensemble.operator.must('umask 077; echo guessable >weak.password', { user: 'admin' })
    await refusalOf('reconfig enable --auth-user super --password-file weak.password')
    await run(`reconfig enable ${SINGLE}`)
    expect(await leakingChannels(host, ['superDigest'])).toContain('AdminServer')

    const addPassword = 'roll config --set ssl.keyStore.password=hunter2'
    const [, remedy] = /first run "(.*?)"/.exec(await refusalOf(addPassword))!
    await run(`${remedy} --settle 100ms --execute`)
    await run(`${addPassword} ${SINGLE}`)
    expect(await leakingChannels(host, ['hunter2'])).not.toContain('AdminServer')
    const { findings } = JSON.parse((await ensemble.zkops('health check --json')).stdout)
    expect(findings.filter(({ code, severity }) => code === 'health.blind' && severity !== 'info')).toEqual([])
    await refusalOf('roll config --set admin.enableServer=true --set admin.serverAddress=127.0.0.1')
  })

  test('is avoided by roll tls, which puts the password into a private file', OPTIONS, async () => {
    using authority = createOpensslCa()
    await using ensemble = await deployLayout('forking', {
      prepare: (host) => installClientStores(host, authority, 'hunter2'),
    })
    const { run } = probesOf(ensemble)
    await ensemble.operator.must('umask 077; echo hunter2 >store.password', { user: 'admin' })
    const [keyStore, trustStore] = ['key', 'trust'].map((kind) => CLIENT_STORES[`ssl.${kind}Store.location`])
    const stores = `--key-store ${keyStore} --trust-store ${trustStore} --store-password-file store.password`

    const { verified } = await run(`roll tls ${stores} --settle 100ms --execute`)
    expect(verified.filter(({ ok }) => ok === false)).toEqual([])
    const host = ensemble.host(1)
    expect(await leakingChannels(host, ['keyStore.passwordPath'])).toContain('AdminServer')
    expect(await leakingChannels(host, ['hunter2'])).toEqual([])
  })

  test('stays private on the members and the joiner of a membership change', OPTIONS, async () => {
    await using ensemble = await deployLayout('forking', { members: 2, reconfig: true, properties: PASSWORD })
    const { run, leaked } = probesOf(ensemble)
    await ensemble.onHosts([1, 2], `chmod 600 ${ensemble.layout.config}*`)
    await ensemble.addHost(3)
    const { plan } = await run('reconfig add server.3=zk3 --install --execute')
    expect(plan.steps.map(({ action }) => action).slice(0, 3)).toEqual(['protect', 'protect', 'install'])
    expect(await Promise.all([1, 2, 3].map(leaked))).toEqual(['', '', ''])
  })

  test('stays private on the survivor and the new member of a recovery', OPTIONS, async () => {
    await using ensemble = await deployLayout('forking', { members: 2, reconfig: true, properties: PASSWORD })
    const { run, leaked } = probesOf(ensemble)
    await run('znode create /app kept --execute')
    await ensemble.stop(1, 2)
    await ensemble.host(1).must(`chmod 600 ${ensemble.layout.config}*`)
    await ensemble.addHost(3)
    await run('recover apply --member 1 --server 11=zk1 13=zk3 --install --confirm prod --execute')
    expect(await Promise.all([1, 3].map(leaked))).toEqual(['', ''])
  })

  test.each(['debian', 'confluent'] as const)("is not written into root's public file on %s", OPTIONS, async (name) => {
    await using ensemble = await deployLayout(name, { members: 1 })
    const { run, leaked, modes } = probesOf(ensemble)
    const original = await modes()
    const { undo } = await run(
      `roll config --set ssl.keyStore.password=hunter2 --set admin.enableServer=false ${SINGLE}`,
    )
    expect(await leaked(1)).toBe('')
    await run(`${undo} --execute`)
    expect(await modes()).toBe(original)
  })
})
