/* Finds the clients of a port in the kernel's socket table, because servers do not allow `cons` by default. */

import { listenerScript, readListeners, readSockets, socketScript } from '../../hosts/survey/socket-scripts.ts'
import type { Executor } from '../../net/remote/command.ts'
import { runScript } from '../../net/remote/script.ts'

/** Returns the address of each connection, or undefined if the executor does not see the server's sockets. */
export async function connectedAddresses(
  executor: Executor,
  port: number,
  signal: AbortSignal,
): Promise<readonly string[] | undefined> {
  const script = `${listenerScript(port)}\n${socketScript([port], { onlyEstablished: true })}`
  const { sections, failure } = await runScript(executor, script, { signal })
  if (failure !== undefined || !readListeners(sections)?.length) return undefined
  return readSockets(sections).flatMap(({ local, remote }) => (local.port === port ? [remote.host] : []))
}
