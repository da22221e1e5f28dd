/* Installs and starts the staged members of a recovery. A repeated command continues here, from the journal. */

import { UNDO_DIRECTORY } from '../../change/files/undo-bundle.ts'
import { runInstaller } from '../../change/install/installer.ts'
import { type InventoryUpdate, inventoryPhases, updatedInventory } from '../../change/install/inventory.ts'
import { CONTINUED, type Job, type JobData, jobChange, phase, unfinishedJob } from '../../change/install/job.ts'
import type { ServerWork, ServiceSite } from '../../change/install/servers.ts'
import { holdsOnAll, inTurn, onEach, sitesName } from '../../change/install/site.ts'
import { STAGE } from '../../change/install/stage.ts'
import type { Target } from '../../config/inventory/target.ts'
import { throughExec } from '../../net/remote/command.ts'
import { withPrompt } from '../../net/remote/sudo/typed.ts'
import { type Change, LOSES_NOTHING } from '../../support/change.ts'
import type { InstallPaths } from '../config/generate/service.ts'
import { type InstallOptions, serverWork, siteOf } from '../install/hosts.ts'
import type { InstalledTree, Launches } from '../install/proof.ts'
import { startPhase } from '../install/steps.ts'
import { verifyInstalled } from '../install/verify.ts'
import { protectInstalled } from './secrets.ts'

export interface RecoveryData extends JobData {
  readonly update: InventoryUpdate
  /** `isInPlace`: the host has a survivor's installation, whose service is left as it is. */
  readonly paths: readonly (InstallPaths & { readonly isInPlace: boolean })[]
  /** The secrets for which the directory of zoo.cfg is closed. Journals of earlier releases lack them. */
  readonly secretKeys?: readonly string[]
  readonly tree: InstalledTree
  readonly launches?: Launches
  /** The command that restores zkops.yaml, if it changes. */
  readonly inventoryUndo: readonly string[]
}

/** Undefined unless the same recovery was interrupted after its installation began, and the hosts still have its files. */
export async function continuedRecovery(
  kind: string,
  target: Target,
  key: string,
  install: InstallOptions,
): Promise<Change | undefined> {
  const earlier = await unfinishedJob<RecoveryData>(target)
  if (earlier?.data.key !== key || !earlier.begun.includes('install')) return undefined
  const { data } = earlier
  const work = serverWork(updatedInventory(target, data.update).target, install)
  const sites = await onEach(data.paths, (paths) => siteOf(paths, work))
  // A shell condition: the recovery was not undone, and its files are either installed or still staged.
  const isPending = `[ ! -e "$kept-undo" ] && { [ -e "$kept/placed" ] || grep -q ${data.bundle} ${STAGE}/install.sh; }`
  if (!(await holdsOnAll(sites, data.bundle, isPending, work.signal))) return undefined
  const plan = { kind, base: { ensemble: target.ensemble, bundle: data.bundle }, loses: LOSES_NOTHING }
  const deployment = await deploymentOf(data, target, work, { mayRun: true })
  return jobChange({ ...plan, ...deployment, notes: [CONTINUED], findings: [] }, null, work)
}

/** The part of the job that needs only the staged files. `target` has the inventory as it is now. */
export async function deploymentOf(
  data: RecoveryData,
  target: Target,
  work: ServerWork,
  { mayRun }: { readonly mayRun: boolean },
): Promise<Pick<Job, 'data' | 'phases' | 'undo' | 'undoCommand' | 'verify'>> {
  // Root runs this copy of install.sh for an undo, so it is not kept in the server's directories.
  const sites = await onEach(data.paths, async (paths) => ({
    ...paths,
    ...(await siteOf(paths, work)),
    script: `/var/backups/zkops-${data.bundle}-${paths.id}.sh`,
  }))
  const { secretKeys = [] } = data
  const install = async (site: (typeof sites)[number]): Promise<void> => {
    const before = `install -D -m 600 install.sh ${site.script}`
    await runInstaller(site, site.isInPlace ? null : site.unit, { before }, work.signal)
    await protectInstalled(site, `${site.confDir}/${site.configName}`, secretKeys, work.signal)
  }
  const closing = secretKeys.length === 0 ? '' : '; keeps the directory of zoo.cfg closed to other users'
  const directories = new Set(data.paths.flatMap(({ confDir, dataDir, logDir }) => [confDir, dataDir, logDir]))
  return {
    data,
    phases: [
      phase(
        'install',
        sitesName(sites),
        `runs install.sh: ${[...directories].join(', ')}; the old files go into ${UNDO_DIRECTORY}${closing}`,
        () => inTurn(sites, install),
      ),
      ...inventoryPhases(target, data.update, 'list only the new members'),
      startPhase(sites, work, { mayRun }),
    ],
    undo: "a printed command stops the new members, and puts back the survivors' files and any inventory",
    undoCommand: [...undoCommands(sites), ...data.inventoryUndo].join(' && '),
    verify: () => verifyInstalled(sites, data, work),
  }
}

/** Stops all members, then undoes each installation. After an interruption, a host may have no script and no service. */
function undoCommands(sites: readonly (ServiceSite & { readonly script: string })[]): string[] {
  const stops: string[] = []
  const restores: string[] = []
  for (const { executor, service, script } of sites) {
    const onHost = (command: string): string => withPrompt(throughExec(command, executor.exec, executor).text)
    const isNotInstalled = `test ! -e ${script}`
    if (service) stops.push(`{ ${withPrompt(service.stop.text)} || ${onHost(isNotInstalled)}; }`)
    restores.push(onHost(`${isNotInstalled} || sh ${script} --undo`))
  }
  return [...stops, ...restores]
}
