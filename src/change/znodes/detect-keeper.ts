/* Distinguishes ClickHouse Keeper from ZooKeeper. */

import { fourLetterCommand } from '../../net/admin/four-letter.ts'
import { parseEndpoints } from '../../net/client/resolve.ts'
import type { SessionOptions } from '../../net/client/types.ts'
import { isKeeperReply, KEEPER_ROOT } from '../../net/observe/keeper.ts'
import { isCode } from '../../support/errors.ts'
import type { Connection } from './connection.ts'
import { SYSTEM_PATH } from './model.ts'

/** Whether the first server that answers srvr is a Keeper. Undefined if none answers. */
export async function srvrReportsKeeper({
  connect,
  tls,
  timeoutMs,
  routes,
}: SessionOptions): Promise<boolean | undefined> {
  const controller = new AbortController()
  const replies = parseEndpoints(connect).map(async ({ host, port }) => {
    const reply = await fourLetterCommand(host, port, 'srvr', { tls, timeoutMs, routes, signal: controller.signal })
    if (reply === '') throw new Error('no reply')
    return isKeeperReply(reply)
  })
  return Promise.any(replies)
    .catch(() => undefined)
    .finally(() => controller.abort())
}

/** A ZooKeeper server may hold a copy of /keeper, so if that znode exists, the server is queried to confirm. */
export async function detectKeeper(read: Connection['read'], options: SessionOptions): Promise<boolean> {
  const exists = (path: string): Promise<boolean> =>
    read((session) => session.exists(path)).then(
      (stat) => stat !== null,
      (error) => (isCode(error, 'server.no-auth') ? true : Promise.reject(error)),
    )
  if (!(await exists(KEEPER_ROOT))) return false
  const isKeeper = await srvrReportsKeeper(options)
  if (isKeeper !== undefined) return isKeeper
  // No server answers srvr, but every ZooKeeper server has /zookeeper.
  return !(await exists(SYSTEM_PATH))
}
