/* Runs a change, interrupts it if the plan says so, and checks what its exit code and output claim. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { CliResult } from '../helpers/cli/run.ts'
import type { Running } from '../helpers/hosts/host.ts'
import { until, within } from '../helpers/hosts/until.ts'
import { type Command, fingerprint } from './command.ts'
import type { Interruption } from './plan.ts'
import { ELECTION_LIMIT_MS, Violation, type World } from './world.ts'

export type Outcome = 'done' | 'refused' | 'stopped'

/** A slow restart: the server stays down until the campaign has seen whether the others accept writes without it. */
export const HELD_RESTART =
  'systemctl stop zookeeper; touch /run/held; until [ -e /run/released ]; do sleep 0.2; done; ' +
  'systemctl start zookeeper; rm /run/held /run/released'

/** Statements that are false while the members serve and only the operator has lost the network. */
const FALSE_ALARM = /\b0 of \d+ members are serving|server \d+ is down|Start a quorum|FAILED: the ensemble has a quorum/
const [USAGE, UNREACHABLE, REFUSED] = [2, 4, 5]

/** Runs a change during which no new fault occurs. */
export async function runChange(world: World, command: Command): Promise<Outcome> {
  const { witness } = world
  const [before, modes, since] = [await fingerprint(world), await world.modes(), Date.now()]
  const writable = modes.size > world.members.length / 2 && (await witness.writes(ELECTION_LIMIT_MS))
  const result = await releasing(world, world.spawn(command.args), async (id) => {
    if (writable && !(await witness.writes(ELECTION_LIMIT_MS))) {
      throw new Violation('a change is safe', `writes stopped while zkops restarted server ${id}`)
    }
  })
  const outcome = await outcomeOf(world, command, result, before)
  if (outcome === 'refused') return outcome
  if (writable && (!(await witness.writes(ELECTION_LIMIT_MS)) || witness.longestPauseMs(since) > ELECTION_LIMIT_MS)) {
    throw new Violation('a change is safe', 'writes stopped during the change')
  }
  for (const id of modes.keys()) {
    if (id === command.removed) continue
    const mode = await within(ELECTION_LIMIT_MS, () => world.ensemble.mode(id))
    if (mode === 'standalone') throw new Violation('a change is safe', `server ${id} is standalone after the change`)
    if (mode !== undefined) continue
    throw new Violation('a change is safe', `server ${id} served before the change, and does not after it`)
  }
  return outcome
}

/** Runs a change and applies the fault in its middle. The fault stays in place. */
export async function runInterrupted(world: World, command: Command, fault: Interruption): Promise<Outcome> {
  const { operator } = world.ensemble
  const before = await fingerprint(world)
  const reconnect = command.topic === 'reconfig' ? await operator.cutOffAtReconfig() : undefined
  const running = world.spawn(command.args)
  let [struck, ended] = [false, false]
  void running.result.then(() => (ended = true))
  const strike = async (held?: number): Promise<void> => {
    if (struck || ended) return
    struck = true
    if (fault.kind === 'cut off the operator') return world.cutOffOperator()
    if (fault.kind === 'kill zkops') running.kill()
    else await world.kill(world.idOf(world.idOf(fault.member) === held ? fault.member + 1 : fault.member))
    await reconnect?.()
  }
  if (reconnect !== undefined) {
    await until('zkops sends its request', async () => ended || (await operator.hasSentReconfig()))
    await strike()
  }
  const result = await releasing(world, running, strike)
  const alarm = world.operatorIsCutOff ? FALSE_ALARM.exec(running.output())?.[0] : undefined
  if (alarm !== undefined && (await world.witness.writes(ELECTION_LIMIT_MS))) {
    throw new Violation('state', `zkops said "${alarm}" when only the operator was cut off`)
  }
  return outcomeOf(world, command, result, before)
}

/** Resumes or aborts a stopped change on an ensemble that has no fault. */
export async function recover(world: World, command: Command, how: Interruption['recovery']): Promise<void> {
  const { topic } = command
  const isUnfinished = async (): Promise<boolean> =>
    (await world.zkops(`${topic} status`)).stdout.includes(`${topic} resume`)
  if (!(await isUnfinished())) return
  const attempt = (): Promise<CliResult> => releasing(world, world.spawn(`${topic} ${how} --execute`))
  let result = await attempt()
  // The lock of a killed zkops lasts until its session expires.
  const deadline = performance.now() + 2 * ELECTION_LIMIT_MS
  while (/refused\.locked/.test(result.stdout + result.stderr) && performance.now() < deadline) {
    await sleep(5000)
    result = await attempt()
  }
  if (result.exitCode !== 0) {
    throw new Violation('ordinary changes work', `${topic} ${how} exits with ${result.exitCode} without a fault`)
  }
  const missing = how === 'resume' ? await command.missing() : undefined
  if (missing !== undefined) throw new Violation('exit code', `${topic} resume exits with 0, but ${missing}`)
  if (await isUnfinished())
    throw new Violation('exit code', `${topic} ${how} exits with 0, but the change is unfinished`)
}

async function outcomeOf(world: World, command: Command, { exitCode }: CliResult, before: string): Promise<Outcome> {
  if (exitCode === USAGE) throw new Error(`zkops ${command.args} is a usage error`)
  if (exitCode === 0) {
    const missing = await command.missing()
    if (missing !== undefined) throw new Violation('exit code', `zkops exits with 0, but ${missing}`)
    return 'done'
  }
  if (exitCode !== REFUSED && exitCode !== UNREACHABLE) return 'stopped'
  const hasLeader = [...(await world.modes()).values()].includes('leader')
  if ((await fingerprint(world)) !== before || (hasLeader && String(await world.voters()) !== String(world.members))) {
    throw new Violation('exit code', `zkops exits with ${exitCode}, but it changed a server or the membership`)
  }
  return 'refused'
}

/** Waits for zkops. Whenever it has stopped a server, calls `whileDown` and then lets the restart continue. */
async function releasing(
  { ensemble, servers, killed, paused }: World,
  running: Running,
  whileDown: (id: number) => Promise<void> = async () => {},
): Promise<CliResult> {
  let result: CliResult | undefined
  void running.result.then((ended) => (result = ended))
  const held = (): readonly number[] => servers.filter((id) => ensemble.host(id).has('/run/held'))
  try {
    while (result === undefined || held().length > 0) {
      const id = held().find((one) => !ensemble.host(one).has('/run/released') && ensemble.host(one).has('/run/held'))
      if (id === undefined) {
        await sleep(100)
        continue
      }
      await whileDown(id).finally(() => ensemble.host(id).must('touch /run/released'))
      // A restart also revives a server that was killed or paused.
      killed.delete(id)
      paused.delete(id)
    }
    return result
  } finally {
    running.kill()
    await running.result
  }
}
