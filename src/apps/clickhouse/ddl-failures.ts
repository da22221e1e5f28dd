/* Reports ON CLUSTER tasks that failed on a host. The error text is not shown, because it can contain a password. */
import { groupBy } from '../../support/group.ts'
import { hostPort } from '../../support/host-port.ts'
import { plural } from '../../support/plural.ts'
import type { Context } from '../application.ts'
import type { TreeNode } from '../node.ts'
import { bytesOf } from '../values.ts'
import { errorCodeIn, parseHostId } from './formats.ts'
import { pickStatus } from './layout.ts'

/** The size of a successful result: the code 0 and a line feed. */
const SUCCESS_BYTES = 2

/** Adds one note for each host. `tasks` are sorted by age, oldest first. */
export async function noteFailures(queue: TreeNode, tasks: readonly TreeNode[], context: Context): Promise<void> {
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
  for (const [id, hostFailures] of groupBy(failures, ({ node }) => node.name)) {
    const { task, code } = hostFailures.at(-1)!
    const host = hostPort(parseHostId(id))
    const earlier = hostFailures.length === 1 ? '' : `, as did ${plural(hostFailures.length - 1, 'earlier task')}`
    const message = `ON CLUSTER task ${task} in ${queue.path} failed on ${host} with code ${code}${earlier}`
    const evidence = { task, host, code, tasks: hostFailures.length }
    context.report.add('clickhouse.ddl-failed', 'info', message, { path: queue.path, evidence })
  }
}
