/* The queue of ON CLUSTER statements. Each host works through it in order, and records its result under `finished`. */

import { hostPort } from '../../support/host-port.ts'
import type { Count } from '../../support/json-types.ts'
import { type Age, ageOf, type Context } from '../application.ts'
import type { TreeNode } from '../node.ts'
import { noteFailures } from './ddl-failures.ts'
import { downHostTest } from './ddl-hosts.ts'
import { readUnfinished } from './ddl-tasks.ts'
import { checkHost } from './ddl-waits.ts'
import { parseHostId } from './formats.ts'
import { TASK, type TableLayout } from './layout.ts'

export interface DdlTask extends Age {
  readonly name: string
  /** @description Only the leading keywords, because the statement can contain a password. */
  readonly statement: string | null
  /** @description The hosts that have not finished it. */
  readonly waitingFor: readonly string[]
}

export interface DdlQueue {
  readonly kind: 'ddl-queue'
  readonly path: string
  /** @description The number of its warnings and errors. */
  readonly problems: Count
  readonly tasks: Count
  readonly unfinished: readonly DdlTask[]
}

/** `tables` must include every table in the tree, because their replicas show which servers are down. */
export async function readDdlQueue(
  queue: TreeNode,
  tables: readonly TableLayout[],
  context: Context,
): Promise<DdlQueue> {
  const nodes = queue.sortedChildren().filter(({ name }) => TASK.test(name))
  const [tasks] = await Promise.all([readUnfinished(nodes, context), noteFailures(queue, nodes, context)])
  const waits = tasks.flatMap((task) => task.pending.map((id) => ({ id, task })))
  const isDown = downHostTest(queue, tables, context)
  const hostChecks = [...Map.groupBy(waits, ({ id }) => id)].map(([id, hostWaits]) =>
    checkHost({ queue, nodes, id, tasks: hostWaits.map(({ task }) => task), isDown }, context),
  )
  return {
    kind: 'ddl-queue',
    path: queue.path,
    problems: (await Promise.all(hostChecks)).filter((isStuck) => isStuck).length,
    tasks: nodes.length,
    unfinished: tasks.map(({ node, statement, pending }) => ({
      name: node.name,
      statement,
      waitingFor: pending.map((id) => hostPort(parseHostId(id))),
      ...ageOf(node, context),
    })),
  }
}
