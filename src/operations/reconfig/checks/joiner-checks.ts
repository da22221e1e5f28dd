/*
 * Checks that a joiner has the right id, is connected to this ensemble, is in sync and is configured like the members.
 * ZooKeeper checks none of this: it accepts a server that is down or belongs to another ensemble.
 */

import type { ServerLine } from '../../../config/ensemble.ts'
import { hostKind, unreachableLoopback } from '../../../config/topology.ts'
import type { Access } from '../../../ensemble/access.ts'
import { compareWithPeers, type SurveyedLaunch } from '../../../ensemble/restart/peer-launch.ts'
import { queryAdmin } from '../../../net/admin/admin-server.ts'
import type { Membership } from '../../../net/observe/membership.ts'
import { GUESSED_ADMIN_PORT, stateOf } from '../../../net/observe/model.ts'
import { hex64 } from '../../../support/bigint.ts'
import type { Refusal } from '../../../support/change.ts'
import { SETUP_GAPS } from '../../../support/setup-gaps.ts'
import type { PreflightMember } from '../../preflight/preflight.ts'
import type { CurrentState } from '../observe/current-state.ts'
import type { CommittedConfig, EnsembleObservation, JoinerObservation } from '../observe/observe.ts'
import { notChecked, type PreCheck, passed, refused, warned } from './check-result.ts'

/** The order matters, because the first refusal is the one that is reported. */
export async function joinerChecks(
  joiner: JoinerObservation,
  seen: EnsembleObservation,
  committed: CommittedConfig,
  currentState: CurrentState,
): Promise<readonly PreCheck[]> {
  const check = `joiner ${joiner.id}`
  const address = loopbackCheck(check, joiner.id, joiner.line, currentState)
  // A joiner that the plan has yet to install cannot be queried.
  if (joiner.isPending) return [address]
  const autocreate = await autocreateCheck(check, joiner, seen.sessions.access)
  return [identityCheck(check, joiner, committed), syncCheck(check, joiner, currentState), address, autocreate]
}

/** Checks for a member whose addresses or ports change. */
export function movedChecks(id: number, line: ServerLine, currentState: CurrentState): readonly PreCheck[] {
  const check = `member ${id}`
  return [
    loopbackCheck(check, id, line, currentState),
    notChecked(check, 'new ports reachable from the members', SETUP_GAPS.closedPorts),
  ]
}

/** A joiner with a lower jute.maxbuffer is in sync until the first large write, which stops it. */
export function launchCheck(
  joiner: Pick<PreflightMember, 'id' | 'survey' | 'release' | 'votes'>,
  members: readonly SurveyedLaunch[],
  accept: readonly string[],
): PreCheck {
  const check = `joiner ${joiner.id}`
  const about = 'user and JVM flags'
  const { user, flags } = compareWithPeers({ id: joiner.id, survey: joiner.survey }, members, joiner)
  const results = [
    { risk: 'user', comparison: user },
    { risk: 'jvm-flags', comparison: flags },
  ]
  const faults = results.flatMap(({ risk, comparison }) =>
    comparison?.answer === 'no'
      ? [{ risk, why: `server ${joiner.id} differs from the members: ${comparison.why}` }]
      : [],
  )
  const fault = faults.find(({ risk }) => !accept.includes(risk))
  if (fault !== undefined) {
    const remedy = `Give its launcher the settings of the members and start it again, or pass --accept ${fault.risk}`
    return refused(check, about, `${fault.why}. ${remedy}`, 'refused.joiner-differs')
  }
  if (faults.length > 0) return warned(check, about, faults.map(({ why }) => why).join('; '), 'reconfig.accepted')
  if (user?.answer === 'yes' && flags?.answer === 'yes') return passed(check, about, 'like those of the members')
  return notChecked(check, about, flags?.answer === 'unknown' ? flags.why : SETUP_GAPS.noProcess)
}

function identityCheck(check: string, { id, line, member }: JoinerObservation, committed: CommittedConfig): PreCheck {
  const about = 'correct id and ensemble'
  const { answer } = member
  // The AdminServer port is often a guess, so its failure is the least informative.
  const failure = member.failures.find(({ source }) => source !== 'admin')?.message ?? 'the client port does not answer'
  if (answer === null) return refused(check, about, failure, 'refused.joiner-down')
  if (answer.id !== null && answer.id !== id) {
    return refused(check, about, `the server at that address has id ${answer.id}, not ${id}`, 'refused.wrong-id')
  }
  const state = stateOf(member)
  if (state === 'standalone' || state === 'leading') {
    const what = state === 'standalone' ? 'is standalone' : 'is the leader of another ensemble'
    return refused(check, about, `server ${id} ${what}`, 'refused.other-ensemble')
  }
  const joinerConfig = answer.membership
  const mismatch = joinerConfig === null ? undefined : configMismatch(id, joinerConfig, committed)
  if (mismatch !== undefined) return refused(check, about, mismatch.why, mismatch.code)
  const ports = differentPorts(line, answer.settings)
  if (ports !== null) return refused(check, about, `server ${id} has ${ports}`, 'refused.joiner-differs')
  if (joinerConfig === null) return notChecked(check, about, `server ${id} does not report its configuration`)
  return passed(check, about, `server ${id} has adopted version ${hex64(joinerConfig.version ?? committed.version)}`)
}

