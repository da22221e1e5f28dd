/* Reads the members' configurations and stores, with the same evidence that the preflight has. */

import { storesOf } from '../../../config/files/member-store.ts'
import type { TargetServer } from '../../../config/inventory/target.ts'
import { type Member, memberId } from '../../../config/member.ts'
import { nearestRelease, type Release } from '../../../config/release.ts'
import { configuredStores } from '../../../config/security/configured-stores.ts'
import type { ReadAccess } from '../../../config/security/store.ts'
import type { FoundTarget } from '../../../ensemble/inventory/target.ts'
import { observeFound } from '../../../ensemble/observe-target.ts'
import { nextStartFor } from '../../../ensemble/preflight/judge.ts'
import { readAccessOf } from '../../../ensemble/preflight/start-files.ts'
import { resolvePeers } from '../../../ensemble/security/peer-hosts.ts'
import { readStores, remoteHost } from '../../../ensemble/security/stores.ts'
import { isLocalHost, type MemberHost } from '../../../hosts/member-host.ts'
import { isUnknownStart } from '../../../hosts/survey/next-start.ts'
import { surveyHost, surveyOrFailure } from '../../../hosts/survey/survey.ts'
import { contained, nullUnlessFatal } from '../../../support/errors.ts'
import { SETUP_GAPS } from '../../../support/setup-gaps.ts'
import { localReadAccess } from '../../config/server-view.ts'
import { configsOf, type MemberFiles, type UnreadMember } from './sources.ts'

/** A member's configuration, and the means to read the stores that it names. */
interface Source {
  readonly config: Member
  readonly access: ReadAccess
  /** Absent if the configuration was read directly from a file. `host` is null for this machine. */
  readonly surveyed?: { readonly id: number; readonly host: MemberHost | null }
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
  const localConfigs = configsOf(files, foundTarget?.target ?? null)
  const localSources = localConfigs.map((config): Source => ({ config, access: localReadAccess(config) }))
  const servers = foundTarget === null ? [] : serversToSurvey(foundTarget, localConfigs)
  const surveys = await Promise.all(
    servers.map((server) => surveySource(server, signal).catch((error) => failedRead(server.id, error, signal))),
  )
  const sources = [...localSources, ...surveys.flatMap(({ source }) => source ?? [])]

  // The release is queried, and the peers are resolved, only if there are stores to check.
  const hasStores = sources.some(({ config }) => configuredStores(config).length > 0)
  const usesNetwork = foundTarget !== null && hasStores
  const reportedVersion = usesNetwork ? await queryVersion(foundTarget, signal) : null
  const release = nearestRelease(reportedVersion ?? foundTarget?.target.zookeeper ?? '')

  const readings = await Promise.all(
    sources.map((source) =>
      readMember(source, release, usesNetwork, signal).then(
        (files): Reading => ({ files }),
        (error) => (source.surveyed ? failedRead(source.surveyed.id, error, signal) : Promise.reject(error)),
      ),
    ),
  )
  const unread = [...surveys, ...readings].flatMap((reading) => reading.unread ?? [])
  return { members: readings.flatMap(({ files }) => files ?? []), unread, release }
}

interface Reading {
  readonly source?: Source
  readonly files?: MemberFiles
  readonly unread?: UnreadMember
}

function failedRead(id: number, error: unknown, signal: AbortSignal): Reading {
  return { unread: { id, subject: 'stores', why: contained(error, signal).message, hasFailed: true } }
}

/** The servers with `exec`, and those of an inventory that are on this machine but whose configuration is not known. */
function serversToSurvey({ target }: FoundTarget, localConfigs: readonly Member[]): readonly TargetServer[] {
  const knownIds = localConfigs.map((config) => memberId(config))
  return target.servers.filter(({ id, host, exec }) => {
    if (exec !== null) return true
    return target.source.kind === 'inventory' && isLocalHost(host) && !knownIds.includes(BigInt(id))
  })
}

async function queryVersion(foundTarget: FoundTarget, signal: AbortSignal): Promise<string | null> {
  const observation = await observeFound(foundTarget, { signal }).catch(nullUnlessFatal)
  return observation?.overview.members.map(({ answer }) => answer?.version).find(Boolean) ?? null
}

async function readMember(
  source: Source,
  release: Release | undefined,
  resolvesPeers: boolean,
  signal: AbortSignal,
): Promise<MemberFiles> {
  const { config, access, surveyed } = source
  const isLocal = surveyed === undefined
  const host = surveyed?.host ?? null
  const stores = isLocal
    ? storesOf(config, release, access)
    : await readStores(config, release, host, undefined, access)
  const peers = resolvesPeers ? await resolvePeers([config], host, signal) : new Map()
  const id = memberId(config)
  return { id: id === null ? null : Number(id), config, isLocal, stores, peers }
}

/**
 * Finds the configuration of a server's next start. `unread` says what could not be checked. Both fields are set if
 * only the permissions of the stores are unknown, and neither if the server is skipped.
 */
async function surveySource(server: TargetServer, signal: AbortSignal): Promise<Reading> {
  const { id, exec, ports } = server
  const survey = surveyOrFailure(await surveyHost(server, { signal, port: ports.client ?? ports.secure }))
  // A local address may be a forwarded port, so the server is skipped if no process of it was found here.
  if (exec === null && survey?.process === undefined) return {}
  const nextStart = nextStartFor({ id, survey })
  const hasFailed = survey?.failure !== undefined
  if (isUnknownStart(nextStart)) return { unread: { id, subject: 'stores', why: nextStart, hasFailed } }
  const source: Source = {
    config: nextStart.config,
    access: readAccessOf(nextStart.survey),
    surveyed: { id, host: remoteHost(server, signal) },
  }
  const arePermissionsUnknown = configuredStores(nextStart.config).some(
    ({ location }) => source.access(location.value)?.answer === 'unknown',
  )
  return arePermissionsUnknown ? { source, unread: { id, subject: 'permissions', why: SETUP_GAPS.noUser } } : { source }
}
