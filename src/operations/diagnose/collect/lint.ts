/* Lints the configurations in a bundle. Their paths and host names refer to the members and are not resolved here. */

import { join } from 'node:path'
import { keysOf } from '../../../config/file-membership.ts'
import { loadMember } from '../../../config/files/load.ts'
import { readBytes } from '../../../config/files/server-view.ts'
import { parseJvmFlags } from '../../../config/jvm-env.ts'
import type { Member } from '../../../config/member.ts'
import { DEFAULT_RELEASE_LINE, nearestRelease, type Release, releaseOf } from '../../../config/release.ts'
import { RULES } from '../../../config/rules/index.ts'
import { predictVerdict, type Verdict } from '../../../config/verdict/verdict.ts'
import type { Facts } from '../../../serverlog/events.ts'
import { numberedName } from '../../../serverlog/member-names.ts'
import type { Finding } from '../../../support/finding.ts'
import { quoted } from '../../../support/shell-words.ts'
import { ruleFindings } from '../../config/lint-findings.ts'
import type { Draft } from '../draft.ts'
import { isCause } from '../finding-roles.ts'
import { type Bundle, copyOf, type MemberFile, memberDirectory } from './bundle.ts'
import { isSecretKey } from './known-secrets.ts'
import type { CollectedMember } from './result.ts'

export interface BundleLint {
  readonly configs: readonly string[]
  /** The number of server.N entries, by the id of each member whose configuration was read. */
  readonly listed: ReadonlyMap<number, number>
  readonly findings: readonly Draft[]
}

const NO_CLIENT_PORT = 'config.no-client-port'
const STATIC_FAULTS = new Set([NO_CLIENT_PORT, 'config.rejected'])

/** Every name resolves to this address, which RFC 5737 reserves for documentation. */
const ANY_HOST = { address: '192.0.2.1' }

/**
 * Lints for the release that is installed on the stopped members, or else the one in the logs, or else the bundle's.
 * Findings that cannot explain an outage are downgraded to info.
 */
export function lintBundle(bundle: Bundle, loggedServers: readonly Pick<Facts, 'version'>[]): BundleLint {
  const version =
    sharedRelease(bundle.members.map(({ installedVersion }) => installedVersion)) ??
    sharedRelease(loggedServers.map((server) => server.version)) ??
    bundle.zookeeper
  const release = nearestRelease(version ?? '') ?? releaseOf(DEFAULT_RELEASE_LINE)!
  const judgedMembers = bundle.members.flatMap((collected) => judgeMember(bundle, collected, release))
  const verdicts = new Map(judgedMembers.map(({ member, verdict }) => [member, verdict]))
  const lintFindings = ruleFindings(verdicts, release).filter(({ key }) => !isSecretKey(key ?? ''))
  const takesClients = lintFindings.filter(({ code }) => code === NO_CLIENT_PORT).length < bundle.members.length
  const findings = lintFindings.map((finding) => {
    const owner = findOwner(finding, judgedMembers)
    // A member may be meant only to vote.
    const shutsOutClients = finding.code === NO_CLIENT_PORT && !(owner.answered && takesClients)
    return memberDraft(shutsOutClients ? { ...finding, severity: 'error' } : finding, owner)
  })
  const entryCounts = new Map(
    judgedMembers.map(({ collected, member }) => [collected.id, member.ensemble.servers.size]),
  )
  return { listed: entryCounts, configs: judgedMembers.map(({ member }) => member.file), findings }
}

function sharedRelease(versions: readonly (string | undefined)[]): string | undefined {
  const names = new Set(versions.flatMap((version) => nearestRelease(version ?? '')?.name ?? []))
  return names.size === 1 ? [...names][0] : undefined
}

interface JudgedMember {
  readonly collected: CollectedMember
  readonly member: Member
  readonly verdict: Verdict
}

/** The member whose directory has the file of a finding. Other findings are attributed to the first member. */
function findOwner({ file }: Finding, members: readonly JudgedMember[]): CollectedMember {
  const owner = members.find(({ member }) => file?.startsWith(join(member.file, '../'))) ?? members[0]!
  return owner.collected
}

function memberDraft(finding: Finding, collected: CollectedMember): Draft {
  const { id, files, process } = collected
  const { source } = files.find(({ kind }) => kind === 'config')!
  const inquiry = { command: 'config lint', args: quoted(source), host: { id, name: numberedName(id) } }
  const draft: Draft = { ...finding, member: String(id), source: 'lint', inquiry }
  // For a server that does not run, even a warning of a rule about its start is a lead.
  const isAboutStart = RULES.some(({ code, level, isRisk }) => code === finding.code && level === 'ERROR' && !isRisk)
  const mayBeCause = isCause(draft) || (process === 'absent' && isAboutStart)
  if (mayBeCause && STATIC_FAULTS.has(finding.code) && finding.key !== 'myid') {
    return { ...draft, remedy: `${draft.remedy} ${placeToCorrect(source, collected)}` }
  }
  return mayBeCause || finding.code === 'config.server-lists-differ' ? draft : { ...draft, severity: 'info' }
}

/** The findings name the copy in the bundle. An edit inside a container does not outlast it. */
function placeToCorrect(config: string, { host, platform }: CollectedMember): string {
  if (platform === undefined) return `The file is ${config} on ${host}.`
  return `${config} comes from the container's environment or from a mounted file, so correct it there.`
}

/** Loads the copies of a member's files and predicts its start. Returns nothing if its configuration was not read. */
function judgeMember({ directory }: Bundle, collected: CollectedMember, release: Release): readonly JudgedMember[] {
  const statusOf = (wanted: MemberFile): string | undefined =>
    collected.files.find(({ kind }) => kind === wanted)?.status
  const pathOfCopy = (kind: MemberFile): string => join(directory, copyOf(collected.id, kind))
  const bytes = readBytes(pathOfCopy('config'))
  // `readBytes` returns a string with the reason if it cannot read the copy.
  if (statusOf('config') !== 'read' || typeof bytes === 'string') return []

  const settings = keysOf(bytes)
  const dynamicFile = settings.get('dynamicConfigFile')
  const wasChecked = (kind: MemberFile): boolean => statusOf(kind) === 'read' || statusOf(kind) === 'missing'
  if (dynamicFile !== undefined && !wasChecked('dynamic')) return []

  const copiesByOriginalPath = new Map([[`${settings.get('dataDir')}/myid`, pathOfCopy('myid')]])
  if (dynamicFile !== undefined) copiesByOriginalPath.set(dynamicFile, pathOfCopy('dynamic'))
  // A shell would split a java.env argument that contains spaces, so the flags are taken from the manifest, which
  // stores each argument intact.
  const javaEnv = join(directory, memberDirectory(collected.id), 'java.env')
  const jvm = collected.jvmFlags.length === 0 ? undefined : parseJvmFlags(javaEnv, collected.jvmFlags)
  const loaded = loadMember(pathOfCopy('config'), undefined, copiesByOriginalPath, jvm)

  // Permissions, host names and an unreadable myid cannot be checked here, so they are assumed to be right.
  const wasMyidChecked = wasChecked('myid')
  const view = {
    ...loaded.view,
    writable: () => true,
    lookup: () => ANY_HOST,
    myid: wasMyidChecked ? loaded.view.myid : () => ({ line: String(collected.id) }),
  }
  const myid = wasMyidChecked ? loaded.member.myid : ({ state: 'missing', unchecked: true } as const)
  return [
    {
      collected,
      member: { ...loaded.member, writable: true, myid },
      verdict: predictVerdict(pathOfCopy('config'), view, release),
    },
  ]
}
