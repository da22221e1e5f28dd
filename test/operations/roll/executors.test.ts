import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { expect, onTestFinished, test, vi } from 'vitest'
import { podOf } from '../../../src/config/inventory/pod.ts'
import { probeExecutor } from '../../../src/ensemble/probe-executor.ts'
import { memberHost } from '../../../src/hosts/member-host.ts'
import { memberCommand } from '../../../src/net/remote/command.ts'
import { podCommandOf } from '../../../src/net/remote/kubectl.ts'
import { restartKind } from '../../../src/operations/roll/restart.ts'
import { quoted } from '../../../src/support/shell-words.ts'
import { fakeHosts, setting } from '../../helpers/mocks/fake-hosts.ts'
import { shouldTestWith, testWith } from '../../helpers/programs/required.ts'
import { canSudo, startSshd } from '../../helpers/programs/sshd.ts'
import { useTestClock } from '../../helpers/runner/test-clock.ts'

useTestClock()

vi.setConfig({ testTimeout: 120_000 })

const VALUES = { id: 1, host: '127.0.0.1', zone: null, dataDir: null, dataLogDir: null, config: null }

test('output is delimited byte for byte, whatever a login prints', { tags: ['slow'] }, async () => {
  const bytes = fc.uint8Array({ maxLength: 500 })
  const property = fc.property(bytes, fc.stringMatching(/^[\w $'"]*$/), fc.nat(255), async (input, banner, status) => {
    const exec = `sh -c 'printf %s "$0"; sh -c "$1"; printf %s "$0"' ${quoted(banner)}`
    const result = await memberHost(exec, VALUES, new AbortController().signal).run(`cat; exit ${status}`, input)
    expect([result.exitCode, result.stdout]).toEqual([status, Buffer.from(input)])
  })
  await fc.assert(property, { numRuns: 20, seed: 3 })
})

test('output that arrives after the executor has exited is still read', { tags: ['slow'] }, async () => {
  const host = memberHost(`sh -c '(sleep 0.2; sh -c "$0") &'`, VALUES, new AbortController().signal)
  expect((await host.run('echo late')).stdout.toString()).toBe('late\n')
})

test.each([
  ['echo', 'does not preserve'],
  ['true', 'does not preserve'],
  [`sh -c 'sh -c "$0" | head -n 2'`, 'does not preserve'],
  ['nice sh -c {command}', 'Remove {command} from exec'],
  ['false', 'exit code 1'],
  ['/no/such/program', 'the program /no/such/program was not found'],
])('exec: %s is refused in the plan', { tags: ['slow'] }, async (exec, why) => {
  await using hosts = await fakeHosts()
  for (const kind of [restartKind, setting('snapCount=6000')]) {
    const { refused } = await hosts.plan(kind, { exec }, { accept: ['unverified-executor'] })
    expect(refused).toMatchObject({ code: 'refused.executor', why: expect.stringContaining(why) })
  }
})

testWith('sshd')(
  'a real ssh is refused if it splits the command or cannot transfer a file',
  { tags: ['slow'] },
  async () => {
    await using hosts = await fakeHosts()
    await using sshd = await startSshd(join(hosts.dir, 'ssh'), process.env.PATH!)
    const why = async (rest: string, kind = setting('snapCount=6000')) =>
      (await hosts.plan(kind, { exec: `${sshd.ssh} ${rest}` }, { servers: [1] })).refused?.why
    expect(await why('{host} sh -c')).toContain('does not preserve the quoting')
    expect(await why('-n {host}')).toContain('does not forward standard input')
    expect(await why('-tt {host}')).toContain('allocates a terminal')
    expect(await why('-tt {host}', restartKind)).toBeUndefined()
    expect(await why('{host}')).toBeUndefined()
  },
)

test.runIf(shouldTestWith('sshd') && canSudo('nobody'))(
  'sudo over a real ssh determines the permissions',
  { tags: ['slow'] },
  async () => {
    await using hosts = await fakeHosts()
    await using sshd = await startSshd(join(hosts.dir, 'ssh'), process.env.PATH!)
    const why = async (sudo: string) =>
      (await hosts.plan(setting('snapCount=6000'), { exec: `${sshd.ssh} {host} sudo -n ${sudo}` }, { servers: [1] }))
        .refused?.why
    expect(await why('sh -c')).toContain('does not preserve the quoting')
    expect(await why('-u nobody sh -c {command}')).toMatch(/permission denied\. Give zkops the rights of root/)
    expect(await why('sh -c {command}')).toBeUndefined()
    chmodSync(hosts.dir, 0o755)
    expect(await why('-u nobody sh -c {command}')).toContain('not writable')
  },
)

test.each([
  ['prod-{id}', 'prod-{id}', 'refused.wrong-member'],
  ['{pod}', 'prod-{id}', 'refused.wrong-member'],
  [undefined, 'prod-{id}', 'refused.wrong-member'],
  [undefined, 'other-{id}', 'refused.unverified-executor'],
  ['{pod}', 'prod-{ordinal}', undefined],
  [undefined, '{pod}', undefined],
])('with a member down, exec in %s and deleting %s gives %s', { tags: ['slow'] }, async (entered, deleted, code) => {
  await using hosts = await fakeHosts()
  const fields = {
    exec: entered && `kubectl exec -i ${entered} -- sh -c`,
    restart: { here: `kubectl delete pod ${deleted}` },
  }
  await hosts.ensemble.end(1)
  writeFileSync(hosts.path(1, 'stopped'), '')
  const { refused, plan } = await hosts.plan(restartKind, fields, { servers: [1] })
  expect(refused?.code, refused?.why).toBe(code)
  if (code === undefined) expect(plan.steps[0]!.detail).toContain('runs: kubectl delete pod prod-0')
  const accepted = await hosts.plan(restartKind, fields, { servers: [1], accept: ['unverified-executor'] })
  expect(accepted.refused?.code).toBe(code === 'refused.wrong-member' ? code : undefined)
})

test.each([undefined, 'sh -c', 'sh -c {command}'])(
  "another member's zoo.cfg is not edited (exec: %s)",
  { tags: ['slow'] },
  async (exec) => {
    await using hosts = await fakeHosts()
    const { refused } = await hosts.plan(setting('snapCount=6000'), { exec, config: hosts.path(1) })
    expect(refused).toMatchObject({ code: 'refused.wrong-member', counterexample: { server: 2 } })
  },
)

test.each([
  ['kubectl -n a delete pod zk-1 --grace-period 5 --context=b', 'kubectl exec zk-1 -n a --context=b -- sh -c'],
  ['/bin/oc delete --wait pod/zk-1 && sleep 1', '/bin/oc exec zk-1 -- sh -c'],
  ['kubectl exec zk-1 -c zk -- kill -s TERM 1', 'kubectl exec zk-1 -c zk -- sh -c'],
  ['KUBECONFIG=x kubectl delete pod zk-1', null],
  ['kubectl -n "$NS" delete pod zk-1', null],
  ["ssh bastion 'kubectl delete pod zk-1'", null],
])('finds the pod in %s', (command, exec) => expect(podCommandOf(command)).toEqual({ pod: 'zk-1', exec }))

test.each([
  [{ host: 'zk-2.example.org' }, 'prod-1', 1],
  [{ host: 'zk-7.zk.default.svc' }, 'zk-7', 7],
  [{ pod: 'zk-{ordinal}' }, 'zk-1', 1],
  [{ pod: 'zk-{id}' }, 'zk-20', 20],
  [{ ordinal: 4 }, 'prod-4', 4],
])('the second server with %j is pod %s', (fields, pod, ordinal) => {
  const own = { id: 20, host: 'b', ...fields }
  expect(podOf(own, [own, { id: 10, host: 'a' }], 'prod')).toEqual({ pod, ordinal })
})

test('shell variables named pod and ordinal are left to the shell', () => {
  const command = `echo \${pod} \${ordinal}`
  expect(memberCommand({ command, where: 'here' }, null, VALUES).text).toBe(command)
})

test('a zoo.cfg that cannot be found must be named in the inventory', { tags: ['slow'] }, async () => {
  await using hosts = await fakeHosts()
  await expect(hosts.plan(setting('snapCount=6000'), { config: undefined })).rejects.toMatchObject({
    code: 'usage',
    hint: expect.stringContaining('Set config for the server'),
  })
})

test('a pod command that would run inside the pod is a warning', { tags: ['slow'] }, async () => {
  await using hosts = await fakeHosts()
  const warnings = async (restart) => {
    const { findings } = await hosts.plan(
      restartKind,
      { exec: 'kubectl exec -i {pod} -- sh -c', restart },
      { servers: [1] },
    )
    return findings.filter(({ code }) => code === 'roll.unverified-executor').map(({ remedy }) => remedy)
  }
  expect(await warnings('kubectl delete pod {pod}')).toEqual([expect.stringContaining('restart: {here:')])
  expect(await warnings({ here: 'kubectl delete pod {pod}' })).toEqual([])
})

test('myid is found in a dataDir that is relative to the directory of the server', { tags: ['slow'] }, async () => {
  await using hosts = await fakeHosts()
  writeFileSync(hosts.path(1), 'dataDir=data\n')
  // This shell stands in for the server: the survey recognizes it by its arguments.
  const args = ['-c', 'read -r _', 'org.apache.zookeeper.server.quorum.QuorumPeerMain', hosts.path(1)]
  const server = spawn('sh', args, { cwd: hosts.path(1, ''), argv0: 'java' })
  onTestFinished(() => void server.kill())
  await once(server, 'spawn')
  const probe = (id: number) =>
    probeExecutor('sh -c', { ...VALUES, id, config: hosts.path(1) }, new AbortController().signal)
  expect([(await probe(1)).state, (await probe(2)).state]).toEqual(['verified', 'wrong'])
})
