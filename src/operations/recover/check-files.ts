/*
 * `recover verify` before startup: predicts how servers will load the new members' directories. Each is checked file by
 * file as a server would read it, and all must have the same membership, tree and raised epoch.
 */

import { readdirSync } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { readBytes } from '../../config/files/server-view.ts'
import { lastEntries, parseProperties } from '../../config/java/properties.ts'
import { javaTrim } from '../../config/java/values.ts'
import { COMPANION_NAMES, DYNAMIC_NAME, type JoinerFile } from '../../config/joiner/joiner.ts'
import { assumeRelease } from '../../config/newer-release.ts'
import { type MemberFiles, readMemberFiles } from '../../datadir/member-files.ts'
import { sameBytes } from '../../io/same-bytes.ts'
import { type Membership, membershipOf } from '../../net/observe/membership.ts'
import { hex64 } from '../../support/bigint.ts'
import type { Check } from '../../support/change.ts'
import { throwFileError, ZkopsError } from '../../support/errors.ts'
import type { Finding } from '../../support/finding.ts'
import type { TaskContext } from '../../support/progress.ts'
import { launcherOf, parserRefusal } from '../config/joiner/member-files.ts'
import { releaseFor } from '../config/lint.ts'
import { diagnose } from '../data/doctor/doctor.ts'

/** The output of `recover apply`. The paths in its files are not followed: they may lead to old local files. */
export interface MemberDirectory extends MemberFiles {
  readonly id: number
  readonly directory: string
  readonly files: readonly JoinerFile[]
  /** The membership in its files, or null if they list no members. */
  readonly membership: Membership | null
  /** The directory in which its zoo.cfg will be installed, as far as it can be inferred from that file. */
  readonly confDir: string
}

const NAMES = ['zoo.cfg', DYNAMIC_NAME, 'myid', ...COMPANION_NAMES] as const

/** Throws `input.*` if the directory contains no member directories. */
export async function readMemberDirectories(directory: string): Promise<readonly MemberDirectory[]> {
  const names = await readdir(directory).catch(throwFileError(directory))
  const directories = names.filter(
    (name) => /^\d{1,3}$/.test(name) && readBytes(join(directory, name, 'zoo.cfg')) !== 'missing',
  )
  if (directories.length === 0) {
    throw new ZkopsError('input.no-members', `${directory} contains no member directories with a zoo.cfg`, {
      file: directory,
      hint: 'Pass the --output directory of zkops recover apply.',
    })
  }
  const ids = directories.map(Number).sort((a, b) => a - b)
  return Promise.all(ids.map((id) => readMemberDirectory(id, join(directory, String(id)))))
}

async function readMemberDirectory(id: number, dir: string): Promise<MemberDirectory> {
  const files = NAMES.flatMap((name): JoinerFile[] => {
    const bytes = readBytes(join(dir, name))
    return typeof bytes === 'string' ? [] : [{ name, bytes }]
  })
  const lines = files
    .filter(({ name }) => name.startsWith('zoo.cfg'))
    .flatMap(({ bytes }) =>
      [...lastEntries(parseProperties(bytes))].map(([key, { value }]) => [key, javaTrim(value)] as const),
    )
  const dynamic = lines.find(([key]) => key === 'dynamicConfigFile')?.[1]
  return {
    id,
    directory: dir,
    files,
    ...(await readMemberFiles(dir)),
    membership: membershipOf(
      lines.map(([key, value]) => `${key}=${value}`),
      'file',
    ),
    confDir: dynamic?.replace(/\/[^/]*$/, '') ?? '/etc/zookeeper',
  }
}

export interface CheckFilesOptions extends TaskContext {
  readonly directory: string
  /** The servers' release or release line (default: the newest). */
  readonly zookeeper: string | undefined
}

export interface VerifyRecovery {
  readonly verified: readonly Check[]
  readonly findings: readonly Finding[]
}

/** Throws `input.*` if the directory contains no member directories. */
export async function checkFiles(options: CheckFilesOptions): Promise<VerifyRecovery> {
  const memberDirectories = await readMemberDirectories(options.directory)
  const verified: Check[] = [
    checkSameMembership(memberDirectories),
    checkSameEpoch(memberDirectories),
    checkSameTree(memberDirectories),
  ]
  const { zookeeper, findings: assumed } = assumeRelease(options.zookeeper)
  const findings: Finding[] = [...assumed]
  for (const memberDirectory of memberDirectories) {
    const predicted = await predictStartup(memberDirectory, { ...options, zookeeper })
    verified.push(predicted.check)
    findings.push(...predicted.findings)
  }
  return { verified, findings }
}

