/* Gathers the evidence for `judgeStop`. It opens no session. */

import { readMember } from '../../config/files/read-member.ts'
import { baseOfConfig } from '../../config/inventory/from-config.ts'
import type { TargetServer } from '../../config/inventory/target.ts'
import { type Member, memberId } from '../../config/member.ts'
import { DEFAULT_RELEASE_LINE, nearestRelease, releaseOf } from '../../config/release.ts'
import type { LocalServer } from '../../datadir/local-server.ts'
import { isThisMachine } from '../../hosts/member-host.ts'
import { surveyMember } from '../../hosts/survey/member.ts'
import type { Survey } from '../../hosts/survey/model.ts'
import { surveyHost } from '../../hosts/survey/survey.ts'
import { fromFourLetter } from '../../net/observe/from-four-letter.ts'
import { idOf, type MemberAddress, type MemberResponse, type ObservedMember } from '../../net/observe/model.ts'
import type { SourceContext } from '../../net/observe/source.ts'
import { execTimeoutMs } from '../../net/remote/time-limit.ts'
import { attemptUnless, ZkopsError } from '../../support/errors.ts'
import { tlsMaterial } from '../access.ts'
import type { FoundTarget, Target } from '../inventory/target.ts'
import { memberAddressesOf } from '../observe-target.ts'
import { routesOf } from '../routes.ts'
import { directoriesInUse, seesOwnFiles, type UsedDirectories } from './directories.ts'
import type { SnapshotMember } from './forced-snapshot.ts'
import type { StopEvidence } from './verdict.ts'

/** Stands in for the id of a server that has none. */
const STANDALONE_ID = 0

const QUERY_TIMEOUT_MS = 2000
const ADDRESS_DEFAULTS = { id: null, securePort: null, admin: null, role: null }
const DIRECT_PLAINTEXT_ACCESS = { tls: null, routes: null }
const SURVEY_TIMEOUT_MS = 10_000

/** The evidence about one server, without regard to the other members. */
export function evidenceOf(id: number, answer: MemberResponse | null, survey: Survey | undefined): StopEvidence {
  return {
    id,
    answer,
    survey,
    votes: true,
    release: nearestRelease(answer?.version ?? '') ?? releaseOf(DEFAULT_RELEASE_LINE)!,
  }
}

export interface RunningMember extends SnapshotMember {
  readonly observed: ObservedMember
  readonly server: TargetServer | undefined
  /** Why its host was not surveyed. */
  readonly failure: string | undefined
}

/** Surveys a member that has just been queried. */
export async function surveyRunning(
  observed: ObservedMember,
  { servers, timeoutMs }: Target,
  { includeLocal, signal }: { readonly includeLocal: boolean; readonly signal: AbortSignal },
): Promise<RunningMember> {
  const { address, answer } = observed
  const server = servers.find(({ id }) => id === idOf(observed))
  const isReachable = server?.exec != null || (includeLocal && (await isThisMachine(address.host)))
  const surveyResult = isReachable
    ? await surveyMember(observed, server, execTimeoutMs(timeoutMs), signal)
    : { why: 'it is on another host' }
  const survey = 'why' in surveyResult ? undefined : surveyResult
  const failure = 'why' in surveyResult ? surveyResult.why : undefined

  // A standalone server ignores its myid file, so the file does not supply its id.
  const myid = answer?.state === 'standalone' ? undefined : survey?.dataDir?.myid
  const id = idOf(observed) ?? myid ?? STANDALONE_ID
  const evidence = evidenceOf(id, answer, survey)
  return { ...evidence, votes: address.role !== 'observer', observed, server, used: ownDirectories(evidence), failure }
}

/** Undefined unless the survey shows the server's own files. */
function ownDirectories({ id, answer, survey, release }: StopEvidence): UsedDirectories | undefined {
  if (survey === undefined) return undefined
  const server = { id, answer, survey }
  return seesOwnFiles(server) ? directoriesInUse(server, release) : undefined
}

/** Queries and surveys a server on this machine. If its zoo.cfg cannot be read, it is only surveyed. */
export async function observeLocalServer({ config }: LocalServer, signal: AbortSignal): Promise<StopEvidence> {
  const member = attemptUnless(ZkopsError, () => readMember(config).member)
  const myid = member === undefined ? undefined : memberId(member)
  const address = member === undefined ? undefined : plaintextAddressOf(member)
  const answer = address === undefined ? null : await queryAddress(address, DIRECT_PLAINTEXT_ACCESS, signal)

  const id = Number(myid ?? STANDALONE_ID)
  const dataDir = answer?.settings.get('dataDir') ?? null
  const dataLogDir = answer?.settings.get('dataLogDir') ?? null
  const executor = { id, host: 'localhost', zone: null, exec: null, config, dataDir, dataLogDir }
  return evidenceOf(id, answer, (await surveyHost(executor, { signal, timeoutMs: SURVEY_TIMEOUT_MS })).survey)
}

/**
 * The member's plaintext client address, if it has one. A TLS port is not used, because it needs credentials, and would
 * log a failed handshake.
 */
function plaintextAddressOf(member: Member): MemberAddress | undefined {
  const target = attemptUnless(ZkopsError, () => baseOfConfig(member))
  if (target === undefined) return undefined
  // Without a server list, the only address is in the connect string.
  if (target.servers.length === 0) {
    const [endpoint] = target.connect
    return endpoint === undefined ? undefined : { ...ADDRESS_DEFAULTS, host: endpoint.host, clientPort: endpoint.port }
  }

  const server = target.servers.find(({ id }) => BigInt(id) === memberId(member))
  if (server?.ports.client == null) return undefined
  return { ...ADDRESS_DEFAULTS, host: server.clientHost, clientPort: server.ports.client }
}

/** Null if the member does not respond. Throws `usage` and `input.*`. */
export async function queryMember(live: FoundTarget, id: number, signal: AbortSignal): Promise<MemberResponse | null> {
  const { target } = live
  const address = memberAddressesOf(target).find((member) => member.id === id)
  if (address === undefined) return null
  return queryAddress(address, { tls: await tlsMaterial(target.tls), routes: routesOf(target) }, signal)
}

async function queryAddress(
  address: MemberAddress,
  access: Pick<SourceContext, 'tls' | 'routes'>,
  signal: AbortSignal,
): Promise<MemberResponse | null> {
  const deadline = performance.now() + QUERY_TIMEOUT_MS
  return fromFourLetter({ ...access, address, deadline, signal }).catch(() => null)
}
