/* Predicts whether a server rejects its zoo.cfg or myid at startup. */

import { diskView } from '../../../../config/files/server-view.ts'
import { JavaError } from '../../../../config/java/values.ts'
import { isSince, type Release } from '../../../../config/release.ts'
import { readMyId } from '../../../../config/verdict/identity.ts'
import { myidFile } from '../../../../datadir/resolve/volume-links.ts'
import type { Refusal } from '../../../../datadir/startup/log-refusals.ts'
import type { ServerPaths } from '../../../../datadir/startup/server-paths.ts'
import { allVerdicts } from '../../../config/lint.ts'
import { asServerUser } from '../../../config/server-view.ts'
import { isConfiguredHere } from '../host/judge-access.ts'

/**
 * Returns why the server rejects its configuration. A configuration that was only found nearby is checked for
 * myid and membership alone, because its host names and other files may exist only where the server runs.
 */
export async function configRefusal(
  serverPaths: ServerPaths,
  release: Release,
  { signal, user }: { readonly signal: AbortSignal; readonly user?: string | undefined },
): Promise<Refusal | null> {
  const { config, role, layout } = serverPaths
  // A configuration that the user passed (`given`) gets the full check below, which includes myid.
  const myidProblem = layout.config.status === 'given' ? null : myidRefusal(serverPaths, release)
  if (myidProblem !== null) return myidProblem
  if (config === null) return null

  const { member } = config
  const fault = { code: 'data.config', file: member.file }
  if (layout.config.status === 'given') {
    const verdictsByConfig = await allVerdicts([asServerUser(config, user)], [release], signal)
    const [verdicts] = verdictsByConfig.values()
    const { accepted, serverError, lacksMyid } = verdicts!.get(release.name)!
    if (!accepted) return { ...fault, message: serverError ?? 'Invalid config, exiting abnormally', lacksMyid }
  } else if (member.ensemble.servers.size === 0) {
    return null
  }
  const myid = member.myid.state === 'id' ? member.myid.id : null
  if (role !== 'quorum' || myid === null || member.ensemble.servers.has(myid)) return null
  return { ...fault, message: `java.lang.RuntimeException: My id ${myid} not in the peer list` }
}

/**
 * Returns why the server rejects its myid file, which does not depend on the host. A standalone server reads the file
 * too, except in 3.4.
 */
function myidRefusal(serverPaths: ServerPaths, release: Release): Refusal | null {
  const { dataDir, role, config } = serverPaths
  if (role !== 'quorum' && !isSince(release, '3.5.0')) return null
  const fault = { code: 'data.config', file: myidFile(dataDir) }
  const myidState = diskView({ flags: new Map() }).myid(dataDir)
  const hasNoContents = typeof myidState === 'string'
  if (hasNoContents) {
    // A copy of the data may lack the file, and the server's user may be able to read one that zkops cannot. Only a
    // file that is missing where the member is configured to run is therefore a refusal.
    const isRequired = role === 'quorum' && isConfiguredHere(serverPaths) && config!.member.ensemble.servers.size > 1
    return myidState === 'missing' && isRequired ? { ...fault, message: 'myid file is missing' } : null
  }
  try {
    readMyId(myidState, dataDir)
    return null
  } catch (error) {
    if (!(error instanceof JavaError)) throw error
    return { ...fault, message: error.message }
  }
}
