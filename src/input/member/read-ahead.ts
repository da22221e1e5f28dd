/* Predicts which of a member's files a reader opens next, so that they can share one transfer. Pure. */

import { dirname } from 'node:path'
import { inZxidOrder, zxidOf } from './listed-files.ts'
import type { ListedFile } from './remote-files.ts'

/** A snapshot is followed by its logs. A reader that opens a second snapshot is taken to need the later ones too. */
export function likelyNextFiles(
  file: ListedFile,
  files: readonly ListedFile[],
  fetchedFiles: readonly ListedFile[],
): readonly ListedFile[] {
  const zxid = zxidOf(file, 'snapshot')
  if (zxid === undefined) return laterFiles(file, files)
  const logs = inZxidOrder(files, 'log')
  const firstLogIndex = logs.findLastIndex((log) => zxidOf(log, 'log')! <= zxid)
  const logsToReplay = logs.slice(Math.max(0, firstLogIndex))
  const hasFetchedSnapshot = inZxidOrder(fetchedFiles, 'snapshot').length > 0
  return hasFetchedSnapshot ? [...laterFiles(file, files), ...logsToReplay] : logsToReplay
}

/** The logs after a log, or the snapshots after a snapshot, in the same directory. */
export function laterFiles(file: ListedFile, files: readonly ListedFile[]): readonly ListedFile[] {
  const siblings = files.filter(({ path }) => dirname(path) === dirname(file.path))
  const series = inZxidOrder(siblings, zxidOf(file, 'log') === undefined ? 'snapshot' : 'log')
  return series.includes(file) ? series.slice(series.indexOf(file) + 1) : []
}
