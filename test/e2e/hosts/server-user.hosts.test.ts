/*
 * Whether a server starts is answered for the server's user and disks, whoever asks. Each state of the files is judged by
 * a real server under its own uid, before and after the printed remedies.
 */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { FULL, seeded } from '../../helpers/fixtures/fixtures.ts'
import {
  CALLERS,
  fillDisk,
  NAMELESS_SERVICE_UID,
  readOnlyScratch,
  runAs,
  SERVICE_UID,
} from '../../helpers/hosts/callers.ts'
import type { Host } from '../../helpers/hosts/host.ts'
import { type Network, PACKAGE, startNetwork } from '../../helpers/hosts/network.ts'
import { installZooKeeper } from '../../helpers/hosts/server.ts'
import { CONFIG, DATA_DIR, installServer, type Role, VOLUME, withServer } from '../../helpers/hosts/single-server.ts'
import { describeOnHosts } from '../../helpers/hosts/suite.ts'
import { SEED } from '../../helpers/runner/sample.ts'

const FILES = `${DATA_DIR}/version-2`
const CONNECT = '--connect localhost:2181 --timeout 60s'
const newest = (kind: string): string => `$(ls -t ${FILES}/${kind}.* | head -n 1)`
const oldest = (kind: string): string => `$(ls -t ${FILES}/${kind}.* | tail -n 1)`

interface Fault {
  readonly apply: (host: Host, uid: number) => Promise<unknown>
  readonly role?: Role
  /** The fault is in the content of a file, which lint does not read. */
  readonly isDamage?: boolean
}

/** In the order in which they are applied. */
const FAULTS: Record<string, Fault> = {
  'a start as root': { apply: async (host) => expect(await withServer(host, 0)).toBe(true) },
  'old files of root': { apply: (host) => host.must(`chown 0:0 ${oldest('log')} ${oldest('snapshot')}`) },
  'a version-2 of root': { apply: (host) => host.must(`chown 0:0 ${FILES}`) },
  'a log of root that only root can read': {
    apply: (host) => host.must(`file=${newest('log')} && chown 0:0 $file && chmod 600 $file`),
  },
  'a temporary epoch file of root': { apply: (host) => host.must(`: >${FILES}/acceptedEpoch.tmp`), role: 'member' },
  'an empty log': {
    apply: (host, uid) => host.must(`install -o ${uid} -m 644 /dev/null ${FILES}/log.7000000ff`),
    isDamage: true,
  },
  'an empty epoch file': { apply: (host) => host.must(`: >${FILES}/currentEpoch`), role: 'member', isDamage: true },
  'a nearly full disk': { apply: (host) => fillDisk(host, VOLUME, 60) },
  'a full disk': { apply: (host) => fillDisk(host, VOLUME) },
}

interface State {
  readonly role: Role
  readonly uid: number
  readonly faults: readonly string[]
}

function randomState(random: () => number): State {
  const role = random() < 0.5 ? 'standalone' : 'member'
  const faults = Object.keys(FAULTS).filter((name) => (FAULTS[name]!.role ?? role) === role && random() < 0.3)
  const uid = random() < 0.5 ? SERVICE_UID : NAMELESS_SERVICE_UID
  return {
    role,
    uid,
    faults: faults.filter((name) => name !== 'a full disk' || !faults.includes('a nearly full disk')),
  }
}

const random = seeded(SEED)
const STATES: readonly State[] = [
  { role: 'standalone', uid: NAMELESS_SERVICE_UID, faults: ['old files of root'] },
  {
    role: 'member',
    uid: NAMELESS_SERVICE_UID,
    faults: ['a temporary epoch file of root', 'an empty log', 'an empty epoch file', 'a full disk'],
  },
]
const MORE_STATES: readonly State[] = [
  { role: 'standalone', uid: SERVICE_UID, faults: ['a start as root'] },
  { role: 'standalone', uid: SERVICE_UID, faults: ['a version-2 of root', 'an empty log', 'a nearly full disk'] },
  ...Array.from({ length: 30 }, () => randomState(random)),
]

