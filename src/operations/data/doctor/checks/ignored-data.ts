/*
 * Finds data that a server ignores because it reads only version-2 in its directories: files next to version-2, a
 * version-2 copied into another, or a dataDir set one level too high. The server then starts empty, or with what it
 * wrote after an empty start.
 */

import { existsSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { rootOf } from '../../../../datadir/data-files.ts'
import { storesBelow } from '../../../../datadir/resolve/stores.ts'
import { dataFinding } from '../../../../datadir/startup/findings.ts'
import { type DirectoryListing, listDirectory, logsIn, snapshotFilesIn } from '../../../../datadir/startup/listing.ts'
import type { Start } from '../../../../datadir/startup/predict.ts'
import type { ServerPaths } from '../../../../datadir/startup/server-paths.ts'
import { hex64, maxOf } from '../../../../support/bigint.ts'
import type { Finding } from '../../../../support/finding.ts'
import { quoted } from '../../../../support/shell-words.ts'
import { commandProposal, type RemedyContext, repairProposal } from '../remedies/proposals.ts'
import { doctorCommand, type Move, NOTHING, type Proposal } from '../remedies/remedy.ts'

/** Lower than the zxid of any file, including snapshot.0. */
const NO_DATA = -1n

interface IgnoredDirectory extends DirectoryListing {
  /** The highest zxid in a file name. */
  readonly zxid: bigint
}

/** Lists the ignored directories with data newer than the last zxid reached at startup, newest first. */
function findIgnoredDirectories(
  { empty: startsEmpty, lastZxid, refusal }: Start,
  { dataDir, snapshots, logs, layout }: ServerPaths,
): readonly IgnoredDirectory[] {
  if (refusal !== null || layout.dataDir.status === 'unknown') return []
  const serverDirectories = new Set([snapshots, logs].map((path) => resolve(path)))
  const adjacentDirectories = [dataDir, join(snapshots, 'version-2'), rootOf(logs), join(logs, 'version-2')]
  const nestedDirectories = startsEmpty ? storesBelow(dataDir).stores.map(({ path }) => path) : []
  const unusedLogDirectories = layout.unusedLogs === undefined ? [] : [layout.unusedLogs]
  return [...new Set([...adjacentDirectories, ...nestedDirectories, ...unusedLogDirectories])]
    .filter((path) => !serverDirectories.has(resolve(path)))
    .map((path) => withHighestZxid(listDirectory(path)))
    .filter(({ zxid }) => zxid > (startsEmpty ? NO_DATA : lastZxid!))
    .sort((a, b) => (a.zxid > b.zxid ? -1 : 1))
}

function withHighestZxid(directory: DirectoryListing): IgnoredDirectory {
  const zxids = [...logsIn(directory, true), ...snapshotFilesIn(directory)].map(({ nameZxid }) => nameZxid)
  return { ...directory, zxid: zxids.reduce(maxOf, NO_DATA) }
}

/** Reports each ignored directory with newer data, and warns if the examined directory is not named version-2. */
export function elsewhereFindings(start: Start, serverPaths: ServerPaths): readonly Finding[] {
  const { snapshots } = serverPaths
  const findings = findIgnoredDirectories(start, serverPaths).map(({ path: file, zxid }): Finding => {
    const message = `data up to at least ${hex64(zxid)} is in a directory that the server does not read: the server reads ${snapshots}`
    return dataFinding('data.elsewhere', 'error', message, { file, zxid })
  })
  if (basename(resolve(snapshots)) === 'version-2') return findings
  const message = 'this directory is treated as a copy of version-2: a server that uses it as dataDir would start empty'
  return [...findings, dataFinding('data.elsewhere', 'warning', message, { file: snapshots })]
}

/** Proposes a remedy for the newest ignored directory: another dataDir or dataLogDir, or else moving its files. */
export function relocationProposals(context: RemedyContext): readonly Proposal[] {
  const { start, serverPaths } = context
  const [newestDirectory] = findIgnoredDirectories(start, serverPaths)
  if (newestDirectory === undefined) return []
  const { path } = newestDirectory
  if (path === serverPaths.layout.unusedLogs) {
    const command = doctorCommand({ ...context.given, logDir: rootOf(path) })
    return [commandProposal('doctor', command, NOTHING, 'the logs are in that directory, so dataLogDir must name it')]
  }
  // A version-2 that is not nested in another one belongs to a data directory of its own.
  if (basename(path) === 'version-2' && basename(dirname(path)) !== 'version-2') {
    const command = `zkops data doctor ${quoted(dirname(path))}`
    return [commandProposal('doctor', command, NOTHING, 'the data is in that directory, so dataDir must point to it')]
  }
  return moveProposals(context, newestDirectory)
}

const DATA_FILE_NAME = /^(log|snapshot)\.|^(current|accepted)Epoch$/

/** Proposes moving the files into place if nothing conflicts. Otherwise the two histories must be compared first. */
function moveProposals(context: RemedyContext, { path, names }: IgnoredDirectory): readonly Proposal[] {
  const { start, serverPaths } = context
  const { snapshots, logs } = serverPaths
  const dataFiles = (names ?? []).filter((name) => DATA_FILE_NAME.test(name))
  const moves = dataFiles.map((name): Move => {
    const targetDirectory = name.startsWith('log.') ? logs : snapshots
    return { from: join(path, name), to: join(targetDirectory, name) }
  })
  if (!start.empty || moves.some(({ to }) => existsSync(to))) {
    const command = `zkops data compare ${quoted(snapshots)} ${quoted(path)}`
    return [
      commandProposal(
        'comparison',
        command,
        NOTHING,
        'a server started without this data, so the histories have diverged',
      ),
    ]
  }
  const missingDirectories = [...new Set(moves.map(({ to }) => dirname(to)))].filter(
    (directory) => !existsSync(directory),
  )
  if (missingDirectories.length > 0) {
    return [
      commandProposal(
        'shell',
        `mkdir -p ${missingDirectories.map(quoted).join(' ')}`,
        NOTHING,
        'creates the data directories',
      ),
    ]
  }
  const why = 'moves the files to the directories that the server reads'
  return [repairProposal(context, 'data.elsewhere', { kind: 'rename', moves, toQuarantine: [] }, NOTHING, why)]
}
