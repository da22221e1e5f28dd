/* Records what works on a member before its restart, and requires it afterwards. ensemble/restart/ judges the samples. */
import { DEFAULT_RELEASE_LINE, nearestRelease } from '../../config/release.ts'
import { checkClientPorts, type PortAnswer } from '../../ensemble/client-ports/check.ts'
import { keepsPort } from '../../ensemble/client-ports/closing.ts'
import type { ClientPortKind } from '../../ensemble/client-ports/configured.ts'
import { nameList } from '../../ensemble/network/model.ts'
import { nextStartFor } from '../../ensemble/preflight/judge.ts'
import {
  type Baseline,
  type Comparison,
  compareData,
  compareLogin,
  comparePorts,
  type DataSample,
  unknown,
} from '../../ensemble/restart/compare.ts'
import { compareLaunch, type Launch, type LaunchComparison, launchOf } from '../../ensemble/restart/launch.ts'
import { dataSample, readParents } from '../../ensemble/restart/sample.ts'
import { mustAvoidWrites } from '../../ensemble/stop/write-guard.ts'
import type { Survey } from '../../ensemble/survey/model.ts'
import { containerOf } from '../../net/platform/container.ts'
import type { Check } from '../../support/change.ts'
import { clock } from '../../support/clock.ts'
import { nullOnFailure, ZkopsError } from '../../support/errors.ts'
import { groupBy } from '../../support/group.ts'
import type { RestartEnv } from './commands.ts'
import { surveyOf } from './failed-start.ts'
import { loginFailure, withMemberSession } from './sessions.ts'
import { actionMember, type RollMember, type RollView, votersIn } from './view.ts'

/** `risk` is the value of --accept that lets the roll continue despite a difference. */
const SERVICE_ASPECTS = [
  {
    name: 'data',
    check: 'no data is missing',
    evidence: 'the zxid and the znode count were compared',
    code: 'stopped.data-lost',
    risk: 'data-differs',
    advice:
      'Keep clients away from it, and delete none of its files. Check which data directories and volumes it started with',
  },
  {
    name: 'ports',
    check: 'the client ports work',
    evidence: 'every known client port was tried',
    code: 'stopped.client-port',
    risk: 'client-port',
    advice: 'Check its client TLS stores, their passwords and its firewall',
  },
  {
    name: 'login',
    check: 'clients can log in',
    evidence: 'a session was opened',
    code: 'stopped.login',
    risk: 'login',
    advice: 'Check its JAAS file, certificates and authentication settings, or pass the new credentials',
  },
] as const

export const LAUNCH_ASPECTS = [
  {
    name: 'user',
    check: 'the server runs as its user',
    evidence: 'the user of the process was compared',
    code: 'stopped.user',
    risk: 'user',
    advice:
      "Stop it, give its files back to the server's user (chown), and correct the command that starts it in zkops.yaml",
  },
  {
    name: 'flags',
    check: 'the server has its JVM flags',
    evidence: 'jute.maxbuffer and the zookeeper.* flags were compared',
    code: 'stopped.jvm-flags',
    risk: 'jvm-flags',
    advice: 'Set the flags in a file that its launcher reads, such as java.env, and restart it',
  },
] as const

const ASPECTS = [...SERVICE_ASPECTS, ...LAUNCH_ASPECTS] as const

/** The differences that a new zoo.cfg can cause. */
export const REGRESSION_CODES: readonly string[] = SERVICE_ASPECTS.map(({ code }) => code)

/** An aspect is undefined if the baseline has nothing to compare it with. */
export type Comparisons = { readonly [Name in (typeof ASPECTS)[number]['name']]?: Comparison | undefined }

const ATTEMPTS = 3
const RETRY_MS = 1000

/** `newConfig` is the zoo.cfg that the step will install. */
export async function takeBaseline(
  member: RollMember,
  view: RollView,
  { survey, newConfig }: { readonly survey: Survey | undefined; readonly newConfig: Uint8Array | undefined },
  env: RestartEnv,
): Promise<Baseline> {
  const { id } = member
  const current = nextStartFor({ id, survey })
  const next = nextStartFor({ id, survey, newConfig })
  const isKept = (kind: ClientPortKind): boolean =>
    typeof current === 'string' || typeof next === 'string' || keepsPort(kind, id, current.config, next)
  const serving = member.ready ? member : view.members.find((peer) => peer.id === view.leaders[0])
  const canLogIn =
    serving !== undefined && !mustAvoidWrites(view.members) && (await loginFailure(serving, env)) === undefined
  const { exec, values } = env.actions.executor(actionMember(member), 'restart')
  const launch = launchOf(survey, containerOf({ ...values, exec }) !== undefined)
  if (!member.ready) return { login: canLogIn ? 'leader' : null, launch }

  const ports = await portsOf(member, view, survey, env)
  const loginPort = ports.find(({ kind }) => kind === (env.found.target.tls === null ? 'plain' : 'tls'))
  const parents = canLogIn && votersIn(view).length === 1 ? await parentsOf(member, env) : undefined
  const data = (await sampleData(env)).get(id)
  return {
    ports: Object.fromEntries(
      ports.filter(({ kind }) => isKept(kind)).map(({ kind, answer }) => [kind, answer === 'yes']),
    ),
    login: canLogIn && (loginPort === undefined || isKept(loginPort.kind)) ? 'itself' : null,
    data: data && { ...data, parents },
    launch,
  }
}

