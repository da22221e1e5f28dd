/* Finds collected output that is not a log, such as the usage text of a command that nevertheless exits with 0. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { isBanner, parseLine } from '../../../serverlog/layout.ts'
import type { Bundle } from './bundle.ts'
import type { CollectedMember } from './result.ts'

/** `recognized` holds the files in which the diagnosis found server or client messages. */
export function unrecognizedLogs(
  { directory }: Bundle,
  { logs }: CollectedMember,
  recognized: ReadonlySet<string>,
): readonly string[] {
  const hasRecord = (file: string): boolean =>
    recognized.has(file) ||
    readFileSync(file, 'latin1')
      .split('\n')
      .some((raw) => {
        const line = parseLine(raw, () => 2000)
        return !Number.isNaN(line.clock) || isBanner(line)
      })
  const withoutRecords = logs.filter(({ file }) => !hasRecord(join(directory, file)))
  // If the server has a separate log, a file with redirected output often contains only JVM notices.
  return withoutRecords
    .filter(({ source }) => !source.startsWith('/') || withoutRecords.length === logs.length)
    .map(({ source }) => `no log record was recognized in ${source.startsWith('/') ? '' : 'the output of '}${source}`)
}
