/* The settings of a member's zoo.cfg that decide which of its ports are probed, and how. */

import { loadMember } from '../../config/files/load.ts'
import { type Member, settingOf } from '../../config/member.ts'
import { memberHost } from '../../hosts/member-host.ts'
import type { Executor } from '../../net/remote/command.ts'
import { nullUnlessFatal } from '../../support/errors.ts'
import { MAX_PORT } from '../../support/host-address.ts'

/** Reads zoo.cfg through `exec`. Null if `exec` or `config` is unset or the read fails. Throws `interrupted`. */
export async function remoteConfig(server: Executor, signal: AbortSignal): Promise<Member | null> {
  if (server.exec === null || server.config === null) return null
  const { config } = server
  const load = (bytes: Buffer | string) => (typeof bytes === 'string' ? null : loadMember(config, bytes).member)
  return memberHost(server.exec, server, signal).read(config).then(load).catch(nullUnlessFatal)
}

export const isEnabled = (config: Member | null, key: string): boolean =>
  config !== null && settingOf(config, key)?.value.toLowerCase() === 'true'

/** An observer with this setting connects to that port of the voters, and never to a quorum port. */
export function observerMasterPortOf(config: Member | null): number | undefined {
  const port = Number(config === null ? undefined : settingOf(config, 'observerMasterPort')?.value)
  return Number.isInteger(port) && port > 0 && port <= MAX_PORT ? port : undefined
}
