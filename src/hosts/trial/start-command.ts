/* Finds what a trial start has to run: the commands, account and environment of a running server's next start. */

import type { Unit } from '../installation/model.ts'
import { isObstacle, type Obstacle, type Texts } from '../launcher/launcher.ts'
import type { Variables } from '../launcher/service.ts'
import { type Account, queryService } from '../launcher/service-facts.ts'
import { chooseSupervisor } from '../supervisor/choose.ts'
import { askHost } from '../supervisor/host.ts'
import { launchOfRunning } from '../supervisor/script-launch.ts'
import { launcherCommand } from '../supervisor/start-script.ts'
import type { Subject } from '../supervisor/subject.ts'
import { writtenUnit } from '../supervisor/written.ts'
import type { Survey } from '../survey/model.ts'
import { plannedVariables, unitQuestions, unitStart } from './unit-start.ts'

export interface StartCommand {
  /** The unit whose restrictions on paths apply. */
  readonly unit?: string
  readonly account: Account
  readonly cwd: string
  readonly variables: Variables
  /** The last one starts the server. */
  readonly commands: readonly (readonly string[])[]
  /** That command ends while the server goes on. */
  readonly forks: boolean
  /** The directories that systemd creates for the unit. */
  readonly directories?: readonly string[]
  readonly hasPrivateTmp?: boolean
  /** The real start begins as root, and then changes to `account`. */
  readonly beginsAsRoot?: boolean
  /** What the service names, and its host lacks. */
  readonly missing?: readonly string[]
  /** systemd has not loaded the present files of the unit. */
  readonly needsReload?: boolean
  /** A difference from the real start, which could explain a failure. */
  readonly doubt?: string | undefined
}

/** `survey` has the process and the installation, and `planned` the files of a change. Throws the failures of `exec`. */
export async function startCommandOf(
  survey: Survey,
  subject: Subject,
  planned: Texts,
  signal: AbortSignal,
): Promise<StartCommand | Obstacle> {
  const choice = chooseSupervisor(survey.installation!, true)
  if (choice.kind === 'unknown') return choice.why
  const startedUnit = writtenUnit(subject.commands, subject.executor.id)
  const unit = choice.kind === 'systemd' ? choice.unit : undefined
  if (startedUnit !== undefined && startedUnit !== unit?.name) return `its restart command starts ${startedUnit}`

  if (choice.kind !== 'script') {
    return serviceStart(choice.kind === 'init' ? choice.script : choice.unit, survey, subject, planned, signal)
  }
  const launch = await launchOfRunning(survey, subject, signal)
  if ('doubt' in launch) return launch.doubt
  const { uid, gid, groups, cwd, environment: variables } = launch
  const commands = [launcherCommand(choice.launcher, launch)]
  return { account: [uid, gid, groups || gid], cwd, variables, commands, forks: true }
}

async function serviceStart(
  unitOrScript: Unit | string,
  survey: Survey,
  subject: Subject,
  planned: Texts,
  signal: AbortSignal,
): Promise<StartCommand | Obstacle> {
  const [name, unit] = typeof unitOrScript === 'string' ? [unitOrScript] : [unitOrScript.name, unitOrScript]
  const [service, output] = await Promise.all([
    queryService(name, { survey, route: subject, signal }),
    askHost(subject, unit === undefined ? [':'] : unitQuestions(unit), { signal }),
  ])
  if (isObstacle(service)) return service
  const { user } = survey
  // Nothing of a server runs as root unless the server itself does.
  const beginsAsRoot = (unit?.user === undefined || service.account[0] === '0') && survey.process!.uid !== 0
  if (beginsAsRoot && user === undefined) return 'its user is unknown'
  const account: Account = beginsAsRoot ? [`${user!.uid}`, `${user!.groups[0]}`, user!.groups.join()] : service.account
  // Debian's init scripts would otherwise call systemctl.
  const variables = { ...service.variables, ...plannedVariables(unit, planned), SYSTEMCTL_SKIP_REDIRECT: 'true' }
  const start = { account, cwd: service.cwd, variables, beginsAsRoot }
  if (unit === undefined) return { ...start, commands: [[name, 'start']], forks: true }
  const ofUnit = unitStart(unit, output, variables)
  if (isObstacle(ofUnit)) return ofUnit
  const unread = service.command.hasUnreadVariables ? `a variable of ${name} could not be read` : undefined
  const startsContainer = beginsAsRoot && survey.process!.isInContainer
  const contained = startsContainer ? `${name} needs root to start a container` : undefined
  return { ...start, ...ofUnit, doubt: ofUnit.doubt ?? unread ?? contained }
}
