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

/** A member's configuration, and the means to read the stores that it names. */
interface Source {
  readonly config: Member
  readonly access: ReadAccess
  /**
   * The host on which the member was surveyed. Null means a survey of this machine. Undefined means that there was no
   * survey, because the configuration was read directly from a local file.
   */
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
  const isLocalWithoutSource = (server: TargetServer): boolean =>
    foundTarget!.target.source.kind === 'inventory' && isLocalHost(server.host) && !hasLocalSource(server)
  const needsSurvey = (server: TargetServer): boolean => server.exec !== null || isLocalWithoutSource(server)
  const servers = foundTarget?.target.servers.filter(needsSurvey) ?? []
  const surveyResults = await Promise.all(servers.map((server) => surveySource(server, signal)))
  const sources: readonly Source[] = [...localSources, ...surveyResults.flatMap(({ source }) => source ?? [])]

  // The members are queried for their release only if there are stores to check.
  const hasStores = sources.some(({ config }) => configuredStores(config).length > 0)
  const observation = foundTarget && hasStores ? await observeFound(foundTarget, { signal }).catch(nullOnFailure) : null
  const reportedVersion = observation?.overview.members.find(({ answer }) => answer?.version)?.answer?.version
  const release = nearestRelease(reportedVersion ?? foundTarget?.target.zookeeper ?? '')

  const pendingMembers = sources.map(async ({ config, access, host }): Promise<MemberFiles> => {
    const stores =
      host === undefined
        ? storesOf(config, release, access)
        : await readStores(config, release, host, undefined, access)
    const peers = foundTarget && hasStores ? await resolvePeers([config], host ?? null, signal) : new Map()
    const id = memberId(config)
    return { id: id === null ? null : Number(id), config, isLocal: host === undefined, stores, peers }
  })
  return {
    members: await Promise.all(pendingMembers),
    unread: surveyResults.flatMap(({ unread }) => unread ?? []),
    release,
  }
}

/**
 * Finds the configuration of a server's next start. `unread` says what could not be checked. Both fields are set if
 * only the permissions of the stores are unknown, and neither if the server is skipped.
 */
async function surveySource(
  server: TargetServer,
  signal: AbortSignal,
): Promise<{ readonly source?: Source; readonly unread?: UnreadMember }> {
  const { id, exec, ports } = server
  const survey = surveyOrFailure(await surveyHost(server, { signal, port: ports.client ?? ports.secure }))
  // A local address may be a forwarded port, so the server is skipped if no process of it was found here.
  if (exec === null && survey?.process === undefined) return {}
  const nextStart = nextStartFor({ id, survey })
  if (isUnknownStart(nextStart)) return { unread: { id, subject: 'stores', why: nextStart } }
  const source = { config: nextStart.config, access: readAccessOf(nextStart.survey), host: remoteHost(server, signal) }
  const arePermissionsUnknown = configuredStores(nextStart.config).some(
    ({ location }) => source.access(location.value)?.answer === 'unknown',
  )
  return arePermissionsUnknown ? { source, unread: { id, subject: 'permissions', why: SETUP_GAPS.noUser } } : { source }
}
