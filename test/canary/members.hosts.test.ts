/* Root changes a standalone server, on its host and through ssh, while its user makes links or a second user makes offers. */
import { afterAll, beforeAll, test } from 'vitest'
import { FULL } from '../helpers/fixtures/fixtures.ts'
import { describeOnHosts } from '../helpers/hosts/suite.ts'
import { sampled } from '../helpers/runner/sample.ts'
import { startWorld, type World } from '../sabotage/world.ts'
import { argsOf, STANDALONE_JOBS } from './jobs.ts'
import { prepareMember, ROUTES, type Route, runAsRoot } from './member.ts'
import { clearOffers, FILES, LOOKALIKES, type Offer } from './offers.ts'
import { installStepLibrary } from './steps.ts'
import { canaryJudge, caseLimit, sweep } from './sweep.ts'

const TIMEOUT = { timeout: 1_200_000 }
const REPAIR = STANDALONE_JOBS.find(({ name }) => name === 'data repair')!
/** The repair is the cheapest job, because its server is stopped. */
const JOBS = FULL ? STANDALONE_JOBS : [REPAIR]
const CELLS = JOBS.flatMap((job) =>
  ROUTES.filter((route) => route === 'member' || !job.isLocal).map((route) => [job.name, route, job] as const),
)
/** None starts the server, whose own start may run the shell file. */
const OPEN_TO_FILES = ['logs', 'data repair --no-start --execute']

describeOnHosts('links and offers on a member', () => {
  const judge = canaryJudge('members')
  let world: World
  beforeAll(async () => {
    world = await startWorld({ hostIds: [1], bystanderIds: [] })
    await installStepLibrary(world.host(1))
  })
  afterAll(() => world?.[Symbol.asyncDispose]())

  const run = (route: Route, args: string) => (route === 'member' ? runAsRoot(world, args) : world.zkops(args))

  async function tryOffer(name: string, { cwd, make }: Offer, route: Route, args: string): Promise<void> {
    const host = world.host(1)
    await world.kill(1)
    await clearOffers(host)
    const withdraw = await make(host)
    const result = await (cwd === undefined ? run(route, args) : host.run(`cd ${cwd} && exec zkops ${args}`))
    judge('offered', `${args}, by ${route}: ${name}`, result, await withdraw(result))
    await clearOffers(host)
  }

  test.for(sampled(CELLS, 1))('%s, by %s', TIMEOUT, async ([name, route, job]) => {
    const reset = await prepareMember(world, job, route)
    for (const [title, offer] of sampled(Object.entries(LOOKALIKES), 1)) {
      await reset()
      await tryOffer(title, offer, route, argsOf(job, false))
    }
    await sweep(
      {
        name: `${name}, by ${route}`,
        host: world.host(1),
        reset,
        run: (isHonest) => run(route, argsOf(job, isHonest)),
        maxCases: caseLimit(FULL ? undefined : 2),
      },
      judge,
    )
  })

  test.for(sampled(ROUTES, 1))('the files of a second user, by %s', TIMEOUT, async (route) => {
    const reset = await prepareMember(world, REPAIR, route)
    const offers = Object.entries(FILES).filter(([, { cwd }]) => route === 'member' || cwd === undefined)
    const cells = offers.flatMap((offer) => OPEN_TO_FILES.map((args) => [...offer, args] as const))
    for (const [name, offer, args] of sampled(cells, 3)) {
      await reset()
      await tryOffer(name, offer, route, args)
    }
  })
})
