/*
 * Narrows down the release lines that could have written a data directory. The evidence is the format of the newest
 * readable snapshot and log. Newer lines remain possible if system properties make them write that older format.
 */

import { basename } from 'node:path'
import { isTrue } from '../../config/java/values.ts'
import { DEFAULT_RELEASE_LINE, type ReleaseLine, releaseOf } from '../../config/release.ts'
import { FormatError } from '../../formats/errors.ts'
import { type ByteSource, openSource } from '../../io/byte-source.ts'
import { isKind } from '../../support/errors.ts'
import { statOf } from '../../support/file-status.ts'
import { listDirectory, logsIn, snapshotFilesIn } from '../startup/listing.ts'
import { type Fact, inferred, unknown } from './fact.ts'
import type { Layout } from './layout.ts'
import {
  ALL_LINES,
  DIGESTS_ONLY,
  type ReleaseLines,
  releasesFromLog,
  releasesFromSnapshot,
  WITH_DIGESTS,
  WITH_LAST_ZXID,
} from './release-formats.ts'

/** Returns the release lines, newest first. `properties` are the system properties, which can disable formats. */
export async function inferReleases(
  layout: Layout,
  properties: ReadonlyMap<string, string>,
  signal?: AbortSignal,
): Promise<Fact<ReleaseLines>> {
  const evidence = await evidenceInFiles(layout, signal)
  if (evidence === undefined) return unknown(ALL_LINES, 'no readable snapshot or transaction')

  const withFormatsDisabled = linesWritingOlderFormat(evidence.value[0]!, properties)
  return {
    ...evidence,
    value: ALL_LINES.filter((line) => evidence.value.includes(line) || withFormatsDisabled.includes(line)),
  }
}

async function evidenceInFiles(
  layout: Layout,
  signal: AbortSignal | undefined,
): Promise<Fact<ReleaseLines> | undefined> {
  // Misplaced files are evidence too.
  const listings = [...new Set([layout.snapshots, layout.logs])].map(listDirectory)
  const snapshotEvidence = await firstEvidence(listings.flatMap(snapshotFilesIn), releasesFromSnapshot, signal)
  const acceptsLongNames = true
  const newestLogsFirst = listings.flatMap((listing) => logsIn(listing, acceptsLongNames)).reverse()
  const logEvidence = await firstEvidence(newestLogsFirst, releasesFromLog, signal)
  if (snapshotEvidence === undefined) return logEvidence

  // After an upgrade, the newest log can be in a newer format than the newest snapshot.
  const logHasDigests = logEvidence?.value === WITH_DIGESTS
  const snapshotPredatesDigests = !snapshotEvidence.value.some((line) => WITH_DIGESTS.includes(line))
  return logHasDigests && snapshotPredatesDigests ? logEvidence : snapshotEvidence
}

/** The release lines that write the format of `observedLine` because the properties disable their own. */
function linesWritingOlderFormat(observedLine: ReleaseLine, properties: ReadonlyMap<string, string>): ReleaseLines {
  const isDisabled = (name: string): boolean => !isTrue(properties.get(`zookeeper.${name}.enabled`) ?? 'true')
  const hasDigests = WITH_DIGESTS.includes(observedLine)
  const lines: ReleaseLine[] = []
  if (!hasDigests && isDisabled('digest')) lines.push(...DIGESTS_ONLY)
  const maySupportDigests = hasDigests || isDisabled('digest')
  if (maySupportDigests && isDisabled('serializeLastProcessedZxid')) lines.push(...WITH_LAST_ZXID)
  return lines
}

/** Selects the default release line if it is possible, or else the newest possible one. */
export function assumedReleaseLine(lines: readonly string[]): string {
  return lines.includes(DEFAULT_RELEASE_LINE) ? DEFAULT_RELEASE_LINE : lines[0]!
}

/** The release line that all `versions` share, if it could have written the files and is not the assumed one. */
export function reportedReleaseLine(
  possible: Fact<readonly string[]>,
  versions: readonly string[],
): string | undefined {
  const [line, ...others] = new Set(versions.map((version) => releaseOf(version)?.line))
  if (line === undefined || others.length > 0 || possible.status === 'given') return undefined
  return possible.value.includes(line) && line !== assumedReleaseLine(possible.value) ? line : undefined
}

/** Damaged files are skipped here, and reported by the command that reads them. */
async function firstEvidence(
  files: readonly { readonly file: string }[],
  releasesOf: (source: ByteSource) => Promise<ReleaseLines | undefined>,
  signal: AbortSignal | undefined,
): Promise<Fact<ReleaseLines> | undefined> {
  for (const { file } of files) {
    if (!statOf(file)?.isFile()) continue
    try {
      await using source = await openSource(file, signal)
      const lines = await releasesOf(source)
      if (lines !== undefined) return inferred(lines, `the format of ${basename(file)}`)
    } catch (error) {
      if (!isKind(error, 'input') && !(error instanceof FormatError)) throw error
    }
  }
  return undefined
}
