/*
 * Keeps a membership change from publishing the secrets in zoo.cfg, which every server then rewrites with its umask. The
 * undo is a membership change too, so it leaves the directories closed.
 */

import { type Phase, phase } from '../../../change/install/job.ts'
import {
  closePaths,
  closingText,
  guardedKeysOf,
  leakRefusal,
  leakText,
  type PlannedProtection,
  planProtection,
  serverFactsOf,
} from '../../../change/secrets/protection.ts'
import type { Judgement } from '../../../ensemble/judge-route.ts'
import { type MemberHost, memberHost } from '../../../hosts/member-host.ts'
import type { Survey } from '../../../hosts/survey/model.ts'
import { idOf, type ObservedMember } from '../../../net/observe/model.ts'
import type { Executor } from '../../../net/remote/command.ts'
import { throwIfRefused } from '../../../support/change.ts'
import { reconfigFinding } from '../findings.ts'
import { executorFor, surveyOf } from '../host-access.ts'
import type { EnsembleObservation } from '../observe/observe.ts'
import type { PlannedChange } from './ensemble-checks.ts'

/** Closes the directory of a new server's zoo.cfg, if it exists and needs that. Throws `refused.*` and `stopped.*`. */
export type JoinerProtection = (executor: Executor, config: string) => Promise<void>

export interface SecretJudgement extends Judgement {
  /** The steps that close the directories of the running servers. */
  readonly phases: readonly Phase[]
  /** Undefined if a new server has nothing to protect. */
  readonly protectJoiner: JoinerProtection | undefined
}

/** A running server with secrets that other users cannot read now, and that its umask would not hide. */
interface GuardedServer {
  readonly executor: Executor
  readonly survey: Survey
  readonly config: string
  readonly keys: readonly string[]
}

/** Throws the failures of `exec`. */
export async function judgeSecrets(
  seen: EnsembleObservation,
  change: PlannedChange,
  accept: readonly string[],
  signal: AbortSignal,
): Promise<SecretJudgement> {
  const hostOf = (executor: Executor): MemberHost => memberHost(executor.exec, executor, signal)
  const servers = await guardedServers(seen, change, signal)
  const protections = await Promise.all(
    servers.map(({ executor, survey, config, keys }) =>
      planProtection(hostOf(executor), executor.id, config, { ...rewriteOf(keys), ...serverFactsOf(survey) }),
    ),
  )
  const phases = protections.flatMap((protection, i) => closingPhases(protection, servers[i]!.executor, hostOf))
  const leaks = protections.flatMap((protection) => leakText(protection) ?? [])
  const refused = leakRefusal(protections, accept)

  // A new server is a copy of the members, and its installation lets it write to the directory.
  const [model] = servers
  const protectJoiner: JoinerProtection = async (executor, config) => {
    const keys = model!.keys
    const facts = { ...serverFactsOf(model!.survey), user: undefined, writesDirectory: true }
    const host = hostOf(executor)
    const protection = await planProtection(host, executor.id, config, { ...rewriteOf(keys), newKeys: keys, ...facts })
    throwIfRefused(leakRefusal([protection], accept))
    await closePaths(host, protection)
  }
  return {
    refused,
    findings: refused === null ? leaks.map((text) => reconfigFinding('reconfig.secret-readable', 'warning', text)) : [],
    phases,
    protectJoiner: model === undefined ? undefined : protectJoiner,
  }
}

const rewriteOf = (keys: readonly string[]) => ({ keys, newKeys: [], rewrite: 'now' }) as const

function closingPhases(
  protection: PlannedProtection,
  executor: Executor,
  hostOf: (executor: Executor) => MemberHost,
): readonly Phase[] {
  if (protection.closures.length === 0) return []
  const target = `server ${executor.id} (${executor.host})`
  return [phase('protect', target, closingText(protection), () => closePaths(hostOf(executor), protection))]
}

/** A member that leaves stores the new membership too. */
async function guardedServers(
  { overview, target }: EnsembleObservation,
  { committed, path, joiners }: PlannedChange,
  signal: AbortSignal,
): Promise<readonly GuardedServer[]> {
  if (path.length === 0) return []
  const lines = new Map([...path.at(-1)!.lines, ...committed.membership.lines])
  const members = overview.members.filter((member) => committed.membership.servers.has(idOf(member) ?? -1))
  const guarded = async (member: ObservedMember): Promise<GuardedServer | undefined> => {
    const executor = executorFor(member, lines.get(idOf(member)!), target)
    const survey = await surveyOf(member, executor, signal)
    if (executor === undefined || survey === undefined) return undefined
    const keys = guardedKeysOf(survey)
    return keys.length === 0 ? undefined : { executor, survey, config: survey.files.config!.path, keys }
  }
  const servers = await Promise.all([...members, ...joiners.map(({ member }) => member)].map(guarded))
  return servers.filter((server) => server !== undefined)
}