/** A configuration that shares an entry with the committed one is taken for an earlier version of it. */
function configMismatch(
  id: number,
  joinerConfig: Membership,
  committed: CommittedConfig,
): Pick<Refusal, 'code' | 'why'> | undefined {
  if (joinerConfig.text === committed.text) return undefined
  const lines = committed.text.split('\n')
  const sharesEntries = joinerConfig.text.split('\n').some((entry) => lines.includes(entry))
  if (!sharesEntries) {
    const why = `server ${id} has the configuration of another ensemble, version ${hex64(joinerConfig.version ?? 0n)}`
    return { code: 'refused.other-ensemble', why }
  }
  const why = `server ${id} has a different configuration, version ${hex64(joinerConfig.version ?? 0n)}: it has not adopted the ensemble's yet`
  return { code: 'refused.joiner-behind', why }
}

/** Compares the ports that `conf` reports with the server's entry. Null if no reported port differs. */
function differentPorts({ addresses }: ServerLine, settings: ReadonlyMap<string, string>): string | null {
  const [address] = addresses
  if (address === undefined || addresses.length > 1) return null
  const { quorumPort, electionPort } = address
  for (const [key, port] of Object.entries({ quorumPort, electionPort })) {
    const reportedPort = settings.get(key)
    if (reportedPort !== undefined && port !== null && reportedPort !== String(port)) {
      return `${key} ${reportedPort}, but its entry has ${port}`
    }
  }
  return null
}

function syncCheck(check: string, { id, member }: JoinerObservation, { seen }: CurrentState): PreCheck {
  const about = 'in sync as a non-voter'
  const { answer } = member
  const observed = seen.get(id)
  if (answer === null || observed === undefined) return refused(check, about, 'no response', 'refused.joiner-down')
  const stateText = answer.zabState === null ? stateOf(member) : `${stateOf(member)}, ${answer.zabState}`
  const zxid = answer.zxid === null ? '' : `, zxid ${hex64(answer.zxid)}`
  if (observed.connectedAs === null) {
    const why = `server ${id} has not found the leader: it is ${stateText}`
    return refused(check, about, why, 'refused.joiner-behind')
  }
  if (!observed.synced) {
    return refused(check, about, `server ${id} is not in sync yet: ${stateText}${zxid}`, 'refused.joiner-behind')
  }
  return passed(check, about, `${stateText}${zxid}`)
}

function loopbackCheck(check: string, id: number, line: ServerLine, { membership }: CurrentState): PreCheck {
  const about = 'address'
  const hostsOf = ({ addresses }: ServerLine): readonly string[] => addresses.map(({ host }) => host)
  const futureLines = new Map(membership.lines).set(id, line)
  // Any loopback entry that other hosts would have to reach is reported. Otherwise only the new entry is examined.
  const entry = unreachableLoopback([...futureLines.values()]) ?? line
  const loopbackHost = hostsOf(entry).find((host) => hostKind(host) === 'loopback')
  if (loopbackHost === undefined) return passed(check, about, hostsOf(line).join(', '))
  return warned(check, about, `server.${entry.id} uses the loopback address ${loopbackHost}`, 'reconfig.loopback')
}

/**
 * Warns unless db.autocreate is false: by default, a server that has lost its data starts empty and votes. Uses only
 * this system property, because others may contain secrets.
 */
async function autocreateCheck(check: string, { member }: JoinerObservation, access: Access): Promise<PreCheck> {
  const about = 'db.autocreate=false'
  const { answer, address } = member
  if (answer?.version?.startsWith('3.5.') === true) return notChecked(check, about, SETUP_GAPS.oldRelease)
  // A guessed port may belong to another server, unless this server has already answered on it.
  if (address.admin === null || (answer?.via !== 'admin' && address.admin.port === GUESSED_ADMIN_PORT)) {
    return notChecked(check, about, SETUP_GAPS.noAdmin)
  }
  const reply = await queryAdmin(address.admin, 'system_properties', access).catch(() => null)
  if (reply === null || reply.error !== null) return notChecked(check, about, 'not reported by the AdminServer')
  const value = reply.body['zookeeper.db.autocreate']
  if (value === 'false') return passed(check, about, 'reported by the AdminServer')
  return warned(check, about, 'not set, according to the AdminServer', 'reconfig.autocreate')
}
