/*
 * `recover verify` before startup: predicts how servers will load the new members' directories. Each is checked file by
 * file as a server would read it, and all must have the same membership, tree and raised epoch.
 */

import { readdirSync } from 'node:fs'
import { basename, join } from 'node:path'
import { assumeRelease } from '../../config/newer-release.ts'
import { releaseFor } from '../../config/release.ts'
import { sameBytes } from '../../io/same-bytes.ts'
import { hex64 } from '../../support/bigint.ts'
import type { Check } from '../../support/change.ts'
import type { Finding } from '../../support/finding.ts'
import type { TaskContext } from '../../support/progress.ts'
import { launcherOf, parserRefusal } from '../config/joiner/member-files.ts'
import { diagnose } from '../data/doctor/doctor.ts'
import { type MemberDirectory, readMemberDirectories } from './member-directories.ts'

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
  const differingMember = memberDirectories.find(({ membership }) => membership?.text !== members.text)
  if (differingMember !== undefined) return failed(`members differ: ${differingMember.directory}, ${first!.directory}`)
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
    // Every member has a directory, so a different count means that there is a directory too many.
    ok: ids.length === memberDirectories.length,
    detail: `servers ${ids.join(', ')}, identical in every directory`,
  }
}

/**
 * A recovery raises acceptedEpoch above any epoch that a lost member can have had, and leaves currentEpoch at that of
 * the snapshot.
 */
function checkSameEpoch(memberDirectories: readonly MemberDirectory[]): Check {
  const check = 'raised epoch'
  const { acceptedEpoch, currentEpoch } = memberDirectories[0]!
  const areEqual = memberDirectories.every(
    (member) => member.acceptedEpoch === acceptedEpoch && member.currentEpoch === currentEpoch,
  )
  const isRaised = acceptedEpoch !== null && currentEpoch !== null && acceptedEpoch > currentEpoch
  const detail = `acceptedEpoch ${acceptedEpoch}, currentEpoch ${currentEpoch}`
  return { check, ok: areEqual && isRaised, detail: areEqual ? detail : 'the directories have different epoch files' }
}

function checkSameTree(memberDirectories: readonly MemberDirectory[]): Check {
  const check = 'one tree'
  const listings = memberDirectories.map(({ directory }) => {
    const names = readdirSync(join(directory, 'version-2'))
    // Leaves out acceptedEpoch and currentEpoch.
    return { directory, dataFiles: names.filter((name) => !name.endsWith('Epoch')) }
  })

  const snapshots: string[] = []
  for (const { directory, dataFiles } of listings) {
    const hasOnlySnapshot = dataFiles.length === 1 && dataFiles[0]!.startsWith('snapshot.')
    if (!hasOnlySnapshot) return { check, ok: false, detail: `${directory}/version-2 must have only one snapshot` }
    snapshots.push(join(directory, 'version-2', dataFiles[0]!))
  }

  const reference = snapshots[0]!
  const mismatch = snapshots.find((path) => !sameBytes(reference, path))
  if (mismatch !== undefined) return { check, ok: false, detail: `${mismatch} differs from ${reference}` }
  return { check, ok: true, detail: `${basename(reference)}, identical in every directory` }
}

/** Parses the member's configuration as the release would, and then simulates a start on its data. */
async function predictStartup(
  { id, directory: memberDirectory, files, confDir, membership }: MemberDirectory,
  { zookeeper, signal, progress }: CheckFilesOptions,
): Promise<{ readonly check: Check; readonly findings: readonly Finding[] }> {
  const check = `start of server ${id}`
  const release = releaseFor(zookeeper)
  const memberPaths = { confDir, dataDir: undefined, logDir: undefined, adminPort: undefined }
  const ownEntry = membership?.servers.get(BigInt(id))
  if (ownEntry === undefined) {
    return { check: { check, ok: false, detail: `${memberDirectory} does not list it` }, findings: [] }
  }
  const rejected = parserRefusal(ownEntry.id, files, {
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
