/* The episodes of the pager test. Each applies a fault, says what the reader must know, and removes the fault. */
import { JAAS_FILE } from '../../helpers/hosts/client-tls.ts'
import type { Heal } from '../../helpers/hosts/host.ts'
import { until } from '../../helpers/hosts/until.ts'
import { crontabTarget, placeOf } from './install.ts'
import type { EpisodeName } from './plan.ts'
import type { Truth } from './reader.ts'
import { LOG_DISK, type Site } from './site.ts'
import type { Watch } from './watch.ts'

type Play = (site: Site, watch: Watch, id: number) => Promise<void>

const DAY_MINUTES = 24 * 60
const DAY_MS = DAY_MINUTES * 60_000
/** Longer than the two hours after which the generated job alerts. */
const BACKUP_GAP_MINUTES = 180
const METRICS_PORT = 7000

const NO_SPARE: Truth = { rank: 'critical', says: /health\.no-spare|NoSpareVoter/ }
const NO_QUORUM: Truth = { rank: 'critical', says: /^error health\.no-(quorum|answer)|NoLeader/m }
const OLD_BACKUPS: Truth = { rank: 'warning', says: /^(warning|error) health\.backup-age/m }

const othersOf = ({ ensemble }: Site, id: number): number[] => ensemble.ids.filter((other) => other !== id)

/** As in a local network, a connection to a host that is gone fails with "No route to host". */
async function loseHost({ ensemble, lostHosts }: Site, id: number): Promise<Heal> {
  const host = ensemble.host(id)
  const heal = await host.block({ verdict: 'reject with icmpx admin-prohibited' })
  lostHosts.add(host)
  await until(`server ${id} has left the quorum`, async () => (await ensemble.mode(id)) === undefined)
  return async () => {
    await heal()
    lostHosts.delete(host)
  }
}

async function stop(site: Site, id: number): Promise<void> {
  await site.ensemble.stop(id)
  await site.ensemble.serving(...othersOf(site, id))
}

async function start({ ensemble }: Site, ...ids: number[]): Promise<void> {
  await ensemble.start(...ids)
  await ensemble.serving()
}

async function replaceCertificate(site: Site, id: number, days: number): Promise<void> {
  const host = site.ensemble.host(id)
  const OWN = site.authority.issue(host.name, { address: host.address, expires: site.now() + days * DAY_MS })
  const script = 'printf %s "$OWN" >own.pem && openssl pkcs12 -export -in own.pem -passout pass:store-password >own.p12'
  await host.must(`cd /etc/client-tls && ${script}`, { env: { OWN } })
  await stop(site, id)
  await start(site, id)
}

/** Starts or ends a window as the guide says: once, wherever the checks run. */
async function maintenance(site: Site, verb: string): Promise<void> {
  await placeOf(site).must(`zkops maintenance ${verb} ${crontabTarget(site.plan)}`, { user: 'admin' })
}

/** Windows do not reach the alerts on the servers' own metrics, whose `for` outlasts a restart. */
async function plannedRestart(site: Site, watch: Watch, id: number, isChecked: boolean): Promise<void> {
  await maintenance(site, "start --for 1h --why 'kernel update'")
  await stop(site, id)
  if (isChecked && site.plan.scheduler !== 'prometheus') await watch.expectSilence('a maintenance window')
  await start(site, id)
  await maintenance(site, 'end')
  await watch.expectSilence('the time after a maintenance window')
}