/** `member` is the restarted member in `view`, and must be serving. */
export async function compareWith(
  before: Baseline,
  member: RollMember,
  view: RollView,
  env: RestartEnv,
): Promise<Comparisons> {
  // A session is a transaction, so the data is compared first.
  const data = before.data && (await dataComparison(before.data, member, view, env))
  const survey = await surveyOf(member, env)
  const launch = before.launch && (await launchComparison(before.launch, member, survey, view, env))
  // A leader with leaderServes=no closes its ports to clients.
  if (member.answer?.refusesClients) return { data, ...launch }

  const isNewLogin = (port: PortAnswer): boolean => port.probe.outcome === 'mismatch' && env.accept.includes('login')
  for (let attempt = 1; ; attempt++) {
    const now = (await portsOf(member, view, survey, env)).filter((port) => !isNewLogin(port))
    const ports = before.ports && comparePorts(before.ports, now)
    const login = before.login ? compareLogin(before.login, await loginFailure(member, env)) : undefined
    const isSettled = regressionOf(member, { ports, login }, env.accept) === undefined
    if (isSettled || attempt === ATTEMPTS || data?.answer === 'no') return { data, ports, login, ...launch }
    await clock.sleep(RETRY_MS, env.signal)
  }
}

async function launchComparison(
  before: Launch,
  member: RollMember,
  survey: Survey | undefined,
  view: RollView,
  env: RestartEnv,
): Promise<LaunchComparison> {
  const others = before.flags === undefined ? votersIn(view).filter(({ id, ready }) => ready && id !== member.id) : []
  const peers = await Promise.all(others.map(async (peer) => ({ id: peer.id, survey: await surveyOf(peer, env) })))
  const release = nearestRelease(member.version ?? '') ?? nearestRelease(DEFAULT_RELEASE_LINE)!
  return compareLaunch(before, { id: member.id, survey }, peers, { release, votes: member.role === 'participant' })
}

async function dataComparison(
  before: DataSample,
  member: RollMember,
  view: RollView,
  env: RestartEnv,
): Promise<Comparison> {
  const samples = await sampleData(env)
  const own = samples.get(member.id)
  if (own === undefined) return unknown('the server did not report its zxid and znode count')
  // Releases differ in their built-in znodes.
  const peers = view.members.filter(({ id, version }) => id !== member.id && version === member.version)
  const parents = before.parents && (await parentsOf(member, env, Object.keys(before.parents)))
  return compareData(
    before,
    { ...own, parents },
    peers.flatMap(({ id }) => samples.get(id) ?? []),
  )
}

async function sampleData({ observer }: RestartEnv): Promise<ReadonlyMap<number, DataSample | undefined>> {
  const first = new Map((await observer.poll()).members.map(({ id, answer }) => [id, answer]))
  const serving = (await observer.poll()).members.filter(({ ready }) => ready)
  return new Map(serving.map(({ id, answer }) => [id, dataSample(first.get(id), answer)]))
}

async function parentsOf(
  member: RollMember,
  env: RestartEnv,
  paths?: readonly string[],
): Promise<DataSample['parents']> {
  return (
    (await withMemberSession(member, env, (session) => readParents(session, paths)).catch(nullOnFailure)) ?? undefined
  )
}

function portsOf(
  { address }: RollMember,
  { overview, membership }: RollView,
  survey: Survey | undefined,
  { found, signal }: RestartEnv,
): Promise<readonly PortAnswer[]> {
  const observed = overview.members.find((member) => member.address === address)!
  return checkClientPorts(observed, found.target, { survey, membership, signal })
}

/** The error for the first difference that is not accepted. */
export function regressionOf(
  member: RollMember,
  comparisons: Comparisons,
  accept: readonly string[],
): ZkopsError | undefined {
  for (const { name, code, risk, advice } of ASPECTS) {
    const comparison = comparisons[name]
    if (comparison?.answer !== 'no' || accept.includes(risk)) continue
    const hint = `${advice}. If the difference is intended, pass --accept ${risk}.`
    return new ZkopsError(code, `${member.name} is serving again, but ${comparison.why}`, { hint })
  }
  return undefined
}

/** `compared` has an entry for each member that this run restarted. */
export function comparisonChecks(compared: ReadonlyMap<number, Comparisons | undefined>): readonly Check[] {
  return ASPECTS.flatMap(({ name, check, evidence }): readonly Check[] => {
    const results = [...compared].map(([id, all]) => ({ id: String(id), result: all?.[name] }))
    if (results.every(({ result }) => result === undefined)) return []
    const groups = groupBy(results, ({ result = unknown('nothing to compare with') }) =>
      result.answer === 'yes' ? '' : result.why,
    )
    const details = [...groups].map(([why, group]) => {
      const servers = nameList(group.map(({ id }) => id))
      return why === '' ? `${evidence} on ${servers}` : `${servers}: ${why}`
    })
    return [{ check, ok: results.every(({ result }) => result?.answer === 'yes') || null, detail: details.join('; ') }]
  })
}
