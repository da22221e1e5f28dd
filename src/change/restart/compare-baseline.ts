/*
 * Compares a restarted member with its baseline: the data, launch settings, client ports and login from before the
 * restart. An aspect that the baseline lacks is skipped. Ports and login get several attempts.
 */

import { DEFAULT_RELEASE_LINE, nearestRelease } from '../../config/release.ts'
import type { PortAnswer } from '../../ensemble/client-ports/check.ts'
import {
  type Baseline,
  type Comparison,
  compareData,
  compareLogin,
  comparePorts,
  type DataSample,
  unknown,
} from '../../ensemble/restart/compare.ts'
import { compareLaunch, type Launch } from '../../ensemble/restart/launch.ts'
import type { LaunchComparison } from '../../ensemble/restart/peer-launch.ts'
import type { Survey } from '../../hosts/survey/model.ts'
import { clock } from '../../support/clock.ts'
import { type Comparisons, regressionOf } from './aspects.ts'
import { parentsOf, portsOf, sampleData } from './baseline.ts'
import type { RestartEnv } from './commands.ts'
import { surveyOf } from './member-survey.ts'
import { loginFailure } from './sessions.ts'
import { type RollMember, type RollView, votersIn } from './view.ts'

const ATTEMPTS = 3
const RETRY_MS = 1000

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
