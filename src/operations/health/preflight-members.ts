/* The members of a health check, as the preflight needs them. Pure. */

import { isOn } from '../../config/member.ts'
import { DEFAULT_RELEASE_LINE, nearestRelease } from '../../config/release.ts'
import type { Target } from '../../ensemble/inventory/target.ts'
import type { TlsMember } from '../../ensemble/network/quorum-tls.ts'
import { memberKey, type Overview } from '../../ensemble/overview.ts'
import { nextStartFor } from '../../ensemble/preflight/judge.ts'
import { votingMembers } from '../../ensemble/votes.ts'
import type { Survey } from '../../hosts/survey/model.ts'
import { isUnknownStart } from '../../hosts/survey/next-start.ts'
import { isKeeper } from '../../net/observe/keeper.ts'
import { idOf } from '../../net/observe/model.ts'
import type { PreflightMember } from '../preflight/preflight.ts'

/** Describes each ZooKeeper server whose id is known in the form that the preflight expects. */
export function preflightMembers(
  { members, membership }: Overview,
  surveys: ReadonlyMap<string, Survey>,
  target: Target,
): readonly KnownMember[] {
  const voters = votingMembers(members, membership)
  return members.flatMap((member) => {
    const { answer } = member
    const isStandalone = answer?.state === 'standalone'
    // A standalone server has the id 0, which srvr does not report.
    const defaultId = isStandalone || members.length === 1 ? 0 : null
    const id = idOf(member) ?? defaultId
    const key = memberKey(member)
    if (id === null || isKeeper(member)) return []

    const survey = surveys.get(key)
    const reportedRelease = nearestRelease(answer?.version ?? '')
    const release = reportedRelease ?? nearestRelease(DEFAULT_RELEASE_LINE)!
    const next = nextStartFor({ id, survey })
    // Reconfiguration and quorum TLS exist from 3.5 on, and only in an ensemble.
    const hasQuorumFeatures = release.minor > 4 && !isStandalone
    const enables = (setting: string): boolean =>
      !isUnknownStart(next) && hasQuorumFeatures && isOn(next.config, setting, release)
    return {
      id,
      key,
      observed: member,
      answer,
      release,
      survey,
      executor: target.servers.find((server) => server.id === id) ?? null,
      config: isUnknownStart(next) ? null : next.config,
      election: null,
      hasRelease: reportedRelease !== undefined,
      votes: isStandalone || voters.includes(member),
      expected: answer?.membership ?? membership,
      storesMembership: enables('reconfigEnabled'),
      usesTls: enables('sslQuorum'),
    }
  })
}

export type KnownMember = PreflightMember &
  TlsMember & { readonly key: string; readonly hasRelease: boolean; readonly usesTls: boolean }
