/* A server does not move its data, so a member keeps the directories of the zoo.cfg that a run replaces. */

import { keysOf } from '../../../config/file-membership.ts'
import type { MemberPaths } from '../../../config/profiles/generated-value.ts'
import type { NewMember } from '../../../config/profiles/members.ts'
import type { GenerateOptions } from './generate.ts'
import { checkedPath } from './options.ts'
import type { ReadFile } from './output.ts'

/** A flag or the inventory takes precedence. In a container, the volumes are mounted at the new paths instead. */
export function withEarlierDirectories(
  paths: MemberPaths,
  { id, own }: NewMember,
  options: GenerateOptions,
  before: ReadFile,
): MemberPaths {
  if (options.extras.includes('compose') || options.extras.includes('kubernetes')) return paths
  const settings = keysOf(Buffer.from(before(`${id}/zoo.cfg`) ?? ''))
  if (!settings.has('dataDir')) return paths
  const earlier = (key: string): string | null =>
    settings.has(key) ? checkedPath(`${key} of ${id}/zoo.cfg`, settings.get(key)!) : null

  const keepsDataDir = options.hasDefaultDataDir === true && own.dataDir === undefined
  const keepsLogDir = options.logDir === undefined && own.logDir === undefined
  return {
    ...paths,
    dataDir: keepsDataDir ? earlier('dataDir')! : paths.dataDir,
    logDir: keepsLogDir ? earlier('dataLogDir') : paths.logDir,
  }
}
