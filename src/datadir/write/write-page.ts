/* Writes a result as an HTML report, in addition to the printed output. */

import { throwFileError } from '../../support/errors.ts'
import { withArchivePaths } from '../../support/extracted-archives.ts'

/** The zkops version and the time of a report. */
export interface ReportOrigin {
  readonly version: string
  readonly at: Date
}

/** The prefix that identifies a zkops report. */
export const PAGE_START = '<!doctype html><!--zkops-->'

/**
 * Replaces an earlier report, but no other file. Without `file`, nothing is rendered or imported. Throws
 * `refused.target-exists`, `input.*` or `stopped.output`.
 */
export async function writeHtmlReport(
  file: string | undefined,
  version: string,
  page: (origin: ReportOrigin) => Promise<string>,
): Promise<void> {
  if (file === undefined) return
  const { refuseForeignOverwrite } = await import('../overwrite-guard.ts')
  const { putOwnFile } = await import('../../io/replace-file.ts')
  await refuseForeignOverwrite(file, PAGE_START, 'zkops HTML report').catch(throwFileError(file))
  const html = await page({ version, at: new Date() })
  await putOwnFile(file, Buffer.from(withArchivePaths(html, 'html')), 0o644)
}
