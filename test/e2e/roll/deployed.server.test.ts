/* Rolls of files that configuration management has deployed. */
import { appendFileSync, cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, onTestFinished, test, vi } from 'vitest'
import { expectValid } from '../../helpers/assertions/schema.ts'
import { createOpensslCa } from '../../helpers/certificates/quorum-tls.ts'
import { lostWrites, startWriter, type Writer } from '../../helpers/clients/writer.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { type Deployment, startDeployment } from '../../helpers/servers/deployment.ts'
import { layoutLines } from '../../helpers/servers/deployment-layouts.ts'

vi.setConfig({ testTimeout: 900_000 })

const full = test.runIf(FULL)

async function roll(deployment: Deployment, line: string, exitCode: number) {
  const [name, ...args] = line.split(' ')
  const flags = line.includes('--dry-run') ? [] : ['--execute', ...(name === 'resume' ? [] : ['--settle', '200ms'])]
  const result = await deployment.zkops(['roll', name!, ...args, ...flags, '--json'])
  expect(result.exitCode, `${line}\n${result.stderr}${result.stdout}`).toBe(exitCode)
  const parsed = JSON.parse(result.stdout)
  await expectValid(`roll-${name}`, parsed)
  return parsed
}

/** Writes the zoo.cfg of `hosts` with the entries of `listed`, and installs the hosts that are new. */
function deploy(deployment: Deployment, listed: readonly number[], hosts = listed, more = ''): void {
  for (const member of hosts.map(deployment.member)) {
    if (mkdirSync(member.dataDir, { recursive: true }) !== undefined) {
      writeFileSync(join(member.dataDir, 'myid'), `${member.id}\n`)
      for (const name of ['logback.xml', 'log4j.properties']) {
        cpSync(join(deployment.member(1).dir, name), join(member.dir, name))
      }
    }
    const lines = layoutLines('static', member, listed.map(deployment.member))
    const settings = `tickTime=2000\ninitLimit=10\nsyncLimit=5\ndataDir=${member.dataDir}\n`
    writeFileSync(member.config, `${settings}${lines.join('\n')}\n${more}`)
  }
}

function scratch(): string {
  const dir = mkdtempSync(join(tmpdir(), 'zkops-deployed-'))
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }))
  return dir
}

full('checks the files on disk, and stops if a member restarts in standalone mode', async () => {
  await using deployment = await startDeployment()
  // The running values come from the AdminServer, whose first response is slow.
  deployment.writeInventory({ timeout: '30s' })
  const all = [1, 2, 3]
  const id = (await deployment.mode(1)) === 'leader' ? 2 : 1

  deploy(deployment, all, all, 'maxClientCnxns=70\nsnapCount=5000\n')
  const { findings, plan } = await roll(deployment, 'restart --dry-run', 0)
  expect(findings.find(({ code }) => code === 'roll.pending-settings').message).toBe(
    'deployed settings take effect on servers 1, 2, 3: maxClientCnxns 60 → 70, snapCount unset → 5000',
  )
  // The script of this deployment calls Java itself and has no unit, so only its flags and its start at boot are unknown.
  expect(plan.notes.filter((note) => note.includes('not checked'))).toEqual([
    expect.stringMatching(/^not checked: whether the next start has the same JVM flags: [^;]*no launcher[^;]*$/),
    expect.stringMatching(/^not checked: whether the server starts at boot: [^;]*no systemd unit[^;]*$/),
  ])

  deploy(deployment, [1, 2, 3, 4, 5], all)
  const { refused } = await roll(deployment, 'restart', 5)
  expect(refused).toMatchObject({ code: 'refused.membership', why: expect.stringContaining('1,2,3,4 then 1,2,3,4,5') })

  deploy(deployment, all)
  deploy(deployment, [], [id])
  expect((await roll(deployment, 'restart', 5)).refused.why).toContain(`server ${id} would start standalone`)
  const health = await deployment.zkops(['health', 'check', '--only', 'next-start'])
  expect(health.stdout).toMatch(/CRITICAL.*would start standalone/s)
  expect(all.map(deployment.starts)).toEqual([1, 1, 1])

  const { stopped } = await roll(deployment, 'restart --accept membership --wait 10m', 6)
  expect(stopped).toMatchObject({ code: 'stopped.standalone', hint: expect.stringContaining(`Stop server ${id} now`) })
})

async function rollOut(deployment: Deployment): Promise<void> {
  const { outcome, verified } = await roll(deployment, 'restart', 0)
  expect([outcome, verified.filter(({ ok }) => ok === false)]).toEqual(['done', []])
}

/** Writes must continue without the `stopped` servers, which they do only if the others use the new list. */
async function expectNoLoss(deployment: Deployment, writer: Writer, stopped: number[], others: number[]) {
  await deployment.stop(...stopped)
  const before = writer.acknowledged.length
  await vi.waitFor(() => expect(writer.acknowledged.length).toBeGreaterThan(before + 20), { timeout: 120_000 })
  await writer.stop()
  for (const id of others) expect(await lostWrites(deployment.member(id).connect, writer)).toEqual([])
}

const [THREE, FOUR, FIVE] = [3, 4, 5].map((length) => Array.from({ length }, (_, i) => i + 1))

