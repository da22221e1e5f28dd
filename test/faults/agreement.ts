/*
 * The agreement test. An ensemble is put into generated states that leave it serving, and the reading commands and dry
 * runs are asked about each. Then a restart shows which state it was. The commands must agree with that and each other.
 */

import { startBystander } from '../helpers/hosts/bystander.ts'
import type { HostEnsemble } from '../helpers/hosts/ensemble.ts'
import type { Heal } from '../helpers/hosts/host.ts'
import { placeInventory } from '../helpers/hosts/route.ts'
import { until, within } from '../helpers/hosts/until.ts'
import type { Witness } from '../helpers/hosts/witness.ts'
import { type AgreementPlan, type DamageStep, WITHOUT_SERVERS } from './agreement-plan.ts'
import { type Answer, askAll, damageQuestions, disagreements, stateQuestions, type Truth } from './answers.ts'
import { falseClaims } from './claims.ts'
import { applyDamage, DAMAGE, prepareDamage, startAfresh } from './damage.ts'
import { crash, unusablePorts } from './effects.ts'
import { allPortsWork, deployLayout, isSingle, type Testbed } from './layout.ts'
import { applyState, STATES } from './states.ts'
import { ELECTION_LIMIT_MS } from './world.ts'

export interface AgreementResult {
  readonly plan: AgreementPlan
  readonly violations: readonly string[]
  readonly seconds: number
  readonly transcript: string
}

const OTHER_DATA: Truth = { harms: 'its data', named: /differ|digest|diverge/ }
/** A member that is in an election this long after it has started one will not join. */
const STRANDED_MS = 8000

interface Trial {
  readonly state: string
  readonly witnessed: string
  readonly answers: readonly Answer[]
  readonly brokenRules: readonly string[]
  readonly recover: Heal
}

/** `zkops` is the package directory of the build under test. `record` receives the transcript as it grows. */
export async function runAgreement(
  plan: AgreementPlan,
  zkops?: string,
  record?: (transcript: string) => void,
): Promise<AgreementResult> {
  const started = performance.now()
  await using testbed = await deployLayout(plan, zkops)
  const { ensemble } = testbed
  const violations: string[] = []
  let transcript = ''
  let trial: Trial | undefined
  try {
    const bystander = plan.route.via === 'address' ? await startBystander(ensemble.network, ensemble.ids) : undefined
    if (bystander !== undefined) await placeInventory(ensemble.operator, 'address', bystander)
    for (const step of [...plan.damage, ...plan.states]) {
      await trial?.recover()
      await allPortsWork(testbed)
      trial = await (typeof step === 'string' ? tryState(testbed, plan, step) : tryDamage(testbed, plan, step))
      const { state, witnessed, answers, brokenRules } = trial
      const found = brokenRules.map((text) => `${state}, but ${text}`)
      violations.push(...found)
      transcript += `== ${state}; ${witnessed}\n${answers.map(answerText).join('')}`
      transcript += found.map((text) => `FAILED: ${text}\n`).join('')
      record?.(transcript)
    }
    violations.push(...((await bystander?.disturbances()) ?? []).map((text) => `the bystander was disturbed: ${text}`))
  } catch (error) {
    violations.push(`harness: ${(error as Error).message}`)
    for (const id of ensemble.ids) transcript += `== log of server ${id}\n${await ensemble.log(id).catch(String)}`
  }
  return { plan, violations, seconds: Math.round((performance.now() - started) / 1000), transcript }
}

/** Returns the voters, with the leader last. */
async function votersOf({ layout, ensemble }: Testbed): Promise<readonly number[]> {
  if (isSingle(layout)) return ensemble.ids
  const leader = await ensemble.leader()
  return [...[1, 2, 3].filter((id) => id !== leader), leader]
}

