/* Reads the members' configurations and stores, with the same evidence that the preflight has. */

import { storesOf } from '../../../config/files/member-store.ts'
import type { TargetServer } from '../../../config/inventory/target.ts'
import { type Member, memberId } from '../../../config/member.ts'
import { nearestRelease, type Release } from '../../../config/release.ts'
import { configuredStores, type ReadAccess } from '../../../config/security/store.ts'
import type { FoundTarget } from '../../../ensemble/inventory/target.ts'
import { isLocalHost, type MemberHost } from '../../../ensemble/member-host.ts'
import { observeFound } from '../../../ensemble/observe-target.ts'
import { nextStartFor } from '../../../ensemble/preflight/judge.ts'
import { isUnknownStart } from '../../../ensemble/preflight/next-start.ts'
import { readAccessOf } from '../../../ensemble/preflight/start-files.ts'
import { resolvePeers } from '../../../ensemble/security/peer-hosts.ts'
import { readStores, remoteHost } from '../../../ensemble/security/stores.ts'
import { surveyHost, surveyOrFailure } from '../../../ensemble/survey/survey.ts'
import { nullOnFailure } from '../../../support/errors.ts'
import { SETUP_GAPS } from '../../../support/setup-gaps.ts'
import { localReadAccess } from '../../config/server-view.ts'
import { configsOf, type MemberFiles, type UnreadMember } from './sources.ts'

interface Source {
  readonly config: Member
  readonly access: ReadAccess
  /** Undefined unless the configuration comes from a survey, and null if that ran on this machine. */
  readonly host?: MemberHost | null
}

interface Members {
  readonly members: readonly MemberFiles[]
  readonly unread: readonly UnreadMember[]
  readonly release: Release | undefined
}

/** Reads the files on this machine, and those of the other members through `exec`. */
export async function readMembers(
  files: readonly string[],
  foundTarget: FoundTarget | null,
  signal: AbortSignal,
): Promise<Members> {
  const localSources = configsOf(files, foundTarget?.target ?? null).map((config) => ({
    config,
    access: localReadAccess(config),
  }))
  const hasLocalSource = ({ id }: TargetServer): boolean =>
    localSources.some(({ config }) => memberId(config) === BigInt(id))
  const isUnreadLocal = (server: TargetServer): boolean =>
    foundTarget!.target.source.kind === 'inventory' && isLocalHost(server.host) && !hasLocalSource(server)
  const isSurveyed = (server: TargetServer): boolean => server.exec !== null || isUnreadLocal(server)
  const servers = foundTarget?.target.servers.filter(isSurveyed) ?? []
  const surveyResults = await Promise.all(servers.map((server) => surveyedSource(server, signal)))
  const sources: readonly Source[] = [...localSources, ...surveyResults.flatMap(({ source }) => source ?? [])]

  const hasStores = sources.some(({ config }) => configuredStores(config).length > 0)
  const observation = foundTarget && hasStores ? await observeFound(foundTarget, { signal }).catch(nullOnFailure) : null
  const reportedVersion = observation?.overview.members.find(({ answer }) => answer?.version)?.answer?.version
  const release = nearestRelease(reportedVersion ?? foundTarget?.target.zookeeper ?? '')

  const members = sources.map(async ({ config, access, host }): Promise<MemberFiles> => {
    const stores =
      host === undefined
        ? storesOf(config, release, access)
        : await readStores(config, release, host, undefined, access)
    const peers = foundTarget && hasStores ? await resolvePeers([config], host ?? null, signal) : new Map()
    const id = memberId(config)
    return { id: id === null ? null : Number(id), config, isLocal: host === undefined, stores, peers }
  })
  return { members: await Promise.all(members), unread: surveyResults.flatMap(({ unread }) => unread ?? []), release }
}

async function surveyedSource(
  server: TargetServer,
  signal: AbortSignal,
): Promise<{ readonly source?: Source; readonly unread?: UnreadMember }> {
  const { id, exec, ports } = server
  const survey = surveyOrFailure(await surveyHost(server, { signal, port: ports.client ?? ports.secure }))
  // A local address may be a forwarded port.
  if (exec === null && survey?.process === undefined) return {}
  const next = nextStartFor({ id, survey })
  if (isUnknownStart(next)) return { unread: { id, subject: 'stores', why: next } }
  const source = { config: next.config, access: readAccessOf(next.survey), host: remoteHost(server, signal) }
  const isUndecided = configuredStores(next.config).some(
    ({ location }) => source.access(location.value)?.answer === 'unknown',
  )
  return isUndecided ? { source, unread: { id, subject: 'permissions', why: SETUP_GAPS.noUser } } : { source }
}
