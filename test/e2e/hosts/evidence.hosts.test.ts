/* Space, ACLs, mounts and units on a real ext4 image, judged locally and through exec. A real server is the witness. */
import { execFileSync } from 'node:child_process'
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { type Caller, runAs, SERVICE_UID } from '../../helpers/hosts/callers.ts'
import type { Host } from '../../helpers/hosts/host.ts'
import { type Network, PACKAGE, startNetwork } from '../../helpers/hosts/network.ts'
import { installZooKeeper } from '../../helpers/hosts/server.ts'
import { CONFIG, DATA_DIR, installServer, VOLUME, withServer } from '../../helpers/hosts/single-server.ts'
import { describeOnHosts } from '../../helpers/hosts/suite.ts'
import { shouldTestWith } from '../../helpers/programs/required.ts'
import { sampled } from '../../helpers/runner/sample.ts'

const UNIT = '/etc/systemd/system/zookeeper.service'
const SCRIPT = '/opt/zookeeper/bin/zkServer.sh'
const INVENTORY = '--inventory /srv/zkops.yaml'
const WRITE = '--execute --connect localhost:2181 --timeout 60s'
const hasImages = existsSync('/dev/loop-control') && ['mkfs.ext4', 'setfacl'].every((tool) => shouldTestWith(tool))
const describeWithImages = hasImages ? describeOnHosts : describe.skip

