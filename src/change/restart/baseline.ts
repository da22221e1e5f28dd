/* Records what works on a member before its restart, and requires it afterwards. ensemble/restart/ judges the samples. */

import { DEFAULT_RELEASE_LINE, nearestRelease } from '../../config/release.ts'
import { checkClientPorts, type PortAnswer } from '../../ensemble/client-ports/check.ts'
import { keepsPort } from '../../ensemble/client-ports/closing.ts'
import type { ClientPortKind } from '../../ensemble/client-ports/configured.ts'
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
import { clock } from '../../support/clock.ts'
import { nullOnFailure } from '../../support/errors.ts'
import { type Comparisons, regressionOf } from './aspects.ts'
import type { RestartEnv } from './commands.ts'
import { surveyOf } from './failed-start.ts'
import { loginFailure, withMemberSession } from './sessions.ts'
import { actionMember, type RollMember, type RollView, votersIn } from './view.ts'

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
  const currentStart = nextStartFor({ id, survey })
  const nextStart = nextStartFor({ id, survey, newConfig })
  const isKept = (kind: ClientPortKind): boolean => {
    // A string is the reason why a configuration is unknown. Every port is then expected to stay open.
    const isConfigUnknown = typeof currentStart === 'string' || typeof nextStart === 'string'
    return isConfigUnknown || keepsPort(kind, id, currentStart.config, nextStart)
  }
  // If the member does not serve, a login at the leader shows whether one should work after the restart.
  const loginMember = member.ready ? member : view.members.find((peer) => peer.id === view.leaders[0])
  const canLogIn =
    loginMember !== undefined && !mustAvoidWrites(view.members) && (await loginFailure(loginMember, env)) === undefined
  const { exec, values } = env.actions.executor(actionMember(member), 'restart')
  const launch = launchOf(survey, containerOf({ ...values, exec }) !== undefined)
  if (!member.ready) return { login: canLogIn ? 'leader' : null, launch }

  const ports = await portsOf(member, view, survey, env)
  const loginPort = ports.find(({ kind }) => kind === (env.found.target.tls === null ? 'plain' : 'tls'))
  // An only voter has no peer to be compared with, so some of its parent znodes are recorded instead.
  const isOnlyVoter = votersIn(view).length === 1
  const parents = canLogIn && isOnlyVoter ? await parentsOf(member, env) : undefined
  const data = (await sampleData(env)).get(id)
  return {
    ports: Object.fromEntries(
      ports.filter(({ kind }) => isKept(kind)).map(({ kind, answer }) => [kind, answer === 'yes']),
    ),
    // No login is expected afterwards if the new configuration closes the port that zkops uses.
    login: canLogIn && (loginPort === undefined || isKept(loginPort.kind)) ? 'itself' : null,
    data: data ? { ...data, parents } : undefined,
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
  const data = before.data ? await dataComparison(before.data, member, view, env) : undefined
  const survey = await surveyOf(member, env)
  const launch = before.launch ? await launchComparison(before.launch, member, survey, view, env) : undefined
  // A leader with leaderServes=no closes its ports to clients.
  if (member.answer?.refusesClients) return { data, ...launch }

  // With --accept login, a port may stop working with the TLS settings of zkops.
  const isAcceptedTlsMismatch = (port: PortAnswer): boolean =>
    port.probe.outcome === 'mismatch' && env.accept.includes('login')
  for (let attempt = 1; ; attempt++) {
    const portAnswers = (await portsOf(member, view, survey, env)).filter((port) => !isAcceptedTlsMismatch(port))
    const ports = before.ports ? comparePorts(before.ports, portAnswers) : undefined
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
  // If the old process was not seen, the JVM flags of the other voters are the reference.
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
  const memberSample = samples.get(member.id)
  if (memberSample === undefined) return unknown('the server did not report its zxid and znode count')
  // Releases differ in their built-in znodes.
  const peers = view.members.filter(({ id, version }) => id !== member.id && version === member.version)
  const parents = before.parents ? await parentsOf(member, env, Object.keys(before.parents)) : undefined
  return compareData(
    before,
    { ...memberSample, parents },
    peers.flatMap(({ id }) => samples.get(id) ?? []),
  )
}

async function sampleData({ observer }: RestartEnv): Promise<ReadonlyMap<number, DataSample | undefined>> {
  const firstView = await observer.poll()
  const secondView = await observer.poll()
  const firstAnswers = new Map(firstView.members.map(({ id, answer }) => [id, answer]))
  const servingMembers = secondView.members.filter(({ ready }) => ready)
  return new Map(servingMembers.map(({ id, answer }) => [id, dataSample(firstAnswers.get(id), answer)]))
}

async function parentsOf(
  member: RollMember,
  env: RestartEnv,
  paths?: readonly string[],
): Promise<DataSample['parents']> {
  const parents = await withMemberSession(member, env, (session) => readParents(session, paths)).catch(nullOnFailure)
  return parents ?? undefined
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
