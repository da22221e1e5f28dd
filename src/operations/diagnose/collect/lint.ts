/* Lints the configurations in a bundle. Their paths and host names refer to the members and are not resolved here. */

import { join } from 'node:path'
import { keysOf } from '../../../config/file-membership.ts'
import { loadMember } from '../../../config/files/load.ts'
import { readBytes } from '../../../config/files/server-view.ts'
import { parseJvmFlags } from '../../../config/jvm-env.ts'
import type { Member } from '../../../config/member.ts'
import { DEFAULT_RELEASE_LINE, nearestRelease, type Release, releaseOf } from '../../../config/release.ts'
import { predictVerdict, type Verdict } from '../../../config/verdict/verdict.ts'
import type { Facts } from '../../../serverlog/events.ts'
import { numberedName } from '../../../serverlog/member-names.ts'
import { quoted } from '../../../support/shell-words.ts'
import { ruleFindings } from '../../config/lint.ts'
import type { Draft } from '../draft.ts'
import { isCause } from '../order.ts'
import { type Bundle, copyOf, type MemberFile, memberDirectory } from './bundle.ts'
import { isSecretKey } from './redact.ts'
import type { CollectedMember } from './result.ts'

export interface BundleLint {
  readonly configs: readonly string[]
  /** The number of server.N entries, by the id of each member whose configuration was read. */
  readonly listed: ReadonlyMap<number, number>
  readonly findings: readonly Draft[]
}

/** Every name resolves to this address, which RFC 5737 reserves for documentation. */
const ANY_HOST = { address: '192.0.2.1' }

/** `servers` are those in the logs. Findings that cannot explain an outage are downgraded to info. */
export function lintBundle(bundle: Bundle, servers: readonly Pick<Facts, 'version'>[]): BundleLint {
  const logged = new Set(servers.flatMap(({ version = '' }) => nearestRelease(version)?.name ?? []))
  const release =
    nearestRelease(logged.size === 1 ? [...logged][0]! : (bundle.zookeeper ?? '')) ?? releaseOf(DEFAULT_RELEASE_LINE)!
  const judged = bundle.members.flatMap((collected) => judgeMember(bundle, collected, release))
  const verdicts = new Map(judged.map(({ member, verdict }) => [member, verdict]))
  const findings = ruleFindings(verdicts, release)
    .filter(({ key }) => !isSecretKey(key ?? ''))
    .map((found): Draft => {
      const { collected } = judged.find(({ member }) => found.file?.startsWith(join(member.file, '../'))) ?? judged[0]!
      const { source } = collected.files.find(({ kind }) => kind === 'config')!
      const { id } = collected
      const inquiry = { command: 'config lint', args: quoted(source), host: { id, name: numberedName(id) } }
      const finding: Draft = { ...found, member: String(id), source: 'lint', inquiry }
      // A fault that may prevent a start is the best lead for a server that does not run.
      const mayBeCause = isCause(collected.process === 'absent' ? { ...finding, severity: 'error' } : finding)
      return mayBeCause || found.code === 'config.server-lists-differ' ? finding : { ...finding, severity: 'info' }
    })
  const listed = new Map(judged.map(({ collected, member }) => [collected.id, member.ensemble.servers.size]))
  return { listed, configs: judged.map(({ member }) => member.file), findings }
}

function judgeMember(
  { directory }: Bundle,
  collected: CollectedMember,
  release: Release,
): readonly { collected: CollectedMember; member: Member; verdict: Verdict }[] {
  const statusOf = (wanted: MemberFile): string | undefined =>
    collected.files.find(({ kind }) => kind === wanted)?.status
  const copy = (kind: MemberFile): string => join(directory, copyOf(collected.id, kind))
  const bytes = readBytes(copy('config'))
  if (statusOf('config') !== 'read' || typeof bytes === 'string') return []

  const settings = keysOf(bytes)
  const dynamicFile = settings.get('dynamicConfigFile')
  const isKnown = (kind: MemberFile): boolean => statusOf(kind) === 'read' || statusOf(kind) === 'missing'
  if (dynamicFile !== undefined && !isKnown('dynamic')) return []

  const copies = new Map([[`${settings.get('dataDir')}/myid`, copy('myid')]])
  if (dynamicFile !== undefined) copies.set(dynamicFile, copy('dynamic'))
  // The manifest stores each argument intact, whereas a shell would split a java.env argument that contains spaces.
  const javaEnv = join(directory, memberDirectory(collected.id), 'java.env')
  const jvm = collected.jvmFlags.length === 0 ? undefined : parseJvmFlags(javaEnv, collected.jvmFlags)
  const loaded = loadMember(copy('config'), undefined, copies, jvm)

  const hasMyid = isKnown('myid')
  const view = {
    ...loaded.view,
    writable: () => true,
    lookup: () => ANY_HOST,
    myid: hasMyid ? loaded.view.myid : () => ({ line: String(collected.id) }),
  }
  const myid = hasMyid ? loaded.member.myid : ({ state: 'missing', unchecked: true } as const)
  return [
    {
      collected,
      member: { ...loaded.member, writable: true, myid },
      verdict: predictVerdict(copy('config'), view, release),
    },
  ]
}
