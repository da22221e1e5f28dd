/*
 * Reaches the hosts of members and joiners, including those that the inventory does not list. An executor describes
 * how commands run on a host, and a survey is what they report about the server's process and files.
 */

import type { ServerLine } from '../../config/ensemble.ts'
import type { Target } from '../../ensemble/inventory/target.ts'
import { isLocalHost } from '../../hosts/member-host.ts'
import type { Survey } from '../../hosts/survey/model.ts'
import { surveyHost, surveyOrFailure } from '../../hosts/survey/survey.ts'
import { idOf, type ObservedMember } from '../../net/observe/model.ts'
import type { Executor } from '../../net/remote/command.ts'

/** A server that the inventory does not list is reached like the others, if they share one `exec` with `{host}`. */
export function listedExecutor(id: number, line: ServerLine | undefined, { servers }: Target): Executor | undefined {
  const inventoryServer = servers.find((server) => server.id === id)
  if (inventoryServer !== undefined) return inventoryServer
  const addresses = line?.addresses ?? []
  const [exec, ...others] = new Set(servers.map((server) => server.exec))
  if (others.length > 0 || !exec?.includes('{host}') || addresses.length === 0) return undefined
  return { id, host: addresses[0]!.host, exec, zone: null, dataDir: null, dataLogDir: null, config: null }
}

/** Returns undefined for a member that is down or whose host is inaccessible. */
export function executorFor(
  member: ObservedMember,
  line: ServerLine | undefined,
  target: Target,
): Executor | undefined {
  const { address, answer } = member
  const id = idOf(member)
  if (id === null || answer === null) return undefined
  const inventoryExecutor = listedExecutor(id, line, target)
  if (inventoryExecutor?.exec == null && !isLocalHost(address.host)) return undefined
  if (inventoryExecutor !== undefined) return inventoryExecutor
  // An unlisted member on this machine is read directly.
  return { id, host: address.host, exec: null, zone: null, config: null, dataDir: null, dataLogDir: null }
}

/** The port and directories that a member reports are used to identify its process on a shared host. */
export async function surveyOf(
  { address, answer }: ObservedMember,
  executor: Executor | undefined,
  signal: AbortSignal,
): Promise<Survey | undefined> {
  if (executor === undefined) return undefined
  const directory = (key: 'dataDir' | 'dataLogDir'): string | null => executor[key] ?? answer?.settings.get(key) ?? null
  const hints = { port: address.clientPort, dataDir: directory('dataDir'), dataLogDir: directory('dataLogDir') }
  return surveyOrFailure(await surveyHost(executor, { ...hints, signal }))
}
