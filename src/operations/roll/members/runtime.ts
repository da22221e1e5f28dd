/*
 * The Java version and the system properties of a member. The sources are, best first:
 *
 *   Java        the runtime that starts a sandbox; the AdminServer or envi; the release file of the running JVM
 *   properties  zoo.cfg, which overrides the rest at the next start; the AdminServer; the flags of the running JVM
 */

import { surveyOf } from '../../../change/restart/member-survey.ts'
import { actionMember, type RollMember } from '../../../change/restart/view.ts'
import { keysOf } from '../../../config/file-membership.ts'
import { accessOf } from '../../../ensemble/access.ts'
import { systemProperties } from '../../../hosts/survey/flags.ts'
import type { Survey } from '../../../hosts/survey/model.ts'
import { queryAdmin } from '../../../net/admin/admin-server.ts'
import { environmentValue } from '../../../net/observe/query.ts'
import type { Executor } from '../../../net/remote/command.ts'
import { installedJavaMajor } from '../../../sandbox/programs.ts'
import { nullUnlessFatal } from '../../../support/errors.ts'
import { javaMajor } from '../../../support/java-version.ts'
import type { RollEnv } from '../work.ts'

export interface MemberRuntime {
  readonly member: RollMember
  /** The major version, or null if it is unknown. */
  readonly java: number | null
  /** System properties by full name. Keys of zoo.cfg have the prefix `zookeeper.`. */
  readonly properties: ReadonlyMap<string, string>
  /** The running JVM was inspected, so a property that is absent is not set. */
  readonly propertiesSeen: boolean
  /** The member compresses its snapshots, or its newest one is compressed. Undefined if that is unknown. */
  readonly compresses?: boolean | undefined
}

/** Null if the member has no `exec`. */
export function executorOf(member: RollMember, { actions }: Pick<RollEnv, 'actions'>): Executor | null {
  const { exec, values } = actions.executor(actionMember(member), 'restart')
  return exec === null ? null : { ...values, exec }
}

export async function runtimesOf(members: readonly RollMember[], env: RollEnv): Promise<readonly MemberRuntime[]> {
  const access = { ...(await accessOf(env.found.target)), signal: env.signal }
  return Promise.all(members.map((member) => inspectRuntime(member, access, env)))
}

type AdminAccess = Parameters<typeof queryAdmin>[2]
type QueryAccess = Parameters<typeof environmentValue>[2]

async function inspectRuntime(
  member: RollMember,
  access: AdminAccess & QueryAccess,
  env: RollEnv,
): Promise<MemberRuntime> {
  const [survey, adminProperties, reportedJavaVersion] = await Promise.all([
    surveyOf(member, env).catch(nullUnlessFatal),
    reportedProperties(member, access).catch(nullUnlessFatal),
    environmentValue('java.version', member, access),
  ])
  const configBytes =
    survey?.files.config?.status === 'read' ? Buffer.from(survey.files.config.content, 'latin1') : null
  const version = reportedJavaVersion ?? survey?.process?.javaVersion
  const java = env.actions.sandbox === null ? javaMajor(String(version)) : await installedJavaMajor()

  // Each source overrides those before it.
  const jvmFlags = survey?.process === undefined ? [] : survey.flags
  const properties = new Map<string, string>(systemProperties(jvmFlags))
  for (const [key, value] of Object.entries(adminProperties ?? {})) properties.set(key, String(value))
  if (configBytes !== null) {
    for (const [key, value] of keysOf(configBytes)) properties.set(`zookeeper.${key}`, value)
  }

  // All properties are known if the AdminServer has listed them, or if both zoo.cfg and all JVM flags were read.
  // `configBytes` comes from the survey, so the survey exists whenever they do.
  const propertiesSeen = adminProperties !== null || (configBytes !== null && survey!.flagsComplete)
  const compresses = compressesSnapshots(survey?.dataDir, properties, propertiesSeen)
  return { member, java: java ?? null, properties, propertiesSeen, compresses }
}

/** Undefined if there is no sign of compression, but the properties or the files could not be inspected. */
function compressesSnapshots(
  dataDir: Survey['dataDir'],
  properties: ReadonlyMap<string, string>,
  propertiesSeen: boolean,
): boolean | undefined {
  const snapshots = dataDir?.dataFiles?.filter(({ name }) => name.startsWith('snapshot.'))
  const newestName = snapshots?.toSorted((a, b) => a.modifiedMs - b.modifiedMs).at(-1)?.name ?? ''
  const method = properties.get('zookeeper.snapshot.compression.method') ?? ''
  if (/\.(gz|snappy)$/.test(newestName) || /^(gz|snappy)$/.test(method)) return true
  return propertiesSeen && snapshots !== undefined ? false : undefined
}

/**
 * Returns the system properties that the member's AdminServer reports, or null if they are unavailable. An AdminServer
 * is queried only if it has already answered as this member. Throws `server.*`.
 */
export async function reportedProperties(
  { address, answer }: RollMember,
  access: AdminAccess,
): Promise<Readonly<Record<string, unknown>> | null> {
  if (address.admin === null || answer?.via !== 'admin') return null
  const reply = await queryAdmin(address.admin, 'system_properties', access)
  return reply.error === null ? reply.body : null
}
