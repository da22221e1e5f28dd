/* The instructions that config joiner prints after its plan. */

import { installCommand } from '../install-command.ts'
import type { GeneratedJoiner } from './member-files.ts'

interface StepContext {
  /** The target and login flags of `reconfig add`. */
  readonly flags: string
  /** The joiners that the inventory lists. */
  readonly listed: readonly bigint[]
  /** Where the unit expects ZooKeeper, such as "in /opt/zookeeper". */
  readonly home: string
}

/** Returns the steps that deploy a joiner's files, in order. */
export function nextSteps(
  { own, directory, unit }: GeneratedJoiner,
  { flags, listed, home }: StepContext,
): readonly string[] {
  const { id, line, value } = own
  const { host, quorumPort, electionPort } = line.addresses[0]!
  // An observer that adopts a configuration without itself becomes a non-voting follower.
  const mode = line.role === 'observer' ? 'follower or observer' : 'follower'
  const server = listed.includes(id) ? `server.${id}` : `'server.${id}=${value}'`
  return [
    `On ${host}, install Java and the members' ZooKeeper release ${home}. Open the quorum and election ports (${quorumPort} and ${electionPort}) between ${host} and every member, in both directions. With access to the hosts, the last command with --install does all further steps.`,
    `Install and start server.${id}: ${installCommand({ directory, host, unit })}`,
    `Wait until srvr reports Mode: ${mode}. Do not restart the server before it is added: it adopts the ensemble's configuration, which does not list it yet. If you must, stop it and run install.sh again.`,
    `Add it: zkops reconfig add ${server}${line.client === null ? ' --accept no-client-part' : ''}${flags}`,
  ]
}
