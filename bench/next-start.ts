/* What the proof of the next start costs, on three test hosts. ZKOPS_BENCH_BASELINE names the package directory of an earlier build. */
import type { Host } from '../test/helpers/hosts/host.ts'
import { deploySite, forceTrial, healthOf, type Site, targetOf } from '../test/helpers/hosts/next-start/site.ts'
import { median } from './measure.ts'
import { atMost, type Row, told } from './rows.ts'

const ROUNDS = Number(process.env.ZKOPS_BENCH_ROUNDS ?? 9)
const SCHEDULED = 'a scheduled check with nothing changed : the baseline build'

/** Prints the KiB of all processes in other PID namespaces than the host's, ten times a second. */
const WATCH_TRIAL = `own=$(ps -o pidns= -p 1)
while sleep 0.1; do ps -eo pidns=,rss= | awk -v own=$own '$1 != own { sum += $2 } END { print sum + 0 }'; done`

export async function* nextStart(): AsyncGenerator<Row> {
  if (process.getuid!() !== 0)
    return yield { job: 'next-start', value: 'not measured: it needs root', target: '', ok: null }
  await using site = await deploySite('forking', 'three members')
  yield await scheduledCheck(site)
  yield await idleRoll(site)

  const unchanged = await secondsWithTrials(site, [])
  const one = (await secondsWithTrials(site, [1])) - unchanged
  yield atMost('a trial start, time', one, 5, 's')
  yield atMost('the same, peak', await peakOfTrial(site), 150, 'MiB')
  // The test hosts share the cores of one machine, so this ratio has no target.
  yield told('trials on three members : on one', ((await secondsWithTrials(site, site.ids)) - unchanged) / one, 'x')
}

/** The shell of the host times the check, so entering the host does not count. */
async function secondsOf(host: Host, args: string, command = 'health'): Promise<number> {
  const SCRIPT = `TIMEFORMAT=%R; time { zkops ${command} ${args} >/dev/null 2>&1; [ $? -le 1 ]; }`
  return Number(await host.must('bash -c "$SCRIPT" 2>&1', { user: 'admin', env: { SCRIPT } }))
}

async function scheduledCheck(site: Site): Promise<Row> {
  const zkops = process.env.ZKOPS_BENCH_BASELINE
  if (zkops === undefined)
    return { job: SCHEDULED, value: 'not measured', target: 'ZKOPS_BENCH_BASELINE is not set', ok: null }
  const baseline = await site.network.start('witness', { zkops })
  const args = `${targetOf(site)} --changes --state state.json`
  const pairs: (readonly [own: number, peer: number])[] = []
  // The first round fills the states.
  for (let round = 0; round <= ROUNDS; round++)
    pairs.push([await secondsOf(site.operator, args), await secondsOf(baseline, args)])
  const ofPairs = (figure: (pair: (typeof pairs)[number]) => number): number => median(pairs.slice(1).map(figure))
  const times = `${ofPairs(([own]) => own).toFixed(2)} s, ${ofPairs(([, peer]) => peer).toFixed(2)} s`
  const ratio = ofPairs(([own, peer]) => own / peer)
  return atMost(`${SCHEDULED} (${times})`, ratio, 1.15, 'x')
}

async function idleRoll(site: Site): Promise<Row> {
  const ratios: number[] = []
  for (let round = 0; round < ROUNDS; round++) {
    const roll = await secondsOf(site.operator, targetOf(site), 'roll restart --if-pending --execute')
    ratios.push(roll / (await secondsOf(site.operator, targetOf(site))))
  }
  return atMost('roll restart --if-pending with nothing pending : health check', median(ratios), 1.5, 'x')
}

/** The time of a check in which exactly these members are tried. They must include those of every earlier call. */
async function secondsWithTrials(site: Site, ids: readonly number[]): Promise<number> {
  await forceTrial(site, ids)
  const tried = (await healthOf(site)).restart?.members.filter(({ proof }) => proof === 'tried')
  if (tried?.length !== ids.length) throw new Error(`${tried?.length} members were tried instead of ${ids.length}`)

  const seconds: number[] = []
  for (let round = 0; round < ROUNDS; round++) {
    await forceTrial(site, ids)
    seconds.push(await secondsOf(site.operator, targetOf(site)))
  }
  return median(seconds)
}

async function peakOfTrial(site: Site): Promise<number> {
  await forceTrial(site, [1])
  const watcher = site.host(1).spawn(WATCH_TRIAL)
  await healthOf(site).finally(() => watcher.kill())
  const peakKiB = Math.max(...(await watcher.result).stdout.split('\n').map(Number))
  if (!(peakKiB > 0)) throw new Error('no process of a trial was seen')
  return peakKiB / 1024
}
