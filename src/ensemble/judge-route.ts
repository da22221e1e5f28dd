/*
 * Probes one route by which a change addresses a member. A route that is broken or reaches another member is refused.
 * One that cannot be verified causes a warning if it is likely to be right or the risk was accepted, and otherwise a
 * refusal.
 */

import { type Refusal, refusal } from '../support/change.ts'
import type { CodeName } from '../support/errors.ts'
import type { Finding } from '../support/finding.ts'
import { type CommandRoute, commandRoutesOf, type ExecutorOptions } from './command-routes.ts'
import { executorFinding } from './executor-findings.ts'
import type { Probe } from './probe-executor.ts'

export interface Judgement {
  readonly refused: Refusal | null
  readonly findings: readonly Finding[]
}

const RISK = 'unverified-executor'
const POD_HINT = 'StatefulSet pods are numbered from 0: use {pod} or {ordinal}, not {id}.'

const usesKubernetes = ({ template }: CommandRoute): boolean => /\b(kubectl|oc)\s/.test(template)

const podAdvice = (route: CommandRoute): string =>
  usesKubernetes(route) && route.template.includes('{id}') ? ` ${POD_HINT}` : ''

function refuse({ member }: CommandRoute, code: CodeName<'refused'>, why: string): Judgement {
  return { refused: refusal(code, why, { server: member.id }), findings: [] }
}

export async function judgeRoute(route: CommandRoute, options: ExecutorOptions): Promise<Judgement> {
  const { member, subject, required } = route
  const result = await route.probe()
  if (result.state === 'broken') return refuse(route, 'executor', result.detail)

  // A stopped container cannot be entered, so the same command is also tried on the members that are up.
  const needsPeers = !member.up && (usesKubernetes(route) || result.state === 'unreachable')
  const peers = needsPeers ? await probePeers(route, options) : []
  const advice = podAdvice(route)
  const wrongProbe = [{ subject, ...result }, ...peers].find(({ state }) => state === 'wrong')
  if (wrongProbe !== undefined) {
    const fix = advice || " Correct the command, that server's config and dataDir in zkops.yaml, or an edited myid."
    return refuse(route, 'wrong-member', `${wrongProbe.subject} reaches ${wrongProbe.detail}.${fix}`)
  }
  if (result.state === 'unreachable' && required) {
    const lostHostAdvice = member.up ? '' : ' If that host is lost, see: zkops help replace-a-dead-disk'
    // If a discovery found no route, the detail has the reason.
    const execAdvice = route.hasKnownProblem ? '' : ' That command must run a shell on the member without a prompt.'
    return refuse(route, 'executor', `${result.detail}.${execAdvice}${advice}${lostHostAdvice}`)
  }
  return judgeIdentity(route, result, peers, options)
}

/** For a route that is not known to be wrong: passes it if it is verified, and warns if it is likely or accepted. */
function judgeIdentity(
  route: CommandRoute,
  result: Probe,
  peers: readonly Probe[],
  options: ExecutorOptions,
): Judgement {
  const { member, subject, plausible } = route
  const unverifiedPeer = peers.find(({ state }) => state !== 'verified' && state !== 'inferred')
  // An only server needs no myid, and shares its host with no other member.
  const isVerified = result.state === 'verified' || (result.state === 'inferred' && options.members.length === 1)
  if (isVerified && unverifiedPeer === undefined) return { refused: null, findings: [] }

  const message = `cannot verify that ${subject} reaches that server: ${(unverifiedPeer ?? result).detail}`
  // A template that reaches the right server for every running peer is taken to do so for this member too.
  const isInferred = unverifiedPeer === undefined && (result.state === 'inferred' || peers.length > 0)
  if (plausible || isInferred || options.accept?.includes(RISK)) {
    return {
      refused: null,
      findings: [executorFinding('roll.unverified-executor', 'warning', message, { member: String(member.id) })],
    }
  }
  const accept = options.accept === undefined ? '' : `, or pass --accept ${RISK}`
  const isDown = !member.up && result.state === 'unreachable'
  const remedy = isDown
    ? 'Bring it back with the steps of "zkops diagnose"'
    : 'Make myid readable for the remote command'
  return refuse(route, RISK, `${message}.${podAdvice(route)} ${remedy}${accept}`)
}

function probePeers(
  { template }: CommandRoute,
  options: ExecutorOptions,
): Promise<(Probe & Pick<CommandRoute, 'subject'>)[]> {
  const routes = options.members.filter(({ up }) => up).flatMap((member) => commandRoutesOf(member, options))
  const matchingRoutes = routes.filter((route) => route.template === template)
  return Promise.all(matchingRoutes.map(async ({ subject, probe }) => ({ subject, ...(await probe()) })))
}
