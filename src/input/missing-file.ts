/* Names the real files that are nearest to a log or snapshot that does not exist. */
import { existsSync } from 'node:fs'
import { basename, dirname, isAbsolute, join } from 'node:path'
import { type Layout, resolveLayout } from '../datadir/resolve/layout.ts'
import { canonical, hasData, storeAt } from '../datadir/resolve/stores.ts'
import { attemptUnless, isCode, nullUnlessFatal, ZkopsError } from '../support/errors.ts'
import { namesIn } from '../support/file-status.ts'
import { quoted } from '../support/shell-words.ts'

type Kind = 'log' | 'snapshot'

const DATA_FILE = /^(log|snapshot)\.([0-9a-f]{1,16})(?:\.gz|\.snappy)?$/

/**
 * Returns the wanted name if it exists. Otherwise it returns up to two files of the same kind: the last one that is not
 * after the wanted zxid, or else the oldest, and the one after it.
 */
export function nearestNames(wantedName: string, names: readonly string[]): readonly string[] {
  const zxidOf = (name: string): bigint => BigInt(`0x${DATA_FILE.exec(name)?.[2] ?? 0}`)
  if (names.includes(wantedName)) return [wantedName]
  const sortedNames = names
    .filter((name) => DATA_FILE.exec(name)?.[1] === wantedName.split('.')[0])
    .sort((a, b) => Number(zxidOf(a) - zxidOf(b)))
  const lastNotAfter = sortedNames.findLastIndex((name) => zxidOf(name) <= zxidOf(wantedName))
  const start = Math.max(0, lastNotAfter)
  return sortedNames.slice(start, start + 2)
}

/** Adds a hint to the error for a missing log or snapshot. Returns any other error as it is. */
export async function withNearestFiles(error: unknown, file: string): Promise<unknown> {
  const kind = /^(log|snapshot)\./.exec(basename(file))?.[1] as Kind | undefined
  if (!isCode(error, 'input.missing') || kind === undefined) return error
  const hint = hasData(storeAt(dirname(file))) ? hintInDataDirectory(file, kind) : await hintOnThisHost(file, kind)
  return hint === undefined ? error : new ZkopsError(error.code, error.message, { file, hint })
}

const directoryOf = ({ logs, snapshots }: Layout, kind: Kind): string => (kind === 'log' ? logs : snapshots)

/** Empty if the directory has no file of this kind. */
const formatNearestPaths = (directory: string, file: string): string =>
  nearestNames(basename(file), namesIn(directory))
    .map((name) => quoted(join(directory, name)))
    .join(' or ')

/** Suggests the nearest files in the same directory, or the server's other directory if this kind is kept there. */
function hintInDataDirectory(file: string, kind: Kind): string | undefined {
  const directory = directoryOf(resolveLayout({ directory: dirname(file) }), kind)
  if (canonical(directory) === canonical(dirname(file))) {
    const nearest = formatNearestPaths(dirname(file), file)
    return nearest === '' ? undefined : `Pass the nearest ${kind}, ${nearest}, or the directory.`
  }
  const expectedPath = join(directory, basename(file))
  const settingName = kind === 'log' ? 'dataLogDir' : 'dataDir'
  return `This server keeps its ${kind}s in its ${settingName}. Pass ${quoted(existsSync(expectedPath) ? expectedPath : directory)}.`
}

/** For a relative path outside a data directory, suggests the files of the server on this host, if there is one. */
async function hintOnThisHost(file: string, kind: Kind): Promise<string | undefined> {
  if (isAbsolute(file) || process.env.ZKOPS_NO_LOCAL) return undefined
  const { peekAtThisHost } = await import('../ensemble/discovery/discover.ts')
  const host = await peekAtThisHost({}).catch(nullUnlessFatal)
  const config = host?.server?.config
  if (!config || host.ambiguity !== undefined) return undefined

  const layout = attemptUnless(ZkopsError, () => resolveLayout({ config }))
  if (!layout) return undefined
  const directory = directoryOf(layout, kind)
  return `For the server of this host, pass no path, or ${formatNearestPaths(directory, file) || quoted(directory)}.`
}
