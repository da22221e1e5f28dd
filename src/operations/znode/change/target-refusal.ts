/* Refuses a change whose session has reached other servers than the user means. */

import { type Connection, liveMembership } from '../../../change/znodes/connection.ts'
import { recordScope } from '../../../ensemble/inventory/first-scope.ts'
import { WRONG_ENSEMBLE, wrongEnsembleRefusal } from '../../../ensemble/inventory/wrong-ensemble.ts'
import { formerVoters, splitOffText } from '../../../ensemble/split-off.ts'
import { fourLetterCommand } from '../../../net/admin/four-letter.ts'
import { parseEndpoints } from '../../../net/client/resolve.ts'
import { serverIdOfSession } from '../../../net/client/session-id.ts'
import { type Refusal, refusal } from '../../../support/change.ts'
import { nullUnlessFatal } from '../../../support/errors.ts'
import { hostPort } from '../../../support/host-port.ts'

/** A standalone server numbers its sessions as server 1 does, whatever its myid is. */
const STANDALONE_SERVER_ID = 1

export async function targetRefusal(connection: Connection, accept: readonly string[]): Promise<Refusal | undefined> {
  const otherEnsemble = await wrongEnsembleRefusal(connection.target, accept, () => liveMembership(connection))
  return otherEnsemble ?? (accept.includes('split-off') ? undefined : splitOffRefusal(connection))
}

/** Call it when the change is applied, so that a dry run accepts nothing. */
export async function keepAcceptedTarget({ target }: Connection, accept: readonly string[]): Promise<void> {
  if (accept.includes(WRONG_ENSEMBLE)) await recordScope(target)
}

async function splitOffRefusal(connection: Connection): Promise<Refusal | undefined> {
  if (serverIdOfSession(connection.session().id) !== STANDALONE_SERVER_ID) return undefined
  const voters = formerVoters(await liveMembership(connection))
  const server = voters.length === 0 ? undefined : await standaloneServer(connection)
  if (server === undefined) return undefined
  const advice = 'Connect to another member, or pass --accept split-off if this server is meant to run alone'
  return refusal('split-off', `${splitOffText(server, voters)}, which would not get this change. ${advice}`)
}

/** The address of the session's server, if it reports that it is standalone. Every server allows srvr. */
async function standaloneServer({ session, login, signal }: Connection): Promise<string | undefined> {
  const { connect, tls, timeoutMs, routes } = login
  for (const { host, port } of parseEndpoints(session().server?.() ?? connect)) {
    const reply = await fourLetterCommand(host, port, 'srvr', { tls, timeoutMs, routes, signal }).catch(nullUnlessFatal)
    if (/^Mode: standalone$/m.test(reply ?? '')) return hostPort({ host, port })
  }
  return undefined
}
