/* Installs, starts and retires the servers of a plan. */

import { clearSite, runInstaller } from '../../change/install/installer.ts'
import { type Phase, phase } from '../../change/install/job.ts'
import { commandsText, type ServerWork, type ServiceSite, stopServer } from '../../change/install/servers.ts'
import { sitesName } from '../../change/install/site.ts'
import { stageFiles } from '../../change/install/stage.ts'
import { startServers } from '../../change/install/start-servers.ts'
import { runOnHost } from '../../change/member/host.ts'
import { call } from '../../support/shell-words.ts'
import { UNIT_DIRECTORY } from '../config/generate/service.ts'
import { factsOf, type NewServer } from './hosts.ts'

export function installText(server: NewServer): string {
  const { installer } = server
  const { unit } = server.needs
  const destinations = server.needs.destinations.filter((path) => !factsOf(server)?.keptFiles.includes(path))
  const { confDir, dataDir, logDir, user, origin } = installer
  const others = destinations.filter((path) => !path.startsWith(`${confDir}/`) && path !== `${UNIT_DIRECTORY}/${unit}`)
  const parts = new Set([confDir, dataDir, logDir, unit, ...others].filter((part) => part != null))
  return `runs install.sh: ${[...parts].join(', ')}, for the user ${user}${origin ? `, as on server ${origin.id}` : ''}`
}

/** The unit may never have been installed, so only its state afterwards counts. */
function disableLines(unit: string): readonly string[] {
  const failure = call('fail', 1, `${unit} is still enabled`)
  return [
    `${call('systemctl', 'disable', unit)} || :`,
    `[ "$(${call('systemctl', 'is-enabled', unit)})" != enabled ] || ${failure}`,
  ]
}

/** Stops a server that is no member, disables its unit, and moves its data into an undo bundle. */
export async function retire(site: ServiceSite, unit: string | null, work: ServerWork): Promise<void> {
  await stopServer(site, work)
  if (unit !== null) await runOnHost(site, { lines: disableLines(unit) }, work.signal)
  await clearSite(site, 'abandoned install', work.signal)
}

/** Installs a server without data, in place of what an earlier attempt has left. */
export async function installEmpty(server: NewServer, work: ServerWork, after?: string): Promise<void> {
  const { isRunning, hasSample, data } = factsOf(server)!
  if (isRunning || hasSample || data !== undefined) await retire(server, server.needs.unit, work)
  await stageFiles(server, server.installer.files, undefined, work.signal)
  await runInstaller(server, server.needs.unit, { after: after ?? ':' }, work.signal)
}

export const startPhase = (
  sites: readonly ServiceSite[],
  work: ServerWork,
  { mayRun }: { readonly mayRun: boolean },
): Phase => phase('start', sitesName(sites), commandsText(sites, 'start'), () => startServers(sites, work, mayRun))
