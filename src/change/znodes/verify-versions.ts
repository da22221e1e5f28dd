/* Verifies the data versions that a change has raised because an application depends on them. */

import type { Check } from '../../support/change.ts'
import { plural } from '../../support/plural.ts'
import type { Connection } from './connection.ts'
import { pathsOf } from './model.ts'
import { batchesOf, readStats } from './read.ts'
import { record, tally, tallyCheck, tallyText } from './tally.ts'
import type { VersionPlan } from './versions.ts'

/** Reads the raised versions back, except for the `skipped` paths, which are already reported as conflicts. */
export async function verifyVersions(
  connection: Connection,
  { restored }: VersionPlan,
  skipped: ReadonlySet<string>,
): Promise<Check[]> {
  const matching = tally<string>()
  const denied = tally<string>()
  const mismatched = tally<string>()
  const toVerify = restored.filter(({ path }) => !skipped.has(path))
  for await (const group of batchesOf(toVerify)) {
    const znodes = await readStats(connection, pathsOf(group))
    for (const [index, { path, state, stat }] of znodes.entries()) {
      const { wanted, use } = group[index]!
      const isCorrect = stat !== undefined && (use.isExact ? stat.version === wanted : stat.version >= wanted)
      if (isCorrect) record(matching, path)
      else if (state === 'denied') record(denied, path)
      else record(mismatched, path)
    }
  }
  const checkIfAny = tallyCheck('data versions')
  return [
    ...checkIfAny(matching, true, `${plural(matching.count, 'znode')} read back with the saved data version`),
    ...checkIfAny(denied, null, `no permission to read back ${tallyText(denied)}`),
    ...checkIfAny(mismatched, false, `${tallyText(mismatched)} does not have the saved data version`),
  ]
}
