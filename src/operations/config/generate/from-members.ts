/* Completes the options of config generate with what the members' hosts show: their files, release and hardware. */

import type { InventoryServer } from '../../../config/inventory/inventory.ts'
import type { Member } from '../../../config/member.ts'
import { releaseOf } from '../../../config/release.ts'
import { isThisMachine } from '../../../hosts/member-host.ts'
import { isUnknownStart, nextStartOf } from '../../../hosts/survey/next-start.ts'
import { utf8 } from '../../../net/remote/frame.ts'
import { NEEDS_HOSTS, NEEDS_ROOT } from '../../../support/advice.ts'
import { ZkopsError } from '../../../support/errors.ts'
import { compareVersions, versionOf } from '../../../support/version.ts'
import { type AdoptedMember, KEPT_REASON } from './adopted.ts'
import { detectMembers } from './detect-members.ts'
import type { GenerateOptions } from './generate.ts'
import { renderEnsemble } from './render-ensemble.ts'
import { resolveOptions } from './resolve.ts'
import { type SurveyedMember, surveyMembers } from './surveyed-members.ts'

const WITHOUT_DETECT = 'Or pass --ram, --cores and --log-device in place of --detect.'

/** `isInstallation` expects empty hosts, so nothing is adopted. Throws `usage`, `input.*`, and the failures of `exec`. */
export async function withMembers(
  options: GenerateOptions,
  { isInstallation, signal }: { readonly isInstallation: boolean; readonly signal: AbortSignal },
): Promise<GenerateOptions> {
  const { detect, extras } = options
  const { servers, zookeeper: savedRelease } = options.found ?? options.saved!.base
  const usesContainers = extras.includes('compose') || extras.includes('kubernetes')
  const mayAdopt = !isInstallation && !usesContainers && servers.every(({ exec }) => exec !== null)
  if (servers.length === 0 || !(detect || mayAdopt)) return options
  if (detect) await requireHosts(servers)

  const members = await surveyMembers(servers, signal)
  const adopted = mayAdopt ? adoptedMembers(members, detect) : undefined
  const runningRelease = oldestRelease(members)
  if (detect) return withHardware({ ...options, adopted }, members, runningRelease ?? savedRelease, signal)
  // Without --detect, the inventory takes precedence, and a release line that zkops does not know is no error.
  const adoptedRelease = adopted && releaseOf(runningRelease ?? '')?.name
  return { ...options, adopted, zookeeper: options.zookeeper ?? savedRelease ?? adoptedRelease }
}

async function withHardware(
  options: GenerateOptions,
  members: readonly SurveyedMember[],
  release: string | null,
  signal: AbortSignal,
): Promise<GenerateOptions> {
  const zookeeper = options.zookeeper ?? release ?? undefined
  if (options.adopted !== undefined && zookeeper === undefined) {
    throw new ZkopsError('usage', 'cannot detect the release of the members: their jars were not found', {
      hint: 'Pass --zookeeper with the release that they run.',
    })
  }
  // The devices that matter are those of the directories in the new files.
  const unsized = { ...options, zookeeper, detect: false }
  const { installers } = renderEnsemble(resolveOptions(unsized), unsized)
  return { ...options, zookeeper, detected: await detectMembers(members, installers, signal) }
}

/** This machine says nothing about the size of another. */
async function requireHosts(servers: readonly InventoryServer[]): Promise<void> {
  for (const { id, host, exec } of servers) {
    if (exec !== null || (await isThisMachine(host))) continue
    throw new ZkopsError('usage', `cannot detect the hardware of server ${id}: zkops has no access to ${host}`, {
      hint: `${NEEDS_HOSTS} ${WITHOUT_DETECT}`,
    })
  }
}

/** The files must work on every member, also during an upgrade. */
function oldestRelease(members: readonly SurveyedMember[]): string | undefined {
  const known = members.flatMap(({ release }) => release ?? [])
  return known.sort((a, b) => compareVersions(versionOf(a)!, versionOf(b)!))[0]
}

/** The members' own files, by id. Undefined unless all members can be adopted. */
function adoptedMembers(
  members: readonly SurveyedMember[],
  adoptsGenerated: boolean,
): ReadonlyMap<bigint, AdoptedMember> | undefined {
  const servers = members.map(({ server }) => server)
  const configs = members.map((member) => runningConfig(member, servers))
  if (configs.includes(undefined)) return undefined
  if (!adoptsGenerated && members.some(isPurelyGenerated)) return undefined
  return new Map(
    members.map((member, i) => {
      const launcher = { javaEnv: javaEnvOf(member), jvmFlags: member.survey!.flags }
      return [BigInt(member.server.id), { ...configs[i]!, ...launcher }]
    }),
  )
}

/** The configuration of a member that has data and lists exactly these servers. */
function runningConfig({ server, survey }: SurveyedMember, servers: readonly InventoryServer[]): Member | undefined {
  const nextStart = nextStartOf(server.id, survey)
  if (isUnknownStart(nextStart) || !survey?.dataDir?.dataFiles?.length) return undefined
  // A standalone server has no list, and is its only member.
  const entries = [...(nextStart.list?.servers.values() ?? [server])]
  const listsSameServers =
    entries.length === servers.length &&
    entries.every((entry) => servers.some(({ id, role }) => id === Number(entry.id) && role === entry.role))
  return listsSameServers ? nextStart.config : undefined
}

/** A file that was generated for an adopted member has KEPT_REASON in its comments, and is adopted again. */
function isPurelyGenerated({ survey }: SurveyedMember): boolean {
  const text = survey!.files.config!.content
  return text.includes('Generated by zkops config generate') && !text.includes(KEPT_REASON)
}

/** A java.env without the member's own lines could drop its Java, its stores or its login. */
function javaEnvOf({ server, survey }: SurveyedMember): string {
  const file = survey!.launchers.find(({ path }) => path.endsWith('/java.env'))
  if (file === undefined || file.status === 'missing') return ''
  if (file.status === 'read') return utf8(file.content)
  throw new ZkopsError('input.unreadable', `cannot read ${file.path} of server ${server.id}`, { hint: NEEDS_ROOT })
}
