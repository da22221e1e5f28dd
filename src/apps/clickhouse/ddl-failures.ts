/* Reports the ON CLUSTER tasks that a host has finished with an error code. */

import { hostPort } from '../../support/host-port.ts'
import { plural } from '../../support/plural.ts'
import type { Context } from '../application.ts'
import type { TreeNode } from '../node.ts'
import { bytesOf } from '../values.ts'
import { errorCodeIn, parseHostId } from './formats.ts'
import { pickStatus } from './layout.ts'

/** The size of a successful result: the code 0 and a line feed. */
const SUCCESS_BYTES = 2

/** Adds one note for each host, without the error text, which can contain a password. `tasks` are oldest first. */
export async function noteFailures(queue: TreeNode, tasks: readonly TreeNode[], context: Context): Promise<void> {
  // Only a result that is longer than a success can be a failure. Its `code` is filled in by the read below.
  const results = tasks.flatMap((task) =>
    [...(pickStatus(task).finished?.children() ?? [])]
      .filter(({ dataBytes }) => dataBytes > SUCCESS_BYTES)
      .map((node) => ({ task: task.name, node, code: 0 })),
  )
  const paths = results.map(({ node }) => node.path)
  await context.values.each(paths, (value, index) => {
    results[index]!.code = errorCodeIn(bytesOf(value))
  })
  const failures = results.filter(({ code }) => code !== 0)
  for (const [id, hostFailures] of Map.groupBy(failures, ({ node }) => node.name)) {
    const { task, code } = hostFailures.at(-1)!
    const host = hostPort(parseHostId(id))
    const earlierTasksText =
      hostFailures.length === 1 ? '' : `, as did ${plural(hostFailures.length - 1, 'earlier task')}`
    const message = `ON CLUSTER task ${task} in ${queue.path} failed on ${host} with code ${code}${earlierTasksText}`
    const evidence = { task, host, code, tasks: hostFailures.length }
    context.report.add('clickhouse.ddl-failed', 'info', message, { path: queue.path, evidence })
  }
}
