/* Real members are changed with one command, through an `exec` on this machine, while a client writes. */
import { readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest'
import { expectValid } from '../../helpers/assertions/schema.ts'
import { lostWrites, startWriter } from '../../helpers/clients/writer.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { faultSteps, scenarioReleases } from '../../helpers/runner/sample.ts'
import { type Deployment, startDeployment } from '../../helpers/servers/deployment.ts'

const TIMEOUT_MS = 1_800_000
const RELEASES = scenarioReleases(['3.4', '3.5', '3.6', '3.8', '3.10'], ['3.9'])

async function run(deployment: Deployment, line: string, expected: number) {
  const { exitCode, stdout, stderr } = await deployment.shell(line)
  expect(exitCode, `${line}\n${stdout}${stderr}`).toBe(expected)
  return stdout + stderr
}

const damageLog = (id) =>
  `printf 'not a record at all' | dd of=$(ls -t ${id}/data/version-2/log.* | head -n 1) bs=1 seek=400 conv=notrunc`

describe.each(RELEASES)('three %s members', { timeout: TIMEOUT_MS }, (zookeeper) => {
  let deployment: Deployment
  let writer: Awaited<ReturnType<typeof startWriter>>
  const sh = (line, expected = 0) => run(deployment, line, expected)
  const withMode = async (mode) => {
    const modes = await Promise.all([1, 2, 3].map(deployment.mode))
    return [1, 2, 3].filter((id) => modes[id - 1] === mode)
  }
  beforeAll(async () => {
    deployment = await startDeployment({ zookeeper })
    deployment.writeInventory()
    await sh('zkops znode create /hidden value --acl world:anyone:a --execute')
    writer = await startWriter(deployment.connect, 250)
    await vi.waitUntil(() => writer.acknowledged.length > 25, 60_000)
  }, TIMEOUT_MS)
  afterAll(async () => {
    await writer.stop()
    const lost = await Promise.all(deployment.members.map(({ connect }) => lostWrites(connect, writer))).finally(
      deployment.down,
    )
    expect(lost.flat()).toEqual([])
  }, TIMEOUT_MS)

  test('an empty epoch file is repaired, and the quorum keeps the others from being stopped until then', async () => {
    const [id, other] = await withMode('follower')
    await deployment.kill(id)
    await sh(`: >${id}/data/version-2/currentEpoch`)
    expect(await sh(`zkops data repair --member ${other} --remedy data.resync --execute`, 5)).toContain(
      'refused.degraded',
    )
    const stopped = await sh(`zkops epoch repair --member ${id} --no-start --execute`)
    await sh(`${/undo with: (.*)/.exec(stopped)[1]} --execute && test ! -s ${id}/data/version-2/currentEpoch`)
    expect(deployment.starts(id)).toBe(1)
    const result = JSON.parse(await sh(`zkops data repair --member ${id} --execute --json 2>/dev/null`))
    await expectValid('data-repair', result)
    expect(result.plan.steps.map(({ action }) => action)).toEqual(['stop', 'write', 'start', 'verify'])
    expect(await deployment.mode(id)).toBe('follower')
    expect(await sh(`zkops data repair --member ${id} --execute`)).toContain('Nothing to do')
  })

  test.runIf(FULL)("without a quorum, a damaged log is patched from another member's files", async () => {
    const ids = await withMode('follower')
    await deployment.kill(...ids)
    for (const id of ids) await sh(damageLog(id))
    expect(await sh(`zkops data repair --member ${ids[0]} --execute --json`)).toContain('"remedy": "log.patch"')
    await sh(`zkops data repair --member ${ids[1]} --execute`)
    expect(await withMode('follower')).toHaveLength(2)
  })

  test.runIf(FULL)('the leader returns from damage in the log that it writes', async () => {
    const [id] = await withMode('leader')
    await sh(damageLog(id))
    await sh(`zkops data repair --member ${id} --execute`)
    expect(await deployment.mode(id)).toBe('follower')
  })

  test('a member is resynced after its disk was replaced', async () => {
    const [id] = await withMode('follower')
    await deployment.kill(id)
    await sh(`rm -r ${id}/data/*`)
    const refusal = await sh(`zkops data repair --member ${id} --execute`, 5)
    await sh(`${/run: (.*)/.exec(refusal)[1]} --execute`)
    expect(await deployment.mode(id)).toBe('follower')
    if (!FULL) return
    await deployment.kill(id)
    await sh(`rm -r ${id}/data && zkops data init --member ${id} --execute`)
    expect(await deployment.mode(id)).toBe('follower')
  })

  test.runIf(FULL)(
    'after a total outage, no quorum forms without the latest data, and a member needs the flags of its peers',
    async () => {
      const known = writer.acknowledged.length
      await vi.waitUntil(() => writer.acknowledged.length > known + 3, 60_000)
      await deployment.kill(1, 2, 3)
      const setFlag = (id) => `echo SERVER_JVMFLAGS=-Djute.maxbuffer=4194304 >${id}/java.env`
      for (const id of [1, 2]) await sh(`: >$(ls -t ${id}/data/version-2/log.* | head -n 1)`)
      await sh(`${setFlag(1)}; ${setFlag(3)}`)
      // Only newer releases start with an empty log.
      await sh('rm $(find 1/data/version-2 -name "log.*" -empty)')
      await deployment.start(1)
      expect(await sh('zkops data repair --member 2 --execute', 5)).toMatch(/run: zkops data repair .*--member 3$/m)
      expect(await sh('zkops data repair --member 2 --accept older-data --dry-run')).toMatch(
        /loses: possibly .* server 3/,
      )
      await deployment.kill(1)
      const { plan, verified } = JSON.parse(await sh('zkops data repair --member 1 --execute --json 2>/dev/null'))
      const starts = plan.steps.filter(({ action }) => action === 'start').map(({ target }) => target.slice(0, 8))
      expect(starts).toEqual(['server 3', 'server 1'])
      expect(verified).toContainEqual(expect.objectContaining({ check: 'the leader has the latest data', ok: true }))
      expect(await sh('zkops data repair --member 2 --execute', 1)).toContain('without -Djute.maxbuffer=4194304')
      await sh(`${setFlag(2)}; zkops roll restart --member 2 --execute`)
    },
  )

  test.runIf(FULL)('an exec or a stop command that leads to another member changes no file', async () => {
    const [id, other] = await withMode('follower')
    const resync = `zkops data repair --member ${id} --remedy data.resync --execute`
    const bundles = () => sh('ls -d */data/zkops-undo/* || :')
    const before = await bundles()
    expect(await sh(`sed -i 's,/${id}/zoo.cfg,/${other}/zoo.cfg,' zkops.yaml && ${resync}`, 5)).toContain(
      `reaches server ${other}`,
    )
    const [stop, start] = ['stop', 'start'].map((verb) => deployment.executor[verb].replace('{id}', other))
    deployment.writeInventory({ stop, start })
    expect(await sh(resync, 6)).toContain(`server ${other} went down`)
    deployment.writeInventory()
    await deployment.serving()
    expect(await bundles()).toBe(before)
  })

  test.runIf(FULL).each([
    ['zkops is killed', () => 'kill -9 $PPID; exit 1'],
    ['a supervisor starts the server', (id) => deployment.executor.start.replace('{id}', id)],
  ])('the same command finishes a resync if %s at any step', async (_, faultFor) => {
    const [id] = await withMode('follower')
    const path = (name) => join(deployment.dir, name)
    writeFileSync(
      path('exec'),
      `echo >>${path('calls')}; [ "$(wc -l <${path('calls')})" != "$AT" ] || { ${faultFor(id)}; }; exec sh -c "$1"`,
    )
    deployment.writeInventory({ exec: `sh ${path('exec')}` })
    const resync = `zkops data repair --member ${id} --remedy data.resync --execute`
    await sh(`: >calls; ${resync}`)
    const calls = readFileSync(path('calls')).length
    // The first four calls only read. The releases take the others in turn.
    for (const step of faultSteps(calls, 0).filter((at) => at > 4 && RELEASES[at % RELEASES.length] === zookeeper)) {
      const first = await deployment.shell(`: >calls; AT=${step} ${resync}`)
      expect([0, 6, 137], first.stdout + first.stderr).toContain(first.exitCode ?? 137)
      if (first.exitCode !== 0) await sh(resync)
      expect(await deployment.mode(id)).toBe('follower')
    }
  })
})

test('writes that a majority of older images lacks are never dropped silently', { timeout: TIMEOUT_MS }, async () => {
  await using deployment = await startDeployment()
  const sh = (line, expected = 0) => run(deployment, line, expected)
  deployment.writeInventory()
  await sh('zkops znode create /app/setting old --parents --execute && zkops znode create /app/other same --execute')
  await sh('mkdir images && for id in 1 2; do cp -a $id/data images/$id; done')
  await sh(
    'zkops znode create /app/new/password secret --parents --execute && zkops znode set /app/setting new --execute',
  )
  await vi.waitFor(
    async () => expect(await sh(`zkops znode get /app/setting -c ${deployment.member(3).connect}`)).toContain('new'),
    60_000,
  )
  await deployment.kill(1, 2, 3)
  await sh('for id in 1 2; do rm -r $id/data && mv images/$id $id/data; done')

  await sh('mv 3/zoo.cfg 3/hidden.cfg')
  const refusal = await sh('zkops data repair --member 1 --execute', 5)
  expect(refusal).toMatch(/server 3 was not checked for later data.*--accept older-data/)
  expect([deployment.starts(1), deployment.starts(2)]).toEqual([1, 1])
  await sh('zkops data repair --member 1 --accept older-data --execute')
  await sh('mv 3/hidden.cfg 3/zoo.cfg')

  await sh('zkops data repair --member 3 --dry-run && test ! -e state/zkops/exports')
  const output = await sh('zkops data repair --member 3 --execute')
  const [, command, file] = /the writes are exported: .* run: (zkops znode import (\S+).*)/.exec(output)!
  expect(statSync(file).mode & 0o777).toBe(0o600)
  expect(readFileSync(file, 'utf8')).not.toContain('/app/other')
  await sh('zkops znode get /app/new/password', 3)
  await sh(`${command} --execute`)
  expect(await sh('zkops znode get /app/new/password --show-secrets')).toContain('secret')
  expect(await sh('zkops znode get /app/setting')).toContain('new')
})

test.runIf(FULL)(
  'a member that cannot be compared with the leader is exported whole',
  { timeout: TIMEOUT_MS },
  async () => {
    const properties = { 'enforce.auth.enabled': true, 'enforce.auth.schemes': 'digest' }
    await using deployment = await startDeployment({ properties })
    deployment.writeInventory()
    await run(deployment, 'ZKOPS_PASSWORD=secret zkops znode create /kept --auth-user app --execute && sleep 1', 0)
    await deployment.kill(1)
    await deployment.serving(2, 3)
    const { stdout } = await deployment.shell('zkops data repair --member 1 --execute')
    const [, file] = /the writes are exported: .* run: zkops znode import (\S+)/.exec(stdout) ?? expect.fail(stdout)
    expect(readFileSync(file, 'utf8')).toContain('"/kept"')
    expect(await deployment.mode(1)).toBe('follower')
  },
)

test.runIf(FULL)(
  'an only server is stopped only with consent, and never while its tree exists only in memory',
  async () => {
    await using deployment = await startDeployment({ members: 0 })
    const sh = (line, expected = 0) => run(deployment, line, expected)
    deployment.writeInventory()
    await sh('zkops znode create /kept value --execute')
    await deployment.stop(1)
    await sh('rm 1/data/version-2/snapshot.* && zkops data seed --member 1 --execute')
    expect(await sh('zkops znode get /kept')).toContain('value')
    await sh(': >1/data/version-2/log.ffff')
    expect(await sh('zkops data repair --member 1 --execute', 5)).toContain('--accept downtime')
    await sh('zkops data repair --member 1 --accept downtime --execute')
    expect(await sh('zkops znode get /kept')).toContain('value')
    await sh('rm 1/data/version-2/*')
    expect(await sh('zkops data repair --member 1 --accept downtime --execute', 5)).toContain('data.save-tree')
    expect(deployment.starts(1)).toBe(3)
  },
  TIMEOUT_MS,
)

test.runIf(FULL).each([
  ['3.7', 'logs/version-2/*'],
  ['3.9', 'logs/version-2'],
])(
  'an only %s server that has lost %s starts from its snapshot after consent',
  { timeout: TIMEOUT_MS },
  async (zookeeper, lost) => {
    const deployment = await startDeployment({ members: 0, zookeeper })
    onTestFinished(deployment.down)
    const sh = (line, expected = 0) => run(deployment, line, expected)
    deployment.writeInventory()
    await sh('zkops znode create /kept --execute')
    await deployment.kill(1)
    await sh(
      `mkdir -p logs/version-2 && mv 1/data/version-2/log.* logs/version-2 && echo dataLogDir=$PWD/logs >>${deployment.member(1).config}`,
    )
    await sh('zkops data repair --member 1 --execute && zkops znode create /lost --execute')
    await deployment.kill(1)
    await sh(`rm -r ${lost}`)
    const refusal = await sh('zkops data repair --member 1 --execute', 5)
    expect(refusal).toMatch(/data\.no-logs.*restore a backup/s)
    await sh(`${/run: (.*)/.exec(refusal)[1]} --execute`)
    expect(await sh('zkops znode ls /')).toMatch(/^(?!.*lost).*kept/s)
  },
)
