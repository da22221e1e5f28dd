/* Decides whether a check that was given client ports runs on a member, whose disks it then watches too. */

import { memberDefaults } from '../../config/inventory/from-config.ts'
import type { Target } from '../../config/inventory/target.ts'
import { candidatesIn } from '../../ensemble/discovery/choose.ts'
import { localReport } from '../../ensemble/discovery/local-report.ts'

/** A port of this machine may be a tunnel or belong to a container, so a server process must be configured for it. */
export function hasLocalMember({ connect }: Target): boolean {
  return candidatesIn(localReport()).some(({ process, settings }) => {
    if (process === undefined) return false
    // A server whose configuration cannot be read may have any port.
    if (settings === undefined) return true
    const { clientPort, secure: securePort } = memberDefaults(settings)
    const entryPorts = [...settings.ensemble.servers.values()].flatMap(({ client, secureClient }) => [
      client?.port,
      secureClient?.port,
    ])
    return connect.some(({ port }) => [clientPort, securePort, ...entryPorts].includes(port))
  })
}
