/* Runs each job on hosts with each sabotage that applies to it. The servers, systemd, ssh and sudo are real. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { FULL } from '../helpers/fixtures/fixtures.ts'
import { ROUTES, type RouteName, routeOf } from '../helpers/hosts/route.ts'
import { describeOnHosts } from '../helpers/hosts/suite.ts'
import { SEED } from '../helpers/runner/sample.ts'
import type { HostJob } from './host-jobs.ts'
import { SABOTAGES, type Sabotage, type SabotageName, tookEffect } from './host-sabotages.ts'
import { judgeControl, sabotageJudge } from './judge.ts'
import { startWorld, type World } from './world.ts'

/** The cells that run outside the full tier. */
const SAMPLE: Readonly<Record<string, readonly SabotageName[]>> = {
  'backup restore': ['the inventory names other data directories', 'the server starts on a copy of its earlier files'],
  'data repair': ['the server starts as root'],
  'reconfig add': ['the server starts without a JVM flag'],
}

function sabotagesOf({ name, steps }: HostJob): readonly SabotageName[] {
  if (!FULL) return SAMPLE[name] ?? []
  const names = Object.keys(SABOTAGES) as SabotageName[]
  return names.filter((sabotage) => SABOTAGES[sabotage].steps.some((step) => steps.includes(step)))
}

/** Empty hosts have no address, and on a member zkops changes no other host. */
function routesOf({ layout: { servers } }: HostJob): readonly RouteName[] {
  if (servers === 0) return ['inventory']
  return servers === 1 ? ROUTES : ['inventory', 'address']
}

export function describeHostJobs(subject: string, jobs: readonly HostJob[]): void {
  const selected = jobs.filter((job) => sabotagesOf(job).length > 0)
  if (selected.length === 0) return void test.skip(subject)
  describeOnHosts(subject, () => {
    const judge = sabotageJudge(subject)
    let world: World
    beforeAll(async () => {
      world = await startWorld()
    })
    afterAll(() => world?.[Symbol.asyncDispose]())

    async function run(job: HostJob, route: RouteName, sabotage?: Sabotage) {
      await world.reset(job.layout, route)
      await job.prepare?.(world)
      await sabotage?.arrange(world, job.victim ?? 1)
      const args = job.args.replace('WAIT', sabotage?.stalls ? '10s' : '1m')
      const result = await world.zkops(args.endsWith(' abort') ? args : `${args} --execute`, sabotage?.env)
      expect.soft(await world.bystander.disturbances(), 'the bystander').toEqual([])
      return result
    }

    for (const job of selected) {
      const { via } = routeOf(SEED + jobs.indexOf(job), 1, routesOf(job))
      const cells = sabotagesOf(job).map((name) => {
        const { needsInventory }: Sabotage = SABOTAGES[name]
        return [name, needsInventory ? 'inventory' : via] as const
      })
      describe(job.name, () => {
        test.each([...new Set(cells.map(([, route]) => route))])('control, by %s', async (route) =>
          judgeControl(await run(job, route), () => job.goal(world)),
        )

        test.each(cells)('%s, by %s', async (name, route) => {
          const result = await run(job, route, SABOTAGES[name])
          await judge(`${job.name}: ${name}`, result, await tookEffect(world, job.victim ?? 1), () => job.goal(world))
        })
      })
    }
  })
}
