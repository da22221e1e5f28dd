/* Follows "Secure an ensemble" as printed, from the packed tarball. The servers, systemd, ssh and the client are real. */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { parse, stringify } from 'yaml'
import { createOpensslCa, type OpensslCa } from '../../helpers/certificates/quorum-tls.ts'
import { ROOT } from '../../helpers/cli/run.ts'
import { commandsOfGuide } from '../../helpers/documents/examples.ts'
import { RecordedPage } from '../../helpers/documents/recorded-page.ts'
import { CLIENT_STORES, installClientStores, PLAIN_PORT, SECURE_PORT } from '../../helpers/hosts/client-tls.ts'
import { shareSshConnections } from '../../helpers/hosts/containers.ts'
import { emptyHost, operatorShell } from '../../helpers/hosts/empty-hosts.ts'
import type { Host } from '../../helpers/hosts/host.ts'
import { startNetwork } from '../../helpers/hosts/network.ts'
import { installZooKeeper } from '../../helpers/hosts/server.ts'
import { describeInFull } from '../../helpers/hosts/suite.ts'
import { installTarball } from '../../helpers/hosts/tarball.ts'
import { startWitness } from '../../helpers/hosts/witness.ts'

const blocksOf = (guide: string, language: string) =>
  readFileSync(join(ROOT, `docs/guides/${guide}.md`), 'utf8')
    .split('```')
    .flatMap((block) => (block.startsWith(`${language}\n`) ? [block.slice(language.length + 1)] : []))

const GUIDE = 'secure-an-ensemble'
const [REVIEW, PUT, DEPLOY_STORES, ROLL_TLS, WRONG_STORE, ...COMMANDS] = commandsOfGuide(GUIDE)
const [SERVER_JAAS, CLIENT_JAAS] = blocksOf(GUIDE, 'text')
const IDS = [1, 2, 3]

/** Adds the confirmation that a script needs, and shortens the pause between restarts. */
function unattended(command: string) {
  if (/^zkops (roll|restart)/.test(command)) return `${command} --execute --settle 1s`
  return command.startsWith('zkops znode') ? `${command} --execute` : command
}

describeInFull.each(['3.9', '3.10'])('the guide on %s', (release) => {
  test('secures an ensemble and replaces its CA while a client writes', { timeout: 1_800_000 }, async () => {
    using tarball = await installTarball()
    using oldCa = createOpensslCa()
    using newCa = createOpensslCa('new-ca')
    await using network = await startNetwork()
    const operator = await network.start('operator', { zkops: tarball.directory })
    const hosts: Host[] = []
    for (const id of IDS) hosts.push(await emptyHost(network, id, (host) => installZooKeeper(host, release)))
    await shareSshConnections({ operator, ids: IDS })
    const { type } = operatorShell(operator)
    const write = (file: string, text: string) => operator.write(file, text, 'admin')
    await write('zkops.yaml', blocksOf('first-ensemble', 'yaml')[0])
    await type('zkops config generate --profile small --inventory zkops.yaml --install --execute')
    const witness = await startWitness(network, IDS, { authority: oldCa, root: '/app' })

    const [commands, fields] = [[...COMMANDS], blocksOf(GUIDE, 'yaml')]
    const run = async (command: string) => {
      const output = await type(`${PUT}; ${unattended(command)}`)
      for (const id of IDS) expect(await witness.writes(120_000, id), command).toBe(true)
      return output
    }
    const follow = async (count: number) => {
      let output = ''
      for (const command of commands.splice(0, count)) output += await run(command)
      return output
    }
    const addFields = async () => {
      const inventory = parse(await type('cat zkops.yaml'))
      Object.assign(inventory.ensembles.prod, parse(fields.shift()!))
      await write('zkops.yaml', stringify(inventory))
    }
    const issue = async (authority: OpensslCa) => {
      for (const { name, address } of hosts) await write(`${name}.pem`, authority.issue(name, { address }))
      await write('ops.pem', authority.issue('ops', { address: null }))
      await installClientStores(witness.host, authority)
    }
    const trust = async (...authorities: OpensslCa[]) => {
      const certificates = authorities.map(({ trustStore }) => trustStore).join('')
      await write('ca.pem', certificates)
      await witness.host.write(CLIENT_STORES['ssl.trustStore.location'], certificates)
    }

    const page = new RecordedPage(`docs/guides/${GUIDE}.md`)
    const review = await type(REVIEW)
    expect(review).toContain(GUIDE)
    page.expectOutput(REVIEW, review)
    await trust(oldCa)
    await issue(oldCa)
    await run(DEPLOY_STORES)
    page.expectOutput(WRONG_STORE, await type(unattended(WRONG_STORE), 5))
    page.expectOutput(ROLL_TLS, await run(ROLL_TLS))
    expect(page.pending()).toEqual([])
    await follow(1)
    await addFields()
    witness.reconnectWith({ 'witness.port': String(SECURE_PORT) })

    await write('server.jaas', SERVER_JAAS)
    await write('ops.jaas', CLIENT_JAAS)
    await follow(3)
    await addFields()
    await witness.host.write('/tmp/app.jaas', CLIENT_JAAS.replace('"ops"', '"app"').replace('OPS_', 'APP_'))
    witness.reconnectWith({ 'zookeeper.fips-mode': 'false', 'java.security.auth.login.config': '/tmp/app.jaas' })
    await follow(2)
    const anonymous = `--connect zk1:${SECURE_PORT} --tls-ca ca.pem --tls-cert ops.pem --tls-key ops.pem`
    expect(await type(`zkops znode ls / ${anonymous}`, 4)).toContain('SASL')
    const acl = await type(`zkops znode stat /app/${witness.names()[0]}`)
    expect([acl.includes('sasl'), acl.includes('world')]).toEqual([true, false])

    expect(await type('zkops roll config --set clientPort= --dry-run', 5)).toContain('stays open')
    await follow(3)
    await addFields()
    for (const id of IDS) expect(await witness.canUse(id, PLAIN_PORT)).toBe(false)
    // The restarts and a loaded machine can cause warnings.
    expect(await type(`${commands.shift()} || [ $? = 1 ]`)).toContain('3 of 3 voters synced')

    for (const change of [() => issue(oldCa), () => trust(oldCa, newCa), () => issue(newCa), () => trust(newCa)]) {
      await change()
      for (const command of commands) await run(command)
    }
    expect([commands.length, fields.length]).toEqual([3, 0])
    expect(await type(REVIEW)).not.toContain(GUIDE)
    for (const id of IDS) expect(await witness.read(id)).toEqual({ lost: [], voters: IDS })
  })
})
