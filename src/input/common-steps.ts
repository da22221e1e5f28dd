/* The steps of `openInput` that logs and trees have in common. */

import { isDirectory } from '../datadir/data-files.ts'
import { rejectForeignFile } from '../datadir/file-kind.ts'
import type { DataInput } from '../datadir/resolve/input.ts'
import type { Layout } from '../datadir/resolve/layout.ts'
import { ZkopsError } from '../support/errors.ts'
import type { MemberLocation } from './member/open.ts'
import type { LogInput, MemberOptions } from './open.ts'

/** Returns undefined without --member. Throws `usage` if the request names another input too. */
export async function openMember(
  { member, opened, config, logDir, repository, ...options }: MemberOptions,
  paths: readonly (string | undefined)[],
  { mayEvict = false } = {},
): Promise<MemberLocation | undefined> {
  if (member === undefined) return opened
  const otherInput = [...paths, config, logDir, ...Object.values(repository ?? {})].find((input) => input !== undefined)
  if (otherInput !== undefined) {
    throw new ZkopsError('usage', `cannot read both --member and "${otherInput}": pass one of them`)
  }
  const { openMembers } = await import('./member/open.ts')
  const [location] = await openMembers(member, { ...options, mayEvict })
  return location
}

/** False for a directory. Throws `input.*` for a missing path, and for a file in a foreign format. */
export async function isFileOrStdin(path: string): Promise<boolean> {
  const explain = async (error: unknown): Promise<never> => {
    const { withNearestFiles } = await import('./missing-file.ts')
    throw await withNearestFiles(error, path)
  }
  if (path !== '-' && (await isDirectory(path).catch(explain))) return false
  rejectForeignFile(path)
  return true
}

/** Applies the jute.maxbuffer of the servers whose JVM flags or zoo.cfg are known. */
export async function withRecordLimit<T extends DataInput | LogInput>(
  input: T,
  layouts: readonly (Layout | undefined)[],
): Promise<T> {
  const servers = layouts.filter(hasSettings).map((layout) => ({ layout }))
  if (servers.length === 0) return input

  const { withServerLimit } = await import('../datadir/resolve/record-limit.ts')
  return withServerLimit(input, ...servers)
}

const hasSettings = (layout: Layout | undefined): boolean => Boolean(layout?.jvm || layout?.config.value)