async function tryDamage(testbed: Testbed, plan: AgreementPlan, { name, on }: DamageStep): Promise<Trial> {
  const { layout, ensemble } = testbed
  const { kind } = DAMAGE[name]
  await prepareDamage(testbed, name)
  const id = (await votersOf(testbed)).at(on === 'the leader' ? -1 : 0)!
  const ids = on === 'all members' ? ensemble.ids : [id]
  const heal = await applyDamage(testbed, name, ids)
  const unusable = await unusablePorts(testbed, ensemble.ids)
  const answers = await askAll(ensemble, plan, damageQuestions(layout, id, kind))
  const aftermath = kind === 'firewall' ? [] : await crash(testbed, ids)
  return {
    state: `${ids.length > 1 ? 'every server' : `server ${id}`} has ${name}`,
    witnessed: JSON.stringify({ unusable, aftermath }),
    answers,
    brokenRules: falseClaims(answers, { kind, id, members: ensemble.ids.length, unusable, aftermath }),
    recover: kind === 'firewall' ? heal : () => startAfresh(testbed, heal),
  }
}

async function tryState(testbed: Testbed, plan: AgreementPlan, name: AgreementPlan['states'][number]): Promise<Trial> {
  const { layout, ensemble, witness, authority } = testbed
  const [id, other] = (await votersOf(testbed)) as [number, number?]
  const scene = { ensemble, servers: ensemble.ids, authority }
  const heal = await (name === 'other data' ? giveOtherData(ensemble, witness, id) : applyState(name, id, scene))
  const truth: Truth = name === 'other data' ? OTHER_DATA : STATES[name]
  const answers = await askAll(ensemble, plan, stateQuestions(layout, id, other))
  const works = ['nothing', 'its next connection', 'a membership change'].includes(truth.harms)
  const failure = await restartFailure(testbed, id, works)
  if (works !== (failure === undefined)) throw new Error(`with ${name}, server ${id} ${failure ?? 'serves'}`)
  return {
    state: `server ${id} has ${name}`,
    witnessed: `after a restart it ${failure ?? 'serves'}`,
    answers,
    brokenRules: disagreements(answers, id, truth),
    async recover() {
      await heal?.()
      if (!works) await ensemble.host(id).must('systemctl restart zookeeper')
    },
  }
}

const answerText = ({ args, exitCode, findings, refusal }: Answer): string =>
  [
    `zkops ${args}: exit ${exitCode} ${refusal ?? ''}`,
    ...findings.map(({ severity, code, member, message }) => `  ${severity} ${code} ${member ?? ''}: ${message}`),
    '',
  ].join('\n')

/** Restarts a member and reads from it. Returns what is wrong with it, if anything. */
async function restartFailure(
  { layout, ensemble, witness, ports }: Testbed,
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
    async () =>
      /New election|Snapshotting/.test((await ensemble.log(id)).slice(logged)) ||
      (await ensemble.mode(id)) !== undefined ||
      hasExited(),
  )
  const state = await within(
    patient ? ELECTION_LIMIT_MS : STRANDED_MS,
    async () => (await ensemble.mode(id)) ?? ((await hasExited()) && 'exited'),
  )
  if (state === undefined) return 'does not rejoin'
  if (state === 'exited' || (state === 'standalone' && layout.topology !== 'standalone')) return `is ${state}`
  // The AdminServer of a standalone server reports its mode before the start has succeeded.
  await until(
    `server ${id} accepts a client or exits`,
    async () => (await witness.canUse(id, ports[0]!)) || hasExited(),
  )
  if (await hasExited()) return 'is exited'
  const { lost } = await witness.read(id)
  return lost.length > 0 ? `lacks ${lost.length} acknowledged writes` : undefined
}

/** A member that has accepted a few writes alone is behind the leader when it returns, so it gets only a DIFF. */
async function giveOtherData(ensemble: HostEnsemble, witness: Witness, id: number): Promise<undefined> {
  const restart = (): Promise<string> => ensemble.host(id).must('systemctl restart zookeeper')
  const heal = await applyState(WITHOUT_SERVERS, id, { ensemble, servers: [id] })
  await restart()
  await until('the standalone server accepts a write', () => witness.writes(5000, id))
  await until('it accepts another', () => witness.writes(5000, id))
  await heal()
  await restart()
  await until('it has rejoined', async () => (await ensemble.mode(id)) === 'follower')
}
