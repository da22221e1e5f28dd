/* One run of the fault campaign: an ensemble on test hosts, a witness that writes throughout, and the episodes of a plan. */

import { createOpensslCa } from '../helpers/certificates/quorum-tls.ts'
import { startWitness } from '../helpers/hosts/witness.ts'
import { HELD_RESTART, recover, runChange, runInterrupted } from './change.ts'
import { commandOf } from './command.ts'
import { deploy } from './deployment.ts'
import { excuseFor } from './excuse.ts'
import { type Episode, needsJoiner, type Plan } from './plan.ts'
import { checkFailover, checkReport } from './reports.ts'
import { type Claim, Violation, World } from './world.ts'

export interface Counts {
  /** Acknowledged writes, each of which was read back from every member. */
  writes: number
  faults: number
  done: number
  /** Changes that were refused because of a fault that concerns them. Any other refusal is a violation. */
  refused: number
  /** Changes that stopped half-way, and were resumed or aborted. */
  stopped: number
  /** Tests of "can lose N". */
  failovers: number
}

export interface RunResult {
  readonly plan: Plan
  readonly counts: Counts
  /** `harness` means that the run could not be completed, which is a failure too. */
  readonly violation: { readonly claim: Claim | 'harness'; readonly message: string } | null
  readonly seconds: number
  readonly steps: readonly string[]
  /** The steps with the output of zkops and, after a violation, the servers' logs. */
  readonly transcript: string
}

const FOUR_LETTER_COMMANDS = { '4lw.commands.whitelist': '*', 'admin.enableServer': false }

/** `zkops` is the package directory of the build under test. `record` receives the transcript as it grows. */
export async function runCampaign(
  plan: Plan,
  zkops?: string,
  record?: (transcript: string) => void,
): Promise<RunResult> {
  const started = performance.now()
  const seconds = (): number => Math.round((performance.now() - started) / 1000)
  const counts: Counts = { writes: 0, faults: 0, done: 0, refused: 0, stopped: 0, failovers: 0 }
  const steps: string[] = []
  let transcript = ''
  const log = (step: string, detail = ''): void => {
    steps.push(step)
    transcript += `== ${new Date().toISOString()} ${step}\n${detail}`
    record?.(transcript)
  }
  using authority = plan.quorumTls ? createOpensslCa() : undefined
  await using ensemble = await deploy(
    {
      members: plan.members,
      zookeeper: plan.zookeeper,
      reconfig: true,
      properties: plan.interfaces === 'default' ? {} : FOUR_LETTER_COMMANDS,
      inventory: { restart: HELD_RESTART, timeout: '8s' },
      ...(zkops === undefined ? {} : { zkops }),
    },
    authority,
  )
  const world = new World(ensemble, await startWitness(ensemble.network, ensemble.ids), log, authority)
  let violation: RunResult['violation'] = null
  try {
    for (const episode of plan.episodes) await runEpisode(world, episode, counts)
    // The last failover shows what the changes have left behind. Two voters have no spare, but must elect again.
    if (await checkFailover(world)) counts.failovers++
    else await world.kill(await ensemble.leader(...world.members))
    await world.heal()
    for (const id of world.members) {
      const { lost } = await world.witness.read(id)
      if (lost.length > 0) throw new Violation('no write is lost', `server ${id} lacks ${lost.slice(0, 10).join(', ')}`)
    }
  } catch (error) {
    const isViolation = error instanceof Violation
    violation = { claim: isViolation ? error.claim : 'harness', message: (error as Error).message }
    for (const id of world.servers) transcript += `== log of server ${id}\n${await ensemble.log(id).catch(String)}`
  }
  counts.writes = world.witness.count()
  return { plan, counts, violation, seconds: seconds(), steps, transcript }
}

async function runEpisode(world: World, episode: Episode, counts: Counts): Promise<void> {
  const { fault, hidden, reports, change, interruption } = episode
  if (needsJoiner(change)) await world.startJoiner()
  await world.assignPositions()
  if (hidden !== undefined) await world.hide(hidden.state, world.idOf(hidden.member))
  const command = await commandOf(world, change)
  if (fault !== null) await world.inject(fault)
  if (fault !== null || interruption !== null || hidden !== undefined) counts.faults++
  for (const report of reports) await checkReport(world, report)

  const excuse = await excuseFor(world, command)
  let outcome = await (interruption === null ? runChange(world, command) : runInterrupted(world, command, interruption))
  if (interruption === null && excuse === undefined && outcome !== 'done') {
    throw new Violation('ordinary changes work', `the change was ${outcome}, but no fault concerns it`)
  }
  counts[outcome]++
  if (outcome === 'stopped') {
    await world.heal()
    await recover(world, command, interruption?.recovery ?? 'resume')
  }
  const failover = episode.failover && outcome === 'done' && interruption === null
  // Without its cause, a refusal must not recur.
  if (outcome === 'refused') {
    await world.heal()
    await world.reviveJoiner()
    outcome = await runChange(world, command)
    if (outcome !== 'done') throw new Violation('ordinary changes work', `the change was ${outcome} without a fault`)
    counts.done++
  }
  await world.adoptMembership()
  if (failover && (await checkFailover(world))) counts.failovers++
  await world.heal()
}
