/* Batches the reads of all replicated tables, and passes each table its share of the values. */

import { limitHeapGrowth } from '../../support/heap-growth.ts'
import type { Context } from '../application.ts'
import type { Value } from '../values.ts'
import type { TableLayout } from './layout.ts'
import { listContents, readTable, type Table } from './table.ts'

const MANY_TABLES = 500

/**
 * Reads the values of all tables in one batch, on the first call. Thousands of suspended reads would take more memory
 * than the tree, so an idle table is then checked without another wait.
 */
export function tableReader(tables: readonly TableLayout[]): (index: number, context: Context) => Promise<Table> {
  // The values of table i are those from starts[i] up to starts[i + 1].
  const starts = [0]
  let pendingValues: Promise<readonly Value[]> | undefined
  const readAllValues = ({ values }: Context): Promise<readonly Value[]> => {
    if (tables.length >= MANY_TABLES) limitHeapGrowth()
    const paths: string[] = []
    for (const { nodes } of tables) {
      const { leaderPaths, layouts } = listContents(nodes)
      paths.push(...leaderPaths, ...layouts.flatMap((layout) => layout.paths))
      starts.push(paths.length)
    }
    return values.all(paths)
  }

  return (index, context) => {
    pendingValues ??= readAllValues(context)
    return pendingValues.then((rawValues) =>
      readTable(tables[index]!, rawValues.slice(starts[index], starts[index + 1]), context),
    )
  }
}