export const EPISODES: Readonly<Record<EpisodeName, Play>> = {
  async 'lost host'(site, watch, id) {
    const heal = await loseHost(site, id)
    // The followers of a lost leader still serve until they notice its loss.
    await site.ensemble.leader(...othersOf(site, id))
    await site.ensemble.serving(...othersOf(site, id))
    await watch.expectReport(`the loss of zk${id}`, NO_SPARE)
    if (watch.jobs.some(({ host, kind }) => kind === 'backup' && site.lostHosts.has(host))) {
      await watch.expectReport('the loss of the backup host', {
        rank: 'warning',
        says: /No backup of|zkops-backup-host/,
      })
    }
    await heal()
  },

  async 'all hosts lost'(site, watch) {
    const heals = await Promise.all(site.ensemble.ids.map((id) => loseHost(site, id)))
    await watch.expectReport('the loss of all hosts', { rank: 'warning', says: /health\.no-answer/ })
    await watch.expectSilence('a reported outage')
    for (const heal of heals) await heal()
  },

  async 'lost quorum'(site, watch, id) {
    const stopped = othersOf(site, id)
    await site.ensemble.stop(...stopped)
    await until('the quorum is lost', async () => (await site.ensemble.mode(id)) === undefined)
    await watch.expectReport('the loss of the quorum', NO_QUORUM)
    await start(site, ...stopped)
  },

  /** A voter fails three times, another one once, and then the first for longer. */
  async flapping(site, watch, id) {
    for (const failing of [id, id, id, othersOf(site, id)[0]!]) {
      await stop(site, failing)
      await watch.expectReport(`a failure of server ${failing}`, NO_SPARE)
      await start(site, failing)
      await watch.run()
    }
    await stop(site, id)
    await watch.expectReport('a failure after flapping', NO_SPARE)
    await start(site, id)
  },

  async 'filling disk'(site, watch, id) {
    const host = site.ensemble.host(id)
    await host.must(`fallocate -l 48M ${LOG_DISK}/filler`)
    await watch.expectReport(`the disk of zk${id}`, { rank: 'warning', says: /health\.disk-usage/ })
    await host.must(`rm ${LOG_DISK}/filler`)
  },

  async 'stopped backup'(site, watch) {
    const enables = await Promise.all(watch.jobs.filter(({ kind }) => kind === 'backup').map((job) => job.disable()))
    await site.write()
    await watch.expectReport('a stopped backup', OLD_BACKUPS, BACKUP_GAP_MINUTES)
    for (const enable of enables) await enable()
  },

  /** The backups of a stopped server keep succeeding. */
  async 'stale backup source'(site, watch) {
    await stop(site, 1)
    await site.write()
    await watch.expectReport('a stale backup source', OLD_BACKUPS, BACKUP_GAP_MINUTES)
    await start(site, 1)
  },

  async 'expiring certificate'(site, watch, id) {
    await replaceCertificate(site, id, 20)
    await watch.expectReport(`the certificate of zk${id}`, { rank: 'warning', says: /health\.certificate-expiry/ })
    await replaceCertificate(site, id, 400)
  },

  /** The servers have read the file at their start, and do not see the edit. */
  async 'rejected login'(site, watch) {
    const setPassword = (password: string) =>
      Promise.all(
        site.hosts.map((host) => host.must(`sed -i 's/ password="[a-z]*"/ password="${password}"/' ${JAAS_FILE}`)),
      )
    await setPassword('outdated')
    await watch.expectReport('a rejected login', { rank: 'warning', says: /login|CheckFailed/i })
    await setPassword('secret')
  },

  /** A member joins after the jobs were installed, fails, and is removed again. */
  async 'changed membership'(site, watch) {
    const { ensemble } = site
    await ensemble.startJoiner(4)
    await ensemble.serving(4)
    await ensemble.operator.must('zkops reconfig add server.4 --execute', { user: 'admin' })
    await watch.run()
    await ensemble.stop(4)
    await ensemble.serving()
    await watch.expectReport('the failure of a new member', NO_SPARE)
    await ensemble.start(4)
    await ensemble.serving(4)
    await ensemble.operator.must('zkops reconfig remove 4 --accept leader --execute', { user: 'admin' })
    await ensemble.stop(4)
  },

  async 'unscraped leader'({ ensemble }, watch) {
    const leader = ensemble.host(await ensemble.leader())
    const heal = await leader.block({ ports: [METRICS_PORT], verdict: 'reject with tcp reset' })
    await watch.expectReport('an unscraped leader', { rank: 'warning', says: /./ })
    await watch.expectSilence('an ensemble with a leader', 0, /: CRITICAL: /)
    await heal()
  },

  /** The checks see the first planned restart, and only the traces of the second. */
  async 'healthy month'(site, watch, id) {
    for (let step = 1; step <= 5; step++) {
      await site.write()
      await watch.expectSilence('a healthy month', 6 * DAY_MINUTES)
      if (step === 2) await plannedRestart(site, watch, id, true)
      if (step === 4) await plannedRestart(site, watch, await site.ensemble.leader(), false)
    }
  },
}
