import { type Refusal, refusal } from '../../support/change.ts'
import type { Finding } from '../../support/finding.ts'
import { quoted } from '../../support/shell-words.ts'
import type { Unknown } from './fact.ts'
import { unknownFinding } from './findings.ts'
import type { Layout } from './layout.ts'
import { isSeparateLogDir } from './store-roles.ts'
import { looksRestored, storeAt } from './stores.ts'

/** Warnings for a read-only command whose result covers only the directories that were found. */
export function layoutFindings(layout: Layout | undefined): readonly Finding[] {
  return layout === undefined || isFreshRestore(layout) ? [] : layout.unknowns.map((fact) => unknownFinding(fact))
}

/** Refuses a change that depends on one of the unknown facts. */
export function unknownRefusal([first]: readonly Unknown[] = []): Refusal | undefined {
  if (first === undefined) return undefined
  const { fact, why, flag, hint } = first
  return refusal('unknown-fact', `the ${fact} is unknown: ${why}. ${hint.replace(/\.$/, '')}`, { fact, flag })
}

/** Warns if a directory that contains only logs was assumed to be the dataDir based on its name alone. */
export function logOnlyFindings(layout: Layout | undefined): readonly Finding[] {
  if (layout === undefined || layout.dataLogDir.status === 'given' || layout.config.value !== null) return []
  if (!isSeparateLogDir(storeAt(layout.snapshots))) return []
  const directory = layout.dataDir.value
  const message = `${directory} was taken as the dataDir, but contains only transaction logs`
  const remedy = `If this is a separate dataLogDir, do not write a snapshot into it: pass the dataDir with --log-dir ${quoted(directory)}.`
  return [{ code: 'data.dir-unknown', severity: 'warning', message, remedy }]
}

/** Whether the absence of logs is explained by a restore, with no sign of logs elsewhere. */
export function isFreshRestore({ candidates, config, snapshots }: Layout): boolean {
  return candidates.length === 0 && config.status !== 'given' && looksRestored(storeAt(snapshots))
}
