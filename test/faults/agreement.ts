/*
 * The agreement test. An ensemble is put into generated states that leave it serving, and the reading commands and dry
 * runs are asked about each. Then a restart shows which state it was. The commands must agree with that and each other.
 */

import { createOpensslCa } from '../helpers/certificates/quorum-tls.ts'
import type { HostEnsemble } from '../helpers/hosts/ensemble.ts'
import { until, within } from '../helpers/hosts/until.ts'
import { startWitness, type Witness } from '../helpers/hosts/witness.ts'
import { type Answer, askAll, disagreements, type Truth } from './answers.ts'
import { deploy } from './deployment.ts'
import { Dice } from './dice.ts'
import { applyState, STATES, type StateName, statesFor } from './states.ts'
import { ELECTION_LIMIT_MS } from './world.ts'

export interface AgreementPlan {
  readonly seed: number
  readonly zookeeper: string
  readonly reconfig: boolean
  readonly quorumTls: boolean
  readonly topology: 'three voters' | 'weights' | 'an observer' | 'an observer master'
  /**
   * Each is put on a follower. Other data cannot be undone, so the states that cause it come last. That includes a
   * zoo.cfg without servers, because the restarted member can accept writes as a standalone server.
   */
  readonly states: readonly (StateName | 'other data')[]
}

export interface AgreementResult {
  readonly plan: AgreementPlan
  readonly violations: readonly string[]
  readonly seconds: number
  readonly transcript: string
}

const OTHER_DATA: Truth = { harms: 'its data', named: /differ|digest|diverge/ }
const STANDALONE: StateName = 'zoo.cfg without servers'
const STATES_PER_RUN = 4
/** A member that is in an election this long after it has started one will not join. */
const STRANDED_MS = 8000

export function agreementPlanOf(seed: number): AgreementPlan {
  const dice = new Dice(seed)
  const zookeeper = dice.pick('3.9', '3.9', '3.8', '3.7', '3.6')
  const features = { reconfig: dice.chance(0.5), quorumTls: dice.chance(0.6) }
  const topology = dice.pick('three voters', 'three voters', 'weights', 'an observer', 'an observer master')
  const left = [...statesFor(features)]
  const states = Array.from({ length: STATES_PER_RUN }, () => left.splice(dice.below(left.length), 1)[0]!)
  states.sort((a, b) => Number(a === STANDALONE) - Number(b === STANDALONE))
  return { seed, zookeeper, ...features, topology, states: dice.chance(0.3) ? [...states, 'other data'] : states }
}

function optionsOf({ zookeeper, reconfig, topology }: AgreementPlan): Parameters<typeof deploy>[0] {
  const common = { zookeeper, reconfig, inventory: { timeout: '20s' } }
  if (topology === 'three voters') return common
  if (topology === 'weights') {
    return { ...common, properties: { 'group.1': '1:2:3', 'weight.1': 2, 'weight.2': 2, 'weight.3': 3 } }
  }
  const servers = [1, 2, 3, 4].map((id) => ({ id, host: `zk${id}`, role: id === 4 ? 'observer' : 'participant' }))
  const properties = {
    'server.4': `zk4:2888:3888:observer${reconfig ? ';2181' : ''}`,
    ...(topology === 'an observer master' ? { observerMasterPort: 2191 } : {}),
  }
  return { ...common, members: 4, properties, inventory: { ...common.inventory, servers } }
}

