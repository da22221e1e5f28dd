/* Resolves the options of config generate to a profile, a release, members and facts. */

import { DEBIAN_HOME } from '../../../config/jvm-env.ts'
import { NO_FACTS, type SizingFacts } from '../../../config/profiles/facts.ts'
import type { MemberPaths, ValueInputs } from '../../../config/profiles/generated-value.ts'
import { newMembers, parseServerFlags } from '../../../config/profiles/members.ts'
import { releaseFor } from '../../../config/release.ts'
import { withClientPorts } from './client-ports.ts'
import { localHardware } from './detect.ts'
import { type Hardware, smallestHardware } from './detected.ts'
import { rejectExtra } from './extras/extra.ts'
import { foundMembers, type InventoryMembers, inventoryMembers } from './from-inventory.ts'
import type { GenerateOptions, GivenFacts } from './generate.ts'
import { checkHeap, jvmOptionsOf } from './jvm-options.ts'
import { checkCapacities, checkedMemberPaths, checkedPath, settingsOf } from './options.ts'
import { loadProfile } from './profiles.ts'
import { withReconfig } from './superuser.ts'

export interface ResolvedOptions {
  readonly inputs: ValueInputs
  readonly wanted: InventoryMembers
  /** The directories of a member that has none of its own. */
  readonly paths: MemberPaths
  /** The result of --detect for the log device: null if inconclusive, undefined without --detect. */
  readonly dedicated: boolean | null | undefined
  readonly zookeeperHome: string
}

const DEFAULT_LOG_DIR = '/var/lib/zookeeper-log'

/** Throws `usage`, `input.*`. */
export function resolveOptions(options: GenerateOptions): ResolvedOptions {
  const baseProfile = loadProfile(options.profile)
  const wanted = givenMembers(options)
  const release = releaseFor(options.zookeeper ?? wanted.zookeeper ?? undefined)
  const overrides = settingsOf([...wanted.settings, ...options.set])
  const isTlsOnly = overrides.get('clientPort') === ''
  if (isTlsOnly) overrides.delete('clientPort')
  const profile =
    options.superuser === undefined ? baseProfile : withReconfig(baseProfile, options.superuser, release, overrides)
  const members = newMembers(wanted.members.map((member) => withClientPorts(member, isTlsOnly, options.adopted)))

  const defaultLogDir = profile.logDevice === 'none' ? null : DEFAULT_LOG_DIR
  const logDir = options.logDir ?? defaultLogDir
  const paths = checkedMemberPaths({ confDir: options.confDir, dataDir: options.dataDir, logDir }, profile)

  const specifiedFacts = definedFacts(options.facts)
  checkCapacities({ ...NO_FACTS, ...specifiedFacts })
  const { hasLogDisk: dedicated, ...hardware } = detectedHardware(options, paths)
  const facts = { ...NO_FACTS, ...hardware, ...specifiedFacts }

  const metrics = options.extras.includes('prometheus')
  const zookeeperHome = checkedPath('--zookeeper-home', options.zookeeperHome)
  if (metrics && zookeeperHome === DEBIAN_HOME) {
    const hint = "Use Apache's archive, or the metrics of zkops health check --format prometheus."
    rejectExtra('prometheus', "Debian's package does not include the Prometheus metrics provider", hint)
  }
  const hasPurgeJob = purgesByJob(options)
  const inputs = { profile, release, members, facts, metrics, hasPurgeJob, set: overrides, ...jvmOptionsOf(options) }
  checkHeap(inputs, options.extras.includes('compose') || options.extras.includes('kubernetes'))
  return { inputs, wanted, paths, dedicated, zookeeperHome }
}

function detectedHardware({ detect, detected }: GenerateOptions, { dataDir, logDir }: MemberPaths): Partial<Hardware> {
  if (detected !== undefined) return smallestHardware(detected)
  return detect ? localHardware(dataDir, logDir ?? dataDir) : {}
}

/**
 * Containers have no scheduler. --install starts the servers but installs no job, and its hosts may lack zkops, so it
 * leaves the purge to autopurge unless --jobs names it.
 */
function purgesByJob({ extras, jobs, units }: GenerateOptions): boolean {
  const hasScheduler = extras.includes('cron') || extras.includes('timer')
  if (!hasScheduler || extras.includes('compose') || extras.includes('kubernetes')) return false
  const isInstallation = units !== undefined
  return jobs?.includes('purge') ?? !isInstallation
}

/** Omits the facts that are null or undefined. */
export function definedFacts(facts: GivenFacts): Partial<SizingFacts> {
  return Object.fromEntries(Object.entries(facts).filter(([, value]) => value != null))
}

function givenMembers({ servers, saved, found }: GenerateOptions): InventoryMembers {
  if (found !== undefined) return foundMembers(found)
  if (saved !== undefined) return inventoryMembers(saved)
  return { members: parseServerFlags(servers), settings: [], zookeeper: null, findings: [] }
}
