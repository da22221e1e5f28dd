/*
 * The fault campaign: npm run test:faults -- [--seed N] [--runs K] [--jobs J] [--zookeeper RELEASE] [--zkops DIR] [--plan]
 * With --agreement, the seeds are those of the agreement test, and with --operator those of the operator test.
 * With --pager, they are those of the pager test. --episode, which can be repeated, replaces the episodes of its seeds.
 * --outages runs the operator test on total outages. --hidden runs only the episodes with a hidden state.
 * --route replaces the route that the operator's seeds draw, and skips those whose platform does not have it.
 * --platform, which can be repeated, selects the operator's seeds on hosts, in containers or in pods. Pods run 3.9.
 *
 * It runs the seeds N to N+K-1 and needs root. --zkops is the package directory of another build to test, --tarball packs
 * and installs this one first, and --plan only prints the steps.
 * Each run is saved in --output (default: tmp/faults) as SEED.json, with a transcript in SEED.log.
 */

import { spawnSync } from 'node:child_process'
import { randomInt } from 'node:crypto'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { ROOT } from '../helpers/cli/run.ts'
import { ROUTES } from '../helpers/hosts/route.ts'
import { installTarball } from '../helpers/hosts/tarball.ts'
import { type AgreementResult, runAgreement } from './agreement.ts'
import { type AgreementPlan, agreementPlanOf } from './agreement-plan.ts'
import { type OperatorResult, runOperator } from './operator.ts'
import { type OperatorPlan, operatorPlanOf, outagePlanOf, routesOf } from './operator-plan.ts'
import { PLATFORMS } from './operator-site.ts'
import { hasFailed, resultLine, summaryOf } from './operator-summary.ts'
import { EPISODES } from './pager/episodes.ts'
import { type EpisodeName, type PagerPlan, pagerPlanOf } from './pager/plan.ts'
import { type PagerResult, runPager } from './pager/run.ts'
import { type Plan, planOf } from './plan.ts'
import { type Counts, type RunResult, runCampaign } from './run.ts'

const { values } = parseArgs({
  options: {
    seed: { type: 'string', default: String(randomInt(1_000_000)) },
    runs: { type: 'string', default: '1' },
    jobs: { type: 'string', default: '1' },
    zookeeper: { type: 'string' },
    platform: { type: 'string', multiple: true, default: [...PLATFORMS] },
    route: { type: 'string' },
    zkops: { type: 'string' },
    tarball: { type: 'boolean' },
    output: { type: 'string', default: join(ROOT, 'tmp/faults') },
    plan: { type: 'boolean' },
    hidden: { type: 'boolean' },
    operator: { type: 'boolean' },
    outages: { type: 'boolean' },
    agreement: { type: 'boolean' },
    pager: { type: 'boolean' },
    episode: { type: 'string', multiple: true },
  },
})

function fail(message: string): never {
  console.error(message)
  process.exit(2)
}

function integer(flag: 'seed' | 'runs' | 'jobs', least: number): number {
  const value = Number(values[flag])
  if (/^\d{1,9}$/.test(values[flag]) && value >= least) return value
  return fail(`invalid --${flag} "${values[flag]}": expected an integer of at least ${least}`)
}

function countsText({ writes, faults, done, refused, stopped, failovers }: Counts): string {
  return `${writes} writes, ${faults} faults, changes: ${done} done, ${refused} refused, ${stopped} stopped; ${failovers} failovers`
}

const [first, runs, jobs] = [integer('seed', 0), integer('runs', 1), integer('jobs', 1)]
const unknown = values.platform.find((name) => !PLATFORMS.some((platform) => platform === name))
if (unknown !== undefined) fail(`invalid --platform "${unknown}": expected one of ${PLATFORMS.join(', ')}`)
const via = ROUTES.find((name) => name === values.route)
if (via !== values.route) fail(`invalid --route "${values.route}": expected one of ${ROUTES.join(', ')}`)
const unknownEpisode = values.episode?.find((name) => !Object.hasOwn(EPISODES, name))
if (unknownEpisode) fail(`invalid --episode "${unknownEpisode}": expected one of ${Object.keys(EPISODES).join(', ')}`)
if (values.tarball && values.zkops !== undefined) fail('--tarball and --zkops exclude each other')
using tarball = values.tarball ? await installTarball() : undefined
const zkops = values.zkops === undefined ? tarball?.directory : resolve(values.zkops)

function save(
  name: string,
  { transcript, ...saved }: RunResult | AgreementResult | OperatorResult | PagerResult,
): void {
  writeFileSync(join(values.output, `${name}.json`), `${JSON.stringify(saved, null, 2)}\n`)
  recorder(name)(transcript)
}

/** A run that is interrupted leaves its transcript, too. */
function recorder(name: string): (transcript: string) => void {
  return (transcript) => writeFileSync(join(values.output, `${name}.log`), transcript)
}

function selectedPlan(seed: number): Plan {
  const plan = planOf(seed)
  return values.hidden ? { ...plan, episodes: plan.episodes.filter(({ hidden }) => hidden !== undefined) } : plan
}

