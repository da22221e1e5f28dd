/* The jobs that need several hosts, through ssh. Each case needs new servers, so even the full tier takes a sample. */
import { afterAll, beforeAll, test } from 'vitest'
import { describeInFull } from '../helpers/hosts/suite.ts'
import { DATA, LOGS, startWorld, type World } from '../sabotage/world.ts'
import { argsOf, ENSEMBLE_JOBS } from './jobs.ts'
import { installStepLibrary } from './steps.ts'
import { canaryJudge, caseLimit, sweep } from './sweep.ts'

describeInFull('links on one host of an ensemble', () => {
  const judge = canaryJudge('ensembles')
  let world: World
  beforeAll(async () => {
    world = await startWorld({ bystanderIds: [] })
    for (const id of [1, 3, 4]) await installStepLibrary(world.host(id))
  })
  afterAll(() => world?.[Symbol.asyncDispose]())

  test.for(ENSEMBLE_JOBS.map((job) => [job.name, job] as const))('%s', { timeout: 1_200_000 }, async ([name, job]) => {
    const host = world.host(job.victim ?? 1)
    const reset = async (): Promise<void> => {
      // Empty hosts have no address.
      await world.reset(job.layout, job.layout.servers === 0 ? 'inventory' : 'address')
      // A package has often given the directories of a new member to the server's user.
      await host.must(`install -d -o zookeeper -g zookeeper ${DATA} ${LOGS}`)
      await job.prepare?.(world)
    }
    await sweep(
      { name, host, reset, run: (isHonest) => world.zkops(argsOf(job, isHonest)), maxCases: caseLimit(2) },
      judge,
    )
  })
})
