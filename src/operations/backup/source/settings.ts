/* Reads the settings of a member that affect its backups. */

import { readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { backupFinding } from '../../../backup/findings.ts'
import { readEnsemble, votersOf } from '../../../config/ensemble.ts'
import { parseProperties } from '../../../config/java/properties.ts'
import { type Setting, settingsOf } from '../../../config/member.ts'
import { attempt } from '../../../support/attempt.ts'
import type { Listing } from './source.ts'

/** `root` is set for the image of another host. */
export function memberSettings(
  config: string | null,
  id: number | undefined,
  root?: string,
): Pick<Listing, 'voters' | 'findings'> {
  const settingsIn = (file: string | null | undefined): readonly Setting[] => {
    const bytes = file ? attempt(() => readFileSync(file)) : undefined
    return bytes === undefined ? [] : settingsOf(file!, parseProperties(bytes))
  }
  const own = settingsIn(config)
  const settingOf = (name: string): string | undefined => own.findLast(({ key }) => key === name)?.value
  const dynamic = settingOf('dynamicConfigFile')
  const ensemble = readEnsemble([...own, ...settingsIn(root && dynamic ? root + resolve('/', dynamic) : dynamic)])
  const isStandalone = own.length > 0 && ensemble.servers.size <= 1 && dynamic === undefined
  // With hierarchical groups, a majority of the members need not be a quorum, so all members are required.
  // A single voter with observers counts as two, because its members do not have the same logs.
  const count = ensemble.servers.size > 1 ? Math.max(2, votersOf(ensemble).length) : 0
  const voters = isStandalone ? 1 : ensemble.groups.size > 0 ? 2 * count - 1 : count || undefined
  const role =
    (id === undefined ? undefined : ensemble.servers.get(BigInt(id))?.role) ?? settingOf('peerType')?.toLowerCase()
  const sync = settingOf('observer.syncEnabled') ?? settingOf('syncEnabled') ?? 'true'
  if (role !== 'observer' || sync.toLowerCase() === 'true') return { voters, findings: [] }
  const message = `the member is an observer with syncEnabled=${sync} in ${config}, so it does not log its transactions`
  return { voters, findings: [backupFinding('backup.not-logging', 'error', message)] }
}