async function campaignRun(plan: Plan): Promise<RunResult> {
  const result = await runCampaign(plan, zkops, recorder(String(plan.seed)))
  save(String(plan.seed), result)
  const { violation, steps, counts, seconds } = result
  const verdict =
    violation === null
      ? countsText(counts)
      : [`FAILED (${violation.claim}): ${violation.message}`, ...steps].join('\n    ')
  console.log(`seed ${plan.seed}, ${plan.members} members of ${plan.zookeeper}, ${seconds} s: ${verdict}`)
  return result
}

async function agreementRun(plan: AgreementPlan): Promise<AgreementResult> {
  const result = await runAgreement(plan, zkops, recorder(`agreement-${plan.seed}`))
  save(`agreement-${plan.seed}`, result)
  const { violations, seconds } = result
  const verdict =
    violations.length === 0
      ? `${plan.damage.length + plan.states.length} states`
      : ['FAILED', ...violations].join('\n    ')
  console.log(
    `seed ${plan.seed}, by ${plan.route.via}, ${plan.topology} of ${plan.zookeeper}, ${seconds} s: ${verdict}`,
  )
  return result
}

function selectedPagerPlan(seed: number): PagerPlan {
  const plan = pagerPlanOf(seed)
  return { ...plan, episodes: values.episode?.map((name) => ({ name: name as EpisodeName, id: 1 })) ?? plan.episodes }
}

async function pagerRun(plan: PagerPlan): Promise<PagerResult> {
  const result = await runPager(plan, zkops, recorder(`pager-${plan.seed}`))
  save(`pager-${plan.seed}`, result)
  const { violations, seconds } = result
  const names = plan.episodes.map(({ name }) => name).join(', ')
  const verdict = violations.length === 0 ? names : ['FAILED', ...violations].join('\n    ')
  console.log(
    `seed ${plan.seed}, ${plan.scheduler} on a ${plan.on}, security ${plan.security}, ${seconds} s: ${verdict}`,
  )
  return result
}

async function operatorRun(plan: OperatorPlan): Promise<OperatorResult> {
  const record = recorder(`operator-${plan.seed}`)
  const result = await runOperator(plan, { zkops, record })
  save(`operator-${plan.seed}`, result)
  console.log(resultLine(result))
  return result
}

function routedPlan(seed: number): OperatorPlan {
  const plan = values.outages ? outagePlanOf(seed) : operatorPlanOf(seed)
  return { ...plan, route: { ...plan.route, via: via ?? plan.route.via } }
}

const isSelected = (plan: OperatorPlan): boolean =>
  values.platform.includes(plan.platform) && routesOf(plan).includes(plan.route.via)

/** Runs the selected seeds. With --plan, prints their plans and returns no results. */
async function runAll<P extends Plan | AgreementPlan | OperatorPlan | PagerPlan, R>(
  of: (seed: number) => P,
  run: (plan: P) => Promise<R>,
): Promise<R[]> {
  const plans = Array.from({ length: runs }, (_, i): P => {
    const plan = of(first + i)
    const isInPods = 'platform' in plan && plan.platform === 'pods'
    return isInPods ? plan : { ...plan, zookeeper: values.zookeeper ?? plan.zookeeper }
  }).filter((plan) => !('platform' in plan) || isSelected(plan))
  if (values.plan) {
    for (const plan of plans) console.log(JSON.stringify(plan))
    return []
  }
  if (process.getuid?.() !== 0) fail('cannot create the test hosts: run the campaign as root')
  const programs = ['ip', 'nft', 'sshd', 'sudo', 'openssl']
  const missing = programs.filter((program) => spawnSync('sh', ['-c', `command -v ${program}`]).status !== 0)
  if (missing.length > 0) fail(`cannot create the test hosts: install ${missing.join(', ')}`)
  mkdirSync(values.output, { recursive: true })
  const results: R[] = []
  const queue = plans.values()
  const work = async (): Promise<void> => {
    for (const plan of queue) results.push(await run(plan))
  }
  await Promise.all(Array.from({ length: jobs }, work))
  return results
}

function summarize(failed: number, counts: string, total = runs): void {
  if (!values.plan) console.log(`${total} runs, ${failed} failed: ${counts}`)
  process.exitCode = failed === 0 ? 0 : 1
}

if (values.operator || values.outages) {
  const results = await runAll(routedPlan, operatorRun)
  summarize(results.filter(hasFailed).length, summaryOf(results), results.length)
} else if (values.pager) {
  const results = await runAll(selectedPagerPlan, pagerRun)
  const episodes = results.flatMap(({ plan }) => plan.episodes).length
  summarize(results.filter(({ violations }) => violations.length > 0).length, `${episodes} episodes`)
} else if (values.agreement) {
  const results = await runAll(agreementPlanOf, agreementRun)
  const states = results.flatMap(({ plan }) => [...plan.damage, ...plan.states]).length
  summarize(results.filter(({ violations }) => violations.length > 0).length, `${states} states`)
} else {
  const results = await runAll(selectedPlan, campaignRun)
  const total: Counts = { writes: 0, faults: 0, done: 0, refused: 0, stopped: 0, failovers: 0 }
  for (const key of Object.keys(total) as (keyof Counts)[]) {
    total[key] = results.reduce((sum, { counts }) => sum + counts[key], 0)
  }
  summarize(results.filter(({ violation }) => violation !== null).length, countsText(total))
}
