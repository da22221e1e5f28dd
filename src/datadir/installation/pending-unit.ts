/* Finds a systemd unit that has no server at this moment, but is about to start one, as between two crashes. */

import { resolve } from 'node:path'
import { attemptUnless, ZkopsError } from '../../support/errors.ts'
import { hasTemporaryPath } from '../../support/extracted-archives.ts'
import { textOrEmptySync } from '../../support/text-or-empty.ts'
import { toolOutput } from '../access/tool-output.ts'
import { rootOf } from '../data-files.ts'
import { configuredPaths } from '../resolve/configs.ts'
import { isSamePath } from '../resolve/stores.ts'
import { localInstallations } from './local.ts'
import { isInitScript, type Service } from './record.ts'

/** Whether the output of `systemctl show` is that of a unit whose server may start without a further command. */
function isAboutToStart(shown: string, { isDedicated }: Pick<Service, 'isDedicated'>): boolean {
  const has = (property: string): boolean => new RegExp(`^${property}$`, 'm').test(shown)
  // A unit that restarts its server is "deactivating" while it cleans up after the crash.
  const isInTransition = has('ActiveState=(de)?activating') || has('Job=[1-9].*')
  const runsLauncher = isDedicated && has('SubState=running')
  return isInTransition || runsLauncher
}

function usesDirectory(config: string, root: string): boolean {
  const paths = attemptUnless(ZkopsError, () => configuredPaths(config))
  return [paths?.dataDir, paths?.dataLogDir].some((path) => path !== undefined && isSamePath(path, root))
}

/** A unit that runs zkops itself, as in ExecStartPre, waits for it. */
const containsThisProcess = (unit: string): boolean =>
  textOrEmptySync('/proc/self/cgroup').split(/[/\n]/).includes(unit)

/** The name of the unit that is about to start a server on `directory`: a dataDir, a dataLogDir or their version-2. */
export function pendingUnitOf(directory: string): string | undefined {
  if (hasTemporaryPath(directory)) return undefined
  const root = rootOf(resolve(directory))
  const { services, servers } = localInstallations()
  return services.find((service) => {
    const { name, config } = service
    if (config === undefined || isInitScript(name)) return false
    if (!usesDirectory(config, root) || containsThisProcess(name)) return false
    if (servers.some((server) => server.config === config)) return false
    // The list of installations is cached, but the state of a unit changes between a plan and its execution.
    const shown = toolOutput('systemctl', ['show', '-p', 'ActiveState,SubState,Job', '--', name])
    return isAboutToStart(shown ?? '', service)
  })?.name
}
