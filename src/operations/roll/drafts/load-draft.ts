/* Loads the old and the new version of a member's zoo.cfg for the linter. */

import { dirname, isAbsolute, join } from 'node:path'
import type { RollMember } from '../../../change/restart/view.ts'
import { DYNAMIC_FILE, keysOf } from '../../../config/file-membership.ts'
import { readLauncherEnv } from '../../../config/files/launcher-env.ts'
import { buildMember, type LoadedMember, loadMember } from '../../../config/files/load.ts'
import { type PropertiesFile, parseProperties } from '../../../config/java/properties.ts'
import { type JvmEnv, parseJvmFlags } from '../../../config/jvm-env.ts'
import { settingsOf } from '../../../config/member.ts'
import { rewriteProperties } from '../../../config/rewrite.ts'
import { PLACEHOLDER_ADDRESS } from '../../../ensemble/preflight/config-parser.ts'
import type { MemberHost } from '../../../hosts/member-host.ts'
import { hostOf } from '../members/host-access.ts'
import type { RollEnv } from '../work.ts'
import type { MemberDraft } from './draft.ts'
import { configOf } from './member-config.ts'

const METRICS_CLASS = 'metricsProvider.className'

/** What the server finds on its host, apart from zoo.cfg. It is the same for both versions of the file. */
interface HostContext {
  readonly launcherEnv: JvmEnv | null
  /** The dynamic file that the new zoo.cfg names, if any. */
  readonly dynamicFile: string | undefined
  readonly dynamicProperties: PropertiesFile | 'missing'
  readonly dynamicSettings: ReturnType<typeof settingsOf>
  /** Host names that a remote member already uses. They need not resolve on this machine. */
  readonly namesAssumedToResolve: ReadonlySet<string>
}

/** Loads a zoo.cfg as the member's server would see it, with the files and JVM flags of the member's host. */
export async function loadDraft(
  draft: MemberDraft,
  member: RollMember,
  env: RollEnv,
): Promise<{ readonly before: LoadedMember; readonly after: LoadedMember }> {
  const context = await readHostContext(draft, member, env)
  return { before: loadVersion(draft, 'before', context), after: loadVersion(draft, 'after', context) }
}

async function readHostContext(draft: MemberDraft, member: RollMember, env: RollEnv): Promise<HostContext> {
  const { file } = draft
  const host = hostOf(member, env)
  const { isLocal } = await configOf(member, env)
  const launcherEnv = isLocal ? readLauncherEnv(dirname(file)) : await readRemoteLauncherEnv(host, dirname(file))

  const dynamicFile = keysOf(draft.after).get(DYNAMIC_FILE)
  const dynamicProperties = await readDynamicFile(dynamicFile, host, env)
  const dynamicSettings =
    dynamicFile === undefined || dynamicProperties === 'missing' ? [] : settingsOf(dynamicFile, dynamicProperties)

  const values = [...keysOf(draft.before).values(), ...dynamicSettings.map(({ value }) => value)]
  const namesAssumedToResolve = new Set(isLocal ? [] : values.flatMap((value) => value.split(/[:;|]/)))
  return { launcherEnv, dynamicFile, dynamicProperties, dynamicSettings, namesAssumedToResolve }
}

function loadVersion(draft: MemberDraft, side: 'before' | 'after', context: HostContext): LoadedMember {
  const { file, id } = draft
  const { launcherEnv, dynamicFile, dynamicSettings } = context
  const plannedFlags = draft.jvmFlags?.[side].filter((flag) => flag.startsWith('-') && flag !== '-cp')
  const jvm = plannedFlags === undefined ? launcherEnv : parseJvmFlags('the JVM flags', plannedFlags)
  const loaded = loadMember(file, withDefaultMetricsProvider(draft[side], draft.before), undefined, jvm)

  const { properties, settings } = loaded.member
  const usesDynamic = dynamicFile !== undefined && settings.has(DYNAMIC_FILE)
  const dynamic = usesDynamic ? { file: dynamicFile, settings: dynamicSettings } : null
  return { ...loaded, member: buildMember(file, properties, jvm, dynamic, id), view: hostView(loaded, draft, context) }
}

/** The linter accesses the host through this view, which answers for the member instead of this machine. */
function hostView(
  { view, member }: LoadedMember,
  { file, id }: MemberDraft,
  { dynamicFile, dynamicProperties, namesAssumedToResolve }: HostContext,
): LoadedMember['view'] {
  return {
    ...view,
    properties(path) {
      if (path === file) return member.properties
      return path === dynamicFile ? dynamicProperties : 'missing'
    },
    myid: () => ({ line: String(id) }),
    lookup: (name) => (namesAssumedToResolve.has(name) ? { address: PLACEHOLDER_ADDRESS } : view.lookup(name)),
    writable: () => true,
  }
}

/**
 * Reads the dynamic file from the member's host. If there is no absolute path, or access is denied, the live membership
 * stands in for the file.
 */
async function readDynamicFile(
  path: string | undefined,
  host: MemberHost,
  env: RollEnv,
): Promise<PropertiesFile | 'missing'> {
  if (path !== undefined && isAbsolute(path)) {
    const content = await host.read(path)
    if (content === 'missing') return content
    if (content !== 'denied') return parseProperties(content)
  }
  return parseProperties(Buffer.from(env.observer.first.membership?.text ?? ''))
}

/**
 * A third-party metrics provider that the member already uses is known to be on its class path. It is replaced with the
 * default provider, so that the linter does not report a missing class.
 */
function withDefaultMetricsProvider(bytes: Uint8Array, before: Uint8Array): Uint8Array {
  const name = keysOf(bytes).get(METRICS_CLASS)
  if (name === undefined || name.startsWith('org.apache.zookeeper.') || name !== keysOf(before).get(METRICS_CLASS)) {
    return bytes
  }
  const builtIn = 'org.apache.zookeeper.metrics.impl.DefaultMetricsProvider'
  return rewriteProperties(parseProperties(bytes), new Map([[METRICS_CLASS, builtIn]]))
}

async function readRemoteLauncherEnv(host: MemberHost, confDir: string): Promise<JvmEnv | null> {
  const read = async (name: string) => {
    const file = join(confDir, name)
    const bytes = await host.read(file)
    if (bytes === 'missing') return []
    return [{ file, text: bytes === 'denied' ? null : bytes.toString() }]
  }
  const files = (await Promise.all(['environment', 'zookeeper-env.sh', 'java.env'].map(read))).flat()
  return readLauncherEnv(confDir, (path) => files.filter(({ file }) => file === path))
}
