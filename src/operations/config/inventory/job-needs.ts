/*
 * Decides which jobs are ready. A job is a kind of zkops task, such as a backup or a rolling restart, and has a list
 * of needs that every member must meet. A member's supervisor is what stops and starts it, such as systemd.
 */

import type { TargetServer } from '../../../config/inventory/target.ts'
import { settingOf } from '../../../config/member.ts'
import { managerOf } from '../../../ensemble/config-source.ts'
import { restartActions } from '../../../ensemble/member-actions.ts'
import { nameList } from '../../../ensemble/network/model.ts'
import { type Supervisor, serviceOf } from '../../../hosts/supervisor/model.ts'
import { whyUnknown } from '../../../hosts/survey/locate.ts'
import type { Survey } from '../../../hosts/survey/model.ts'
import { bytesOf, nextStartOf } from '../../../hosts/survey/next-start.ts'
import { containerOf } from '../../../net/platform/container.ts'
import { groupDefinedBy } from '../../../support/group.ts'

export interface JobReadiness {
  readonly job: 'status' | 'backup' | 'roll' | 'repair' | 'reconfig'
  /** @description Empty if the job is ready. */
  readonly lacks: readonly string[]
}

export interface TriedMember {
  readonly server: TargetServer
  /** Why its client port cannot be used. */
  readonly portProblem: string | undefined
  /** The survey of its host, or why there is none. */
  readonly host: Survey | Failure
  readonly supervisor: Supervisor
}

/** The commands that supply what is missing. */
export interface Remedies {
  /** Records a way to all hosts as root. */
  readonly access: string
  readonly enable: string
  /** A chart or an operator writes zoo.cfg, so reconfig cannot be enabled. */
  readonly isChart?: boolean
}

/** The text that stands in for a result that could not be obtained. */
export type Failure = string

export const isFailure = (result: object | Failure): result is Failure => typeof result === 'string'

interface JobContext {
  readonly hasLogin: boolean
  readonly remedies: Remedies
}

/** Returns what a member lacks, or undefined if the need is met. */
type Need = (member: TriedMember, context: JobContext) => string | undefined

const NEEDS: Readonly<Record<JobReadiness['job'], readonly Need[]>> = {
  status: [needsPort],
  backup: [needsFiles],
  roll: [needsRestart, needsPort],
  repair: [needsFiles, needsStopAndStart, needsPortIfRunning],
  reconfig: [needsReconfig, needsPort],
}

/** Pure. Each job names the first thing that each member lacks. */
export function judgeJobs(
  members: readonly TriedMember[],
  hasLogin: boolean,
  remedies: Remedies,
): readonly JobReadiness[] {
  const context = { hasLogin, remedies }
  return Object.entries(NEEDS).map(([job, needs]) => {
    // groupBy omits the members that lack nothing, whose key is undefined.
    const byProblem = groupDefinedBy(members, (member) => needs.map((need) => need(member, context)).find(Boolean))
    const lacks = [...byProblem].map(([problem, affected]) => {
      const ids = affected.map(({ server }) => String(server.id))
      return `${nameList(ids)}: ${problem}`
    })
    return { job: job as JobReadiness['job'], lacks }
  })
}

function needsPort({ portProblem }: TriedMember): string | undefined {
  return portProblem
}

/** A repair compares a member with those that run, while the member itself is usually down. */
function needsPortIfRunning({ host, portProblem }: TriedMember): string | undefined {
  return !isFailure(host) && host.process !== undefined ? portProblem : undefined
}

function needsFiles(member: TriedMember, { remedies }: JobContext): string | undefined {
  const { host } = member
  if (isFailure(host)) return host
  if (host.dataDir === undefined) {
    return `${whyUnknown(host)}. ${rootRemedy(member, remedies) ?? 'Set config in zkops.yaml.'}`
  }
  const unreadableDirectory = [host.dataDir, host.dataLogDir].find(
    (directory) => directory && directory.dataFiles === undefined,
  )
  if (unreadableDirectory === undefined) return undefined
  return `${unreadableDirectory.path} cannot be read. ${rootRemedy(member, remedies) ?? 'Check its permissions.'}`
}

function needsRestart(member: TriedMember, { remedies }: JobContext): string | undefined {
  const { supervisor } = member
  return restartActions(supervisor) ? supervisor.obstacle?.why : missingService(member, 'restart', remedies)
}

function needsStopAndStart(member: TriedMember, { remedies }: JobContext): string | undefined {
  const { server, supervisor } = member
  if (containerOf(server)?.platform === 'kubernetes') return supervisor.doubt
  if (!serviceOf(supervisor)) return missingService(member, 'stop and start', remedies)
  return supervisor.obstacle?.why ?? supervisor.stopObstacle?.why
}

function needsReconfig({ host, server }: TriedMember, { hasLogin, remedies }: JobContext): string | undefined {
  if (isFailure(host)) return host
  const next = nextStartOf(server.id, host)
  if (isFailure(next)) return next

  const setting = (key: string): string | undefined => settingOf(next.config, key)?.value.toLowerCase()
  if (setting('reconfigEnabled') !== 'true' && remedies.isChart) {
    return 'the chart or operator owns the membership. See: zkops help kubernetes'
  }
  const manager = managerOf(bytesOf(host.files.config)?.toString())
  if (setting('reconfigEnabled') !== 'true' && manager !== undefined) {
    return `${manager} manages zoo.cfg, so deploy new server lists with it. See: zkops help preflight`
  }
  if (setting('reconfigEnabled') !== 'true') return `reconfigEnabled is off. Run: ${remedies.enable}`
  if (hasLogin || setting('skipACL') === 'yes') return undefined
  return `no login is recorded. Set auth in zkops.yaml or, if there is no superuser yet, run: ${remedies.enable}`
}

/** `fields` are the inventory fields that would supply the commands. */
function missingService(member: TriedMember, fields: string, remedies: Remedies): string {
  const { supervisor, host } = member
  if (isFailure(host)) return host
  const remedy = rootRemedy(member, remedies) ?? `Set ${fields} in zkops.yaml.`
  return `${supervisor.doubt ?? 'its host shows no service'}. ${remedy}`
}

/** Without root on a host, getting it comes before any other remedy. */
function rootRemedy({ host, server }: TriedMember, { access }: Remedies): string | undefined {
  const lacksRoot = !isFailure(host) && host.callerUid !== 0 && containerOf(server) === undefined
  return lacksRoot ? `Run: ${access}` : undefined
}