/** `zkops` is the package directory of the build under test. `record` receives the transcript as it grows. */
export async function runAgreement(
  plan: AgreementPlan,
  zkops?: string,
  record?: (transcript: string) => void,
): Promise<AgreementResult> {
  const started = performance.now()
  using authority = plan.quorumTls ? createOpensslCa() : undefined
  await using ensemble = await deploy({ ...optionsOf(plan), ...(zkops === undefined ? {} : { zkops }) }, authority)
  const witness = await startWitness(ensemble.network, ensemble.ids)
  const violations: string[] = []
  let transcript = ''
  try {
    for (const name of plan.states) {
      const leader = await ensemble.leader()
      const [id, other] = [1, 2, 3].filter((one) => one !== leader) as [number, number]
      const scene = { ensemble, servers: ensemble.ids, authority }
      const heal = await (name === 'other data' ? giveOtherData(ensemble, witness, id) : applyState(name, id, scene))
      const truth: Truth = name === 'other data' ? OTHER_DATA : STATES[name]
      const answers = await askAll(ensemble, { id, other, ...plan })
      const works = ['nothing', 'its next connection', 'a membership change'].includes(truth.harms)
      const failure = await restartFailure(ensemble, witness, id, works)
      transcript += `== server ${id} has ${name}; after a restart it ${failure ?? 'serves'}\n${answers.map(answerText).join('')}`
      if (works !== (failure === undefined)) throw new Error(`with ${name}, server ${id} ${failure ?? 'serves'}`)
      const found = disagreements(answers, id, truth).map((text) => `server ${id} has ${name}, but ${text}`)
      violations.push(...found)
      transcript += found.map((text) => `FAILED: ${text}\n`).join('')
      record?.(transcript)
      if (name === plan.states.at(-1)) break
      await heal?.()
      if (!works) await ensemble.host(id).must('systemctl restart zookeeper')
      await until('all members accept writes', async () =>
        (await Promise.all(ensemble.ids.map((one) => witness.writes(5000, one)))).every(Boolean),
      )
    }
  } catch (error) {
    violations.push(`harness: ${(error as Error).message}`)
    for (const id of ensemble.ids) transcript += `== log of server ${id}\n${await ensemble.log(id).catch(String)}`
  }
  return { plan, violations, seconds: Math.round((performance.now() - started) / 1000), transcript }
}

const answerText = ({ args, exitCode, findings, refusal }: Answer): string =>
  [
    `zkops ${args}: exit ${exitCode} ${refusal ?? ''}`,
    ...findings.map(({ severity, code, member, message }) => `  ${severity} ${code} ${member ?? ''}: ${message}`),
    '',
  ].join('\n')

/** Restarts a member and reads from it. Returns what is wrong with it, if anything. */
async function restartFailure(
  ensemble: HostEnsemble,
  witness: Witness,
  id: number,
  patient: boolean,
): Promise<string | undefined> {
  const host = ensemble.host(id)
  await ensemble.stop(id)
  const logged = (await ensemble.log(id)).length
  await ensemble.start(id)
  const hasExited = async (): Promise<boolean> => (await host.run('systemctl is-active zookeeper')).exitCode !== 0
  await until(
    `server ${id} has started or failed`,
    async () => /New election|Snapshotting/.test((await ensemble.log(id)).slice(logged)) || hasExited(),
  )
  const state = await within(
    patient ? ELECTION_LIMIT_MS : STRANDED_MS,
    async () => (await ensemble.mode(id)) ?? ((await hasExited()) && 'exited'),
  )
  if (state === undefined) return 'does not rejoin'
  if (state === 'exited' || state === 'standalone') return `is ${state}`
  const { lost } = await witness.read(id)
  return lost.length > 0 ? `lacks ${lost.length} acknowledged writes` : undefined
}

/** A member that has accepted a few writes alone is behind the leader when it returns, so it gets only a DIFF. */
async function giveOtherData(ensemble: HostEnsemble, witness: Witness, id: number): Promise<undefined> {
  const restart = (): Promise<string> => ensemble.host(id).must('systemctl restart zookeeper')
  const heal = await applyState(STANDALONE, id, { ensemble, servers: [id] })
  await restart()
  await until('the standalone server accepts a write', () => witness.writes(5000, id))
  await until('it accepts another', () => witness.writes(5000, id))
  await heal()
  await restart()
  await until('it has rejoined', async () => (await ensemble.mode(id)) === 'follower')
}