function checkSameMembership(memberDirectories: readonly MemberDirectory[]): Check {
  const check = 'one membership'
  const failed = (detail: string): Check => ({ check, ok: false, detail })
  const [first] = memberDirectories
  const members = first!.membership
  if (members === null) return failed(`${first!.directory} lists no members`)
  const other = memberDirectories.find(({ membership }) => membership?.text !== members.text)
  if (other !== undefined) return failed(`members differ: ${other.directory}, ${first!.directory}`)
  const versioned = memberDirectories.find(({ membership }) => membership?.version != null)
  if (versioned !== undefined) {
    return failed(`${versioned.directory} has a version= line: members would treat the configuration as committed`)
  }
  const ids = [...members.servers.keys()].map(Number).sort((a, b) => a - b)
  const missing = ids.filter(
    (id) => !memberDirectories.some((memberDirectory) => memberDirectory.id === id && memberDirectory.myid === id),
  )
  if (missing.length > 0) {
    return failed(`no directory has myid ${missing.join(', ')}`)
  }
  return {
    check,
    ok: ids.length === memberDirectories.length,
    detail: `servers ${ids.join(', ')}, identical in every directory`,
  }
}

function checkSameEpoch(memberDirectories: readonly MemberDirectory[]): Check {
  const check = 'raised epoch'
  const [{ acceptedEpoch, currentEpoch }] = memberDirectories as [MemberDirectory]
  const same = memberDirectories.every(
    (member) => member.acceptedEpoch === acceptedEpoch && member.currentEpoch === currentEpoch,
  )
  const raised = acceptedEpoch !== null && currentEpoch !== null && acceptedEpoch > currentEpoch
  const detail = `acceptedEpoch ${acceptedEpoch}, currentEpoch ${currentEpoch}`
  return { check, ok: same && raised, detail: same ? detail : 'the directories have different epoch files' }
}

function checkSameTree(memberDirectories: readonly MemberDirectory[]): Check {
  const check = 'one tree'
  const snapshots = memberDirectories.map(({ directory: memberDirectory }) =>
    readdirSync(join(memberDirectory, 'version-2')).filter((name) => !name.endsWith('Epoch')),
  )
  const irregular = memberDirectories.find(
    (_, i) => snapshots[i]!.length !== 1 || !snapshots[i]![0]!.startsWith('snapshot.'),
  )
  if (irregular !== undefined) {
    return { check, ok: false, detail: `${irregular.directory}/version-2 must have only one snapshot` }
  }
  const paths = memberDirectories.map(({ directory: memberDirectory }, i) =>
    join(memberDirectory, 'version-2', snapshots[i]![0]!),
  )
  const other = paths.find((path) => !sameBytes(paths[0]!, path))
  const detail =
    other === undefined ? `${snapshots[0]![0]}, identical in every directory` : `${other} differs from ${paths[0]}`
  return { check, ok: other === undefined, detail }
}

async function predictStartup(
  { id, directory: memberDirectory, files, confDir, membership }: MemberDirectory,
  { zookeeper, signal, progress }: CheckFilesOptions,
): Promise<{ readonly check: Check; readonly findings: readonly Finding[] }> {
  const check = `start of server ${id}`
  const release = releaseFor(zookeeper)
  const memberPaths = { confDir, dataDir: undefined, logDir: undefined, adminPort: undefined }
  const own = membership?.servers.get(BigInt(id))
  if (own === undefined) {
    return { check: { check, ok: false, detail: `${memberDirectory} does not list it` }, findings: [] }
  }
  const rejected = parserRefusal(own.id, files, {
    paths: memberPaths,
    release,
  })
  if (rejected !== undefined) return { check: { check, ok: false, detail: rejected.why }, findings: [] }
  const flags = launcherOf(files)?.properties ?? []
  const { prediction, loss, findings } = await diagnose({
    dir: memberDirectory,
    logDir: memberDirectory,
    server: release.name,
    peers: [],
    signal,
    progress,
    // In 3.4, a single server runs standalone.
    role: release.minor === 4 && membership!.servers.size === 1 ? 'standalone' : 'quorum',
    jvmFlags: [...flags].map(([name, { value }]) => `-D${name}=${value}`),
  })
  const { outcome, message, lastZxid, server } = prediction
  const serves = outcome === 'serves' && loss.length === 0
  const detail = serves ? `ZooKeeper ${server} starts at zxid ${hex64(lastZxid ?? 0n)}` : `${server}: ${message}`
  // A recovery writes one snapshot and no log, so missing logs are expected.
  const relevant = findings.filter(({ code, severity }) => severity !== 'info' && code !== 'data.no-logs')
  return { check: { check, ok: serves, detail }, findings: relevant }
}
