/* Refuses a conversion that lacks the facts it needs, or whose result the target release would reject. */

import { basename, dirname, join } from 'node:path'
import type { ConvertedMember } from '../../config/convert/convert.ts'
import type { Layout } from '../../config/convert/members.ts'
import { parseLauncherEnv, propertyValues } from '../../config/jvm-env.ts'
import { type Member, memberId } from '../../config/member.ts'
import type { Release } from '../../config/release.ts'
import { verdictInMemory } from '../../config/verdict/memory-view.ts'
import type { Refusal } from '../../support/change.ts'
import { textOf } from './convert-drafts.ts'
import type { Converted } from './convert-findings.ts'

export function conversionRefusal(
  conversions: readonly Converted[],
  layout: Layout,
  release: Release,
): Refusal | undefined {
  for (const { member, dynamicFile, result } of conversions) {
    if (layout === 'dynamic' && member.ensemble.servers.size === 0 && member.ensemble.unreadable.length === 0) {
      const why = `cannot create a dynamic file: ${member.file} lists no members`
      return { code: 'refused.no-ensemble', why, counterexample: null }
    }
    // clientPortAddress belongs in the member's own server entry, which cannot be identified without a myid.
    const isUnidentified = member.settings.has('clientPortAddress') && memberId(member) === null
    if (isUnidentified && result.changes.some(({ key }) => key.startsWith('server.'))) {
      const why = `${member.file} sets clientPortAddress, but its own server entry is unknown: put its myid file next to it`
      return { code: 'refused.own-line-unknown', why, counterexample: null }
    }
    const { serverError } = verdictOf(member, dynamicFile, result, release)
    if (serverError === null) continue
    const why = `ZooKeeper ${release.name} would reject the converted ${member.file}: ${serverError}`
    return { code: 'refused.rejected', why, counterexample: { file: member.file, serverError } }
  }
  return undefined
}

/**
 * Checks the result with the model of the server's parser. `dynamic` and `env` are null if the conversion did not write
 * them, and the member's existing files are used instead. `env` replaces the last file that the launcher reads.
 */
function verdictOf(member: Member, dynamicFile: string, { zooCfg, dynamic, env }: ConvertedMember, release: Release) {
  const path = member.settings.get('dynamicConfigFile')?.value
  const oldDynamicText = textOf(member.dynamic?.file)
  const earlierEnvFiles = (member.jvm?.files.slice(0, -1) ?? []).map((file) => ({ file, text: textOf(file) }))
  const sources = [...earlierEnvFiles, { file: 'java.env', text: env }]
  const jvm = env === null ? member.jvm : parseLauncherEnv(sources, member.jvm?.launcher ?? 'apache')
  const id = memberId(member)
  const keptDynamic =
    path === undefined || oldDynamicText === null ? null : { path, bytes: Buffer.from(oldDynamicText) }
  const files = {
    path: join(dirname(dynamicFile), basename(member.file)),
    zooCfg,
    dynamic: dynamic === null ? keptDynamic : { path: dynamicFile, bytes: Buffer.from(dynamic, 'latin1') },
    // The id does not affect this check.
    myid: String(id ?? [...member.ensemble.servers.keys()][0] ?? 1),
    flags: propertyValues(jvm),
  }
  return verdictInMemory(files, release)
}