full.each(['3.4', '3.9'])('%s grows from three to five members without losing a write', async (zookeeper) => {
  await using deployment = await startDeployment({ zookeeper })
  const writer = await startWriter(deployment.connect)
  onTestFinished(() => writer.stop())
  // The times of files and processes are compared with two seconds of slack.
  await sleep(3000)
  deploy(deployment, FIVE)
  await deployment.start(4, 5)
  await deployment.serving(4, 5)
  for (const listed of [THREE, FIVE]) {
    deployment.writeInventory({}, listed)
    expect((await roll(deployment, 'restart', 5)).refused.why).toContain('1,2,3,4 then 1,2,3,4,5')
  }
  await deployment.stop(4, 5)

  for (const listed of [FOUR, FIVE]) {
    deploy(deployment, listed)
    deployment.writeInventory({}, listed)
    // On 3.4, a new member that is down looks like a failed one, so the roll does not start it.
    if (zookeeper === '3.4') await deployment.start(listed.length).then(() => deployment.serving(listed.length))
    await rollOut(deployment)
  }
  await expectNoLoss(deployment, writer, [1, 2], [3, 4, 5])
})

full.each(['3.4', '3.9'])('%s shrinks from five to three members without losing a write', async (zookeeper) => {
  await using deployment = await startDeployment({ zookeeper, members: 5 })
  deployment.writeInventory()
  const writer = await startWriter(deployment.connect)
  onTestFinished(() => writer.stop())
  deploy(deployment, THREE)
  expect((await roll(deployment, 'restart', 5)).refused.why).toContain('1,2,3,4 then 1,2,3')
  for (const listed of [FOUR, THREE]) {
    deploy(deployment, listed)
    await rollOut(deployment)
    await deployment.stop(listed.length + 1)
    deployment.writeInventory({}, listed)
  }
  await expectNoLoss(deployment, writer, [3], [1, 2])
})

full('a login that a restart breaks stops the roll until it works again', async () => {
  await using deployment = await startDeployment({ properties: { 'fips-mode': false } })
  deployment.writeInventory()
  const login = 'org.apache.zookeeper.server.auth.DigestLoginModule required'
  const [server, client] = [join(deployment.dir, 'server.jaas'), join(deployment.dir, 'client.jaas')]
  writeFileSync(server, `Server { ${login} user_app="right"; };`)
  writeFileSync(client, `Client { ${login} username="app" password="right"; };`)
  for (const { dir, config } of deployment.members) {
    writeFileSync(join(dir, 'java.env'), `SERVER_JVMFLAGS=-Djava.security.auth.login.config=${server}\n`)
    appendFileSync(config, 'authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider\n')
  }
  await roll(deployment, 'restart', 0)

  writeFileSync(server, readFileSync(server, 'utf8').replace('right', 'rotated'))
  expect((await roll(deployment, `restart --jaas ${client}`, 6)).stopped).toMatchObject({ code: 'stopped.login' })
  // The exit code depends on whether the broken member is the one that the login is first tried on.
  expect([4, 6]).toContain((await deployment.zkops(['roll', 'resume', '--jaas', client, '--execute'])).exitCode)
  const broken = THREE.filter((id) => deployment.starts(id) > 2)
  expect(broken).toHaveLength(1)

  writeFileSync(server, readFileSync(server, 'utf8').replace('rotated', 'right'))
  await deployment.stop(...broken)
  await deployment.start(...broken)
  await deployment.serving()
  const { verified } = await roll(deployment, `resume --jaas ${client}`, 0)
  expect(verified).toContainEqual(expect.objectContaining({ check: 'clients can log in', ok: true }))
})

full('quorum certificates that expired in memory refuse a roll, unless the repair is accepted', async () => {
  using authority = createOpensslCa()
  const [keys, trusted] = ['keys.pem', 'ca.pem'].map((name) => join(scratch(), name))
  const expires = Date.now() + 120_000
  writeFileSync(keys!, authority.issue('zk', { expires }))
  writeFileSync(trusted!, authority.trustStore)
  const properties = {
    sslQuorum: true,
    'ssl.quorum.keyStore.location': keys!,
    'ssl.quorum.trustStore.location': trusted!,
    'ssl.quorum.hostnameVerification': false,
  }
  await using deployment = await startDeployment({ properties })
  deployment.writeInventory()
  expect((await roll(deployment, 'restart --dry-run', 0)).plan.notes.join('\n')).toMatch(/^checked:.*TLS handshakes/m)
  const health = await deployment.zkops(['health', 'check', '--only', 'next-start', '--json'])
  expect(health.stdout).toContain('not checked whether')

  await sleep(expires + 1000 - Date.now())
  const lasting = await roll(deployment, 'restart', 5)
  expect(lasting.refused).toMatchObject({ code: 'refused.quorum-tls', why: expect.stringContaining('Correct the') })
  writeFileSync(keys!, authority.issue('zk'))
  expect((await roll(deployment, 'restart', 5)).refused.why).toContain('restarting all members repairs this')

  // A member that was restarted by hand stays out, and the restart of a second one is the repair.
  const id = (await deployment.mode(1)) === 'leader' ? 2 : 1
  await deployment.stop(id)
  await deployment.start(id)
  await vi.waitFor(async () => expect((await roll(deployment, 'restart', 5)).refused.code).toBe('refused.quorum-tls'), {
    timeout: 60_000,
  })
  expect((await roll(deployment, 'restart --accept quorum-tls', 0)).outcome).toBe('done')
  await roll(deployment, 'restart --dry-run', 0)
})
