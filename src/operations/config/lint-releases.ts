/* Finds the releases whose rules config lint applies if --zookeeper is not passed. */

import { readlinkSync } from 'node:fs'
import type { Member } from '../../config/member.ts'
import { type AssumedRelease, assumeRelease, inferRelease } from '../../config/newer-release.ts'
import { nearestRelease } from '../../config/release.ts'
import { type LocalProcess, localServers } from '../../datadir/installation/processes.ts'
import { isSamePath } from '../../datadir/resolve/stores.ts'
import { versionsOfJars } from '../../hosts/installation/parse.ts'
import { attempt } from '../../support/errors.ts'
import { namesIn } from '../../support/file-status.ts'
import { compareVersions, versionOf } from '../../support/version.ts'
import type { LoadedFiles } from './lint-files.ts'

/**
 * Returns the releases that the members report or run, oldest first. Without any, it returns that of the inventory, or
 * else the one that the settings suggest.
 */
export function releasesInUse(
  reported: readonly string[],
  { remote, allFiles }: LoadedFiles,
): readonly AssumedRelease[] {
  const members = allFiles.map(({ member }) => member)
  const unreported = (): readonly string[] => (remote ? [remote.zookeeper ?? ''] : versionsOfLocalServers(members))
  const versions = (reported.length > 0 ? reported : unreported())
    .filter((version) => nearestRelease(version) !== undefined)
    .map((version) => versionOf(version)!)
    .sort(compareVersions)
  const names = [...new Set(versions.map(({ name }) => name))]
  return names.length > 0 ? names.map(assumeRelease) : [inferRelease(members)]
}

/** Only a server that was started with one of these very files counts: a copy may be meant for another release. */
function versionsOfLocalServers(members: readonly Member[]): readonly string[] {
  const servers = localServers().filter(({ config }) => config && members.some(({ file }) => isSamePath(file, config)))
  return servers.flatMap(versionOfProcess)
}

/** The open files show the jar even if the class path has a wildcard or a link, but they are hidden from other users. */
function versionOfProcess({ pid, words }: LocalProcess): readonly string[] {
  const directory = `/proc/${pid}/fd`
  const openFiles = namesIn(directory).flatMap((name) => attempt(() => readlinkSync(`${directory}/${name}`)) ?? [])
  const classPath = words.flatMap((word) => word.split(':'))
  const candidates = [openFiles, classPath].map((paths) => versionsOfJars(paths.flatMap(jarName)))
  return candidates.find((versions) => versions.length === 1) ?? []
}

const jarName = (path: string): readonly string[] => /[^/]+\.jar\b/.exec(path) ?? []
