/*
 * Records the baseline of a member: what works before its restart, and must therefore work afterwards. It covers the
 * client ports, the login, a sample of the data, and how the server was launched.
 */

import { checkClientPorts, type PortAnswer } from '../../ensemble/client-ports/check.ts'
import { keepsPort } from '../../ensemble/client-ports/closing.ts'
import type { ClientPortKind } from '../../ensemble/client-ports/configured.ts'
import { nextStartFor } from '../../ensemble/preflight/judge.ts'
import type { Baseline, DataSample } from '../../ensemble/restart/compare.ts'
import { launchOf } from '../../ensemble/restart/launch.ts'
import { dataSample, readParents } from '../../ensemble/restart/sample.ts'
import { mustAvoidWrites } from '../../ensemble/stop/write-guard.ts'
import type { Survey } from '../../hosts/survey/model.ts'
import { containerOf } from '../../net/platform/container.ts'
import { nullUnlessFatal } from '../../support/errors.ts'
import type { RestartEnv } from './commands.ts'
import { loginFailure, withMemberSession } from './sessions.ts'
import { actionMember, type RollMember, type RollView, votersIn } from './view.ts'

/** `newConfig` is the zoo.cfg that the step will install. */
export async function takeBaseline(
  member: RollMember,
  view: RollView,
  { survey, newConfig }: { readonly survey: Survey | undefined; readonly newConfig: Uint8Array | undefined },
  env: RestartEnv,
): Promise<Baseline> {
  const { id } = member
  const isKept = keptPortTest(id, survey, newConfig)
  const canLogIn = await tryLogin(member, view, env)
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

/** Returns a test of whether a client port is meant to stay open under the new configuration. */
function keptPortTest(
  id: number,
  survey: Survey | undefined,
  newConfig: Uint8Array | undefined,
): (kind: ClientPortKind) => boolean {
  const currentStart = nextStartFor({ id, survey })
  const nextStart = nextStartFor({ id, survey, newConfig })
  // A string is the reason why a configuration is unknown. Every port is then expected to stay open.
  if (typeof currentStart === 'string' || typeof nextStart === 'string') return () => true
  return (kind) => keepsPort(kind, id, currentStart.config, nextStart)
}

/** If the member does not serve, a login at the leader shows whether one should work after the restart. */
async function tryLogin(member: RollMember, view: RollView, env: RestartEnv): Promise<boolean> {
  const loginMember = member.ready ? member : view.members.find((peer) => peer.id === view.leaders[0])
  if (loginMember === undefined || mustAvoidWrites(view.members)) return false
  return (await loginFailure(loginMember, env)) === undefined
}

export async function sampleData({ observer }: RestartEnv): Promise<ReadonlyMap<number, DataSample | undefined>> {
  const firstView = await observer.poll()
  const secondView = await observer.poll()
  const firstAnswers = new Map(firstView.members.map(({ id, answer }) => [id, answer]))
  const servingMembers = secondView.members.filter(({ ready }) => ready)
  return new Map(servingMembers.map(({ id, answer }) => [id, dataSample(firstAnswers.get(id), answer)]))
}

export async function parentsOf(
  member: RollMember,
  env: RestartEnv,
  paths?: readonly string[],
): Promise<DataSample['parents']> {
  const parents = await withMemberSession(member, env, (session) => readParents(session, paths)).catch(nullUnlessFatal)
  return parents ?? undefined
}

export function portsOf(
  { address }: RollMember,
  { overview, membership }: RollView,
  survey: Survey | undefined,
  { found, signal }: RestartEnv,
): Promise<readonly PortAnswer[]> {
  const observed = overview.members.find((member) => member.address === address)!
  return checkClientPorts(observed, found.target, { survey, membership, signal })
}