describeWithImages('evidence about a server on ext4', () => {
  let network: Network
  let host: Host
  let device: string

  beforeAll(async () => {
    const directory = mkdtempSync(join(tmpdir(), 'zkops-ext4-'))
    const attach = 'truncate -s 200M image && losetup --find --show image'
    device = execFileSync('sh', ['-c', attach], { cwd: directory, encoding: 'utf8' }).trim()
    rmSync(directory, { recursive: true })
    network = await startNetwork()
    host = await network.start('zk1', { zkops: PACKAGE, mounts: { '/dev/image': device } })
    await installZooKeeper(host, '3.8')
    await installServer(host, 'standalone')
    expect(await withServer(host, 0, `head -c 100000 /dev/urandom | zkops znode create /own - ${WRITE}`)).toBe(true)
    await host.must(`cp -a ${DATA_DIR} /srv/data && cp ${CONFIG} /srv/original`)
  }, 600_000)
  afterAll(async () => {
    await network?.[Symbol.asyncDispose]()
    execFileSync('losetup', ['--detach', device])
  })
  beforeEach(async () => {
    await host.must(`rm -f ${UNIT} && cp /srv/original ${CONFIG}`)
    await format('-b 4096')
    await inventory(`dataDir: ${DATA_DIR}`)
  })

  const format = (options: string) =>
    host.must(
      `umount ${VOLUME} && mkfs.ext4 -qF ${options} /dev/image && mount /dev/image ${VOLUME} && cp -a /srv/data ${DATA_DIR}`,
    )
  const inventory = (fields: string) =>
    host.write(
      '/srv/zkops.yaml',
      `ensembles: {main: {${fields}, exec: 'sh -c {command}', servers: [{id: 1, host: zk1}]}}`,
    )
  const giveToServer = () => host.must(`chown -R zookeeper: ${DATA_DIR}`)
  const serves = (uid: number) => withServer(host, uid, `zkops znode set /own new ${WRITE}`)

  async function zkops(args: string, caller: Caller = 'root') {
    const { exitCode, stdout } = await runAs(host, caller, `zkops ${args} --json`)
    const report = JSON.parse(stdout)
    const faults = (report.findings ?? []).filter(
      ({ code, severity }) => /^data\.|^config\.directory/.test(code) && severity !== 'info',
    )
    return { ...report, exitCode, faults: faults.map(({ code, severity }) => `${severity} ${code}`) }
  }
  async function expectDoctors(expected: object, caller?: Caller): Promise<void> {
    for (const input of [DATA_DIR, `--member 1 ${INVENTORY}`])
      expect(await zkops(`data doctor ${input} --zookeeper 3.8`, caller), input).toMatchObject(expected)
  }
  const lint = (caller?: Caller) => zkops(`config lint ${CONFIG} --check-files`, caller)
  const collect = () => zkops(`diagnose --collect ${INVENTORY}`)

  test.each(FULL ? ['-b 4096', '-b 1024'] : ['-b 4096'])(
    'root has only its reserve on a full disk (%s)',
    async (options) => {
      await format(options)
      await host.must(`cd ${VOLUME}; fallocate -l 3M spare; fallocate -l 200M filler; sync -f .; ! cat /dev/zero >rest`)
      await expectDoctors({ exitCode: 1, faults: ['error data.disk-full'] })
      expect((await lint()).faults).toEqual(['error config.directory'])
      expect((await collect()).faults).toEqual(['error data.disk-full'])
      const build = `snapshot build /srv/data --output ${VOLUME}/built`
      expect((await zkops(`${build} --dry-run`)).exitCode).toBe(5)
      expect(await serves(0)).toBe(false)

      await host.must(`rm -r ${VOLUME}/spare ${DATA_DIR} && sync -f ${VOLUME} && cp -a /srv/data ${DATA_DIR}`)
      await expectDoctors({ exitCode: 0, faults: ['warning data.disk-full'] })
      expect([(await zkops(`${build} --execute`)).exitCode, await serves(0)]).toEqual([0, true])
    },
  )

  test.runIf(FULL)(
    "an ACL that lets the server in is no denial, and the kernel confirms it to the server's user",
    async () => {
      await giveToServer()
      await host.must(`chmod 750 ${VOLUME}`)
      await expectDoctors({ prediction: { outcome: 'refuses' } })
      await host.must(`setfacl -m u:zookeeper:r-x ${VOLUME} && cd ${DATA_DIR}/version-2 &&
      chown 0:0 log.1 && chmod 600 log.1 && setfacl -m u:zookeeper:r log.1`)
      await expectDoctors({
        prediction: { outcome: 'serves' },
        loss: [],
        remedies: [],
        faults: ['warning data.owner-mismatch'],
      })
      await expectDoctors({ exitCode: 0, faults: [] }, 'owner')
      expect([(await lint()).faults, (await collect()).faults, await serves(SERVICE_UID)]).toEqual([[], [], true])
    },
  )

  test('a disk that was mounted by hand is reported until fstab has it', async () => {
    const check = 'zkops health check --connect localhost:2181 --local --only not-enabled | grep -c /etc/fstab'
    const list = `echo '/dev/image ${VOLUME} ext4 defaults 0 0' >>/etc/fstab`
    await withServer(host, 0, `{ ${check}; ${list}; ${check}; } >/srv/counts; sed -i '$d' /etc/fstab`)
    expect(await host.read('/srv/counts')).toMatch(/^[1-9]\n0\n$/)
  })

  test("the kernel's denial outranks the mode", async () => {
    await giveToServer()
    await host.must(`chattr +i ${DATA_DIR}/version-2`)
    await expectDoctors({ exitCode: 1, faults: ['error data.not-writable'] }, 'owner')
    expect(await serves(SERVICE_UID)).toBe(false)
  })

  test("a read-only bind mount is the caller's, unless the server has it too", async () => {
    await giveToServer()
    await host.must(`mount -o remount,bind,ro ${VOLUME}`)
    await expectDoctors({ exitCode: 0, faults: ['warning data.read-only'], remedies: [] }, 'login')
    expect([(await lint('login')).faults, (await collect()).faults]).toEqual([[], ['warning data.read-only']])
    await host.must(`mount -o remount,bind,rw ${VOLUME}`)
    const inspect = `mount -o remount,bind,ro ${VOLUME} && zkops data doctor ${DATA_DIR}`
    const both = `unshare -m sh -c '${inspect}' && ${inspect} | grep data.not-writable`
    expect(await withServer(host, SERVICE_UID, both)).toBe(true)
  })

  const COMMANDS = [
    // /usr/bin/java is a script on the test hosts, which zkops would follow as a wrapper.
    `ExecStart=/opt/java/bin/java \\\n  org.apache.zookeeper.server.quorum.QuorumPeerMain \\\n  ${CONFIG}`,
    `ExecStart=/bin/sh -c '${SCRIPT} start-foreground ${CONFIG}'`,
    `Environment=ZOOCFG=${CONFIG}\nExecStart=${SCRIPT} start-foreground $ZOOCFG`,
    `ExecStart=${SCRIPT} --config /etc/zookeeper start-foreground`,
  ]
  test.each(sampled(COMMANDS, 2))("root's files are judged for the user of %j", async (command) => {
    await host.write(UNIT, `[Service]\nUser=zookeeper\n${command}\n`)
    await expectDoctors({ prediction: { outcome: 'refuses' }, evidence: { user: { value: SERVICE_UID } } })
  })

  test('a user outside /etc/passwd is looked up, and is unknown if that fails', async () => {
    await host.write(UNIT, `[Service]\nUser=remote\n${COMMANDS[3]}\n`)
    await expectDoctors({ exitCode: 1, faults: ['warning data.user-unknown'] })
    await host.write('/etc/userdb/remote.user', '{"userName": "remote", "uid": 5005, "gid": 5005}')
    await host.must(`ln -s remote.user /etc/userdb/5005.user && sed -i 's/^passwd:.*/& systemd/' /etc/nsswitch.conf`)
    await expectDoctors({ prediction: { outcome: 'refuses' }, evidence: { user: { value: 5005 } } })
    expect(await serves(5005)).toBe(false)
  })

  test('a unit that is not understood makes the user unknown, unless it names the owner', async () => {
    await host.write(UNIT, '[Service]\nUser=zookeeper\nExecStart=/usr/local/bin/start\n')
    const faults = ['warning data.user-unknown']
    await expectDoctors({ exitCode: 1, faults, evidence: { user: { status: 'unknown' } } })
    expect((await collect()).faults).toEqual(faults)
    expect(JSON.stringify(await lint())).toContain('the user is unknown')
    await giveToServer()
    await expectDoctors({ exitCode: 0, faults: [] })
  })

  test('a unit without User= runs the server as root, whoever owns dataDir', async () => {
    await host.write(UNIT, `[Service]\n${COMMANDS[3]}\n`)
    await host.must(`chown 1000 ${DATA_DIR}`)
    await expectDoctors({ exitCode: 0, faults: [] })
  })

  test("the logs of an old installation are not combined with the member's snapshots", async () => {
    await host.must(`printf 'dataDir=/srv/old\ndataLogDir=/srv/old-logs\n' >>${CONFIG}`)
    expect(await withServer(host, 0, `zkops znode create /stale ${WRITE}`)).toBe(true)
    await expectDoctors({ exitCode: 0, faults: [] })
    await host.must(`zkops backup create --repo /srv/repository --member 1 ${INVENTORY}`)
    expect(await host.must('zkops snapshot ls /srv/repository /')).toContain('own')
    await inventory(`dataDir: ${DATA_DIR}, config: ${CONFIG}`)
    expect((await zkops(`data doctor --member 1 ${INVENTORY}`)).error.message).toContain('but /srv/old in')
  })

  test('a login that cannot list its descriptors finds a running server whose dataDir was edited', async () => {
    await inventory('timeout: 60s')
    const doctor = `setpriv --reuid 4242 zkops data doctor --member 1 ${INVENTORY} --json >/srv/report`
    expect(await withServer(host, 0, `echo dataDir=/srv/edited >>${CONFIG}; cd /; ${doctor}; true`)).toBe(true)
    expect(await host.must('cat /srv/report')).toContain('/srv/edited')
  })
})