describeOnHosts("the server's user and disks", () => {
  let network: Network
  let host: Host
  let hardened: string

  beforeAll(async () => {
    network = await startNetwork()
    host = await network.start('zk1', { zkops: PACKAGE })
    await installZooKeeper(host, '3.8')
    hardened = await readOnlyScratch(host)
    await installServer(host, 'standalone', 'snapCount=4')
    await host.must(`install -d -o ${SERVICE_UID} ${DATA_DIR} && echo 1 >${DATA_DIR}/myid`)
    const write = `head -c 100000 /dev/urandom | zkops znode create /value-$n - --execute ${CONNECT} || exit`
    expect(await withServer(host, SERVICE_UID, `for n in 1 2 3 4; do ${write}; done`)).toBe(true)
    await host.must(`cp -a ${DATA_DIR} /srv/standalone`)
    // Snapshots are taken at random points. With the default snapCount, transactions follow the last one.
    await installServer(host, 'standalone')
    await host.must(`mv /srv/standalone ${DATA_DIR}`)
    expect(await withServer(host, SERVICE_UID, `zkops znode create /last --execute ${CONNECT}`)).toBe(true)
    await host.must(`cp -a ${DATA_DIR} /srv/standalone`)
    await installServer(host, 'member')
    await host.must(`cp -a /srv/standalone ${DATA_DIR}`)
    expect(await withServer(host, SERVICE_UID, `zkops znode create /elected --execute ${CONNECT}`)).toBe(true)
    await host.must(`cp -a ${DATA_DIR} /srv/member`)
  }, 600_000)
  afterAll(() => network[Symbol.asyncDispose]())

  const serves = (uid: number): Promise<boolean> =>
    withServer(host, uid, `zkops znode set /value-4 new --execute ${CONNECT}`)
  const doctor = `zkops data doctor --config ${CONFIG} --zookeeper 3.8 --json`

  /** A login that cannot read a file is given the command that can. */
  async function reportForLogin() {
    const report = JSON.parse((await runAs(host, 'login', doctor)).stdout)
    if (report.error === undefined) return report
    expect(report.error.code).toBe('input.unreadable')
    return JSON.parse((await runAs(host, 'login', `${/sudo .*/.exec(report.error.hint)![0]} --json`)).stdout)
  }

  test.each(FULL ? [...STATES, ...MORE_STATES] : STATES)(
    '$role as uid $uid with $faults',
    async ({ role, uid, faults }) => {
      await installServer(host, role)
      await host.must(`cp -a /srv/${role} ${DATA_DIR} && chown -R ${uid}:${uid} ${DATA_DIR}`)
      for (const name of faults) await FAULTS[name]!.apply(host, uid)

      const verdicts = []
      for (const caller of CALLERS) {
        const { exitCode, stdout } = await runAs(host, caller, `${hardened} && ${doctor}`, uid)
        const lint = await runAs(host, caller, `${hardened} && zkops config lint ${CONFIG} --check-files --json`, uid)
        const isRejected = JSON.parse(lint.stdout).findings.some(({ severity }) => severity === 'error')
        verdicts.push({ caller, exitCode, outcome: JSON.parse(stdout).prediction?.outcome, isRejected })
      }
      await host.must(`cp -a ${DATA_DIR} /srv/before`)
      const starts = await serves(uid)
      const isDamaged = faults.some((name) => FAULTS[name]!.isDamage)
      const expected = {
        exitCode: starts ? 0 : 1,
        outcome: starts ? 'serves' : verdicts[0]!.outcome,
        isRejected: isDamaged ? verdicts[0]!.isRejected : !starts,
      }
      // The start has changed the files, and the remedies are to be printed for the same state.
      await host.must(`rm -r ${DATA_DIR} && cp -a /srv/before ${DATA_DIR} && rm -r /srv/before`)
      expect(verdicts).toEqual(CALLERS.map((caller) => ({ caller, ...expected })))
      if (starts) return

      // An ordinary login runs what one report prints. Only a file that it cannot read may hide a further fault.
      const transcript = []
      const reports = faults.includes('a log of root that only root can read') ? 2 : 1
      for (let report = 0; report < reports; report++) {
        const { remedies, followUps } = await reportForLogin()
        const choice = remedies.find(({ prerequisite }) => !prerequisite)
        const steps = [
          ...remedies.filter(({ prerequisite }) => prerequisite),
          ...(choice ? [choice] : []),
          ...followUps,
        ]
        for (const { command } of steps) {
          const isChange = /zkops data (purge|repair)/.test(command)
          const { exitCode, stdout, stderr } = await runAs(
            host,
            'login',
            `${hardened} && ${command}${isChange ? ' --execute' : ''}`,
          )
          transcript.push(command, stdout + stderr)
          expect([0, 1], transcript.join('\n')).toContain(exitCode)
          // The operator decides which of the listed files to delete.
          if (/\bdu\b/.test(command)) await host.must(`rm ${stdout.match(/\/\S*filler/)![0]}`)
          if (command.includes('data repair')) expect(exitCode, stdout).toBe((await host.run(doctor)).exitCode)
        }
      }
      expect(await serves(uid), transcript.join('\n')).toBe(true)
    },
  )

  test('a repair that leaves the disk too full for a start does not exit with 0', async () => {
    await installServer(host, 'standalone')
    await host.must(`cp -a /srv/standalone ${DATA_DIR}`)
    for (const name of ['an empty log', 'a nearly full disk']) await FAULTS[name]!.apply(host, SERVICE_UID)
    const { exitCode, stdout } = await runAs(host, 'owner', `zkops data repair ${CONFIG} --zookeeper 3.8 --execute`)
    expect([exitCode, await serves(SERVICE_UID)], stdout).toEqual([1, false])
    expect(stdout).toMatch(/No space left on device; next: (zkops data purge|du) /)
  })

  test.runIf(FULL).each([
    [[], []],
    [['a version-2 of root'], ['data.not-writable']],
  ])('--collect judges a stopped server whose uid has no name, with %j', async (faults, codes) => {
    await installServer(host, 'member')
    await host.must(`cp -a /srv/member ${DATA_DIR} && chown -R ${NAMELESS_SERVICE_UID}:0 ${DATA_DIR}`)
    for (const name of faults) await FAULTS[name]!.apply(host, NAMELESS_SERVICE_UID)
    const inventory = `ensembles: {main: {config: ${CONFIG}, exec: 'sh -c {command}', servers: [{id: 1, host: zk1}]}}`
    await host.write('/home/admin/zkops.yaml', inventory)
    const collect = async () => {
      const { findings } = JSON.parse((await runAs(host, 'login', 'zkops diagnose --collect --json')).stdout)
      return findings.filter(({ code }) => code.startsWith('data.'))
    }
    const found = await collect()
    expect(found.map(({ code }) => code)).toEqual(codes)
    if (found.length === 0) return
    await host.must(/"(chown [^"]+)"/.exec(found[0].remedy)![1]!)
    expect([await collect(), await serves(NAMELESS_SERVICE_UID)]).toEqual([[], true])
  })

  test('two mounts of one directory as dataDir and dataLogDir are named, and the remedy works', async () => {
    await installServer(host, 'standalone', 'dataLogDir=/mnt/logs')
    await host.must(`cp -a /srv/standalone ${DATA_DIR} && mkdir -p /mnt/logs && mount --bind ${DATA_DIR} /mnt/logs`)
    try {
      const [{ command, why }] = JSON.parse((await runAs(host, 'login', doctor)).stdout).remedies
      expect([why, await serves(SERVICE_UID)]).toEqual([expect.stringContaining('same directory'), false])
      await host.must(command, { user: 'admin' })
      expect(await serves(SERVICE_UID)).toBe(true)
    } finally {
      await host.must('umount /mnt/logs')
    }
  })

  test("a new volume of root is judged for the user of the server's unit", async () => {
    await installServer(host, 'standalone')
    const unit =
      '[Service]\nUser=zookeeper\nEnvironment=ZOOCFGDIR=/etc/zookeeper\nExecStart=/opt/zookeeper/bin/zkServer.sh start-foreground\n'
    await host.write('/etc/systemd/system/zookeeper.service', unit)
    try {
      await host.must(`cp -r /srv/standalone ${DATA_DIR}`)
      // The remedies are for the login's shell, although the doctor runs as root.
      const { exitCode, stdout } = await runAs(host, 'login', `sudo ${doctor}`)
      expect([exitCode, await serves(SERVICE_UID)]).toEqual([1, false])
      for (const { command } of JSON.parse(stdout).remedies) await host.must(command, { user: 'admin' })
      expect(await serves(SERVICE_UID)).toBe(true)
    } finally {
      await host.must('rm /etc/systemd/system/zookeeper.service')
    }
  })
})
