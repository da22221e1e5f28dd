/* Finds the client settings that a member's launcher gives to zkCli.sh. */

import { posix } from 'node:path'
import { LAUNCHER_FILES, launcherFlags } from '../../config/client/launcher.ts'
import type { Field } from '../../config/launcher/expansion.ts'
import { isCode, ZkopsError } from '../../support/errors.ts'
import { MemberReader } from './member-reader.ts'

/** Each round reads the files that those of the round before include. */
const MAX_ROUNDS = 4

export interface LauncherSettings {
  readonly fields: readonly Field[]
  /** Where a relative path starts. */
  readonly directory: string
}

/**
 * Tries the directory of zoo.cfg, and then the launcher's own. Undefined if neither has TLS settings or a login. Throws
 * `input.unreadable` if a file that may have them cannot be read, and the failures of `exec`.
 */
export async function launcherSettings(
  reader: MemberReader,
  signal: AbortSignal,
): Promise<LauncherSettings | undefined> {
  // These files have their own reader, because they must be checked against the server's keys before a login uses them.
  const scripts = new MemberReader(reader.host, signal)
  const { launcher, variables: inherited } = await scripts.locateLauncher()
  const bin = launcher === '' ? undefined : posix.dirname(launcher)
  const variables = bin === undefined ? inherited : { ...inherited, ZOOBINDIR: bin, ZOOKEEPER_PREFIX: `${bin}/..` }
  const directories = new Set([posix.dirname(reader.host.config), ...(bin ? [posix.join(bin, '../conf')] : [])])
  await scripts.fetch(
    [...directories].flatMap((directory) => LAUNCHER_FILES.map((name) => posix.join(directory, name))),
  )

  for (const directory of directories) {
    const { client, serverKeys, denial } = await evaluate(scripts, directory, variables)
    reader.serverKeys.push(...serverKeys)
    const isComplete = client.length > 0 && client.every(({ certain }) => certain)
    if (denial !== undefined && !isComplete) throw denial
    if (client.length > 0) return { fields: client, directory }
  }
  return undefined
}

/** `denial` is the error of the first file that the caller may not read. */
async function evaluate(scripts: MemberReader, directory: string, variables: Readonly<Record<string, string>>) {
  for (let round = 1; ; round++) {
    const paths: string[] = []
    const readFile = (path: string): string | undefined => {
      paths.push(path)
      const content = scripts.contents.get(path)
      return content instanceof ZkopsError ? undefined : content?.toString()
    }
    const flags = launcherFlags({ directory, variables, readFile })
    const contents = paths.map((path) => scripts.contents.get(path))
    if (round === MAX_ROUNDS || !contents.includes(undefined)) {
      return { ...flags, denial: contents.find((content) => isCode(content, 'input.unreadable')) }
    }
    await scripts.fetch(paths)
  }
}
