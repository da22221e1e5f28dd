/* Reads what the jobs of an installed ensemble must know of each member: its user, its zoo.cfg and its directories. */

import { basename, dirname } from 'node:path'
import type { InventoryServer } from '../../../../config/inventory/inventory.ts'
import type { GeneratedValue } from '../../../../config/profiles/generated-value.ts'
import { factsScript, managerOf, metricsSwitchOf } from '../../../../ensemble/config-source.ts'
import { isLocalHost, memberHost } from '../../../../hosts/member-host.ts'
import { whyUnknown } from '../../../../hosts/survey/locate.ts'
import { bytesOf, isUnknownStart, nextStartOf } from '../../../../hosts/survey/next-start.ts'
import { surveyHost } from '../../../../hosts/survey/survey.ts'
import { containerOf } from '../../../../net/platform/container.ts'
import { NEEDS_HOSTS } from '../../../../support/advice.ts'
import { rethrowIfFatal, ZkopsError } from '../../../../support/errors.ts'
import { call } from '../../../../support/shell-words.ts'
import type { GeneratedMember } from '../extras/extra.ts'
import { checkedPath } from '../options.ts'

export interface MemberHostFacts extends Pick<GeneratedMember, 'paths' | 'confName' | 'values'> {
  readonly server: InventoryServer
  readonly user: string
  /** Its `exec` runs commands as root. */
  readonly isRoot: boolean
  /** Whether the directory of the repository exists on the host. */
  readonly hasRepository: boolean
  /** The tool that manages its zoo.cfg. */
  readonly manager: string | undefined
}

/** A member that gets no job of its own, for the reason in `error`. */
export interface UnreadMember {
  readonly server: InventoryServer
  readonly error: ZkopsError
  /** The settings of its zoo.cfg, if that much could be read. */
  readonly values?: readonly GeneratedValue[]
  /** Only for a container: what enables its metrics endpoint. */
  readonly metricsSwitch?: string
}

export const namesOf = (members: readonly Pick<UnreadMember, 'server'>[]): string =>
  members.map(({ server }) => `server ${server.id} (${server.host})`).join(', ')

/** The name becomes a field of a cron line and of a unit. */
export const USER_NAME = /^\w[\w.@-]*$/

/** `repository` is the directory of the backups, if there is one. */
export async function readMember(
  server: InventoryServer,
  repository: string | null,
  signal: AbortSignal,
): Promise<MemberHostFacts | UnreadMember> {
  try {
    return await readHost(server, repository, signal)
  } catch (error) {
    rethrowIfFatal(error)
    return { server, error: error as ZkopsError }
  }
}

async function readHost(
  server: InventoryServer,
  repository: string | null,
  signal: AbortSignal,
): Promise<MemberHostFacts | UnreadMember> {
  if (server.exec === null && !isLocalHost(server.host)) {
    throw new ZkopsError('usage', `server ${server.id} is on another host`, { hint: NEEDS_HOSTS })
  }
  const port = server.ports.client ?? server.ports.secure
  const { survey, failure } = await surveyHost(server, { signal, port, assumesUser: true })
  if (survey === undefined) throw failure ?? new ZkopsError('stopped.command', `${server.host} sent no report`)
  const nextStart = nextStartOf(server.id, survey)
  if (isUnknownStart(nextStart) || survey.dataDir === undefined || survey.user === undefined) {
    throw new ZkopsError('input.unreadable', `cannot read the files of server ${server.id}: ${whyUnknown(survey)}`)
  }

  const values = [...nextStart.config.settings.values()].map(
    ({ key, value }): GeneratedValue => ({ key, value, place: 'zoo.cfg', why: '' }),
  )
  const host = memberHost(server.exec, server, signal)
  if (containerOf(server) !== undefined) {
    const facts = await host.run(factsScript(nextStart.config.file))
    return { server, error: noSchedulerError(server), values, metricsSwitch: metricsSwitchOf(facts.stdout.toString()) }
  }

  const script = `${call('id', '-nu', String(survey.user.uid))}; ${call('test', '-d', repository ?? '/')}`
  const { stdout, exitCode } = await host.run(script)
  const user = stdout.toString().trim()
  if (!USER_NAME.test(user)) {
    const message = `uid ${survey.user.uid} of server ${server.id} has no user name that a job can use`
    return { server, error: new ZkopsError('usage', message), values }
  }

  const config = checkedPath('zoo.cfg', server.config ?? nextStart.config.file)
  const dataDir = checkedPath('dataDir', survey.dataDir.path)
  const logDir = checkedPath('dataLogDir', survey.dataLogDir?.path ?? dataDir)
  return {
    server,
    user,
    isRoot: survey.callerUid === 0,
    hasRepository: exitCode === 0,
    manager: managerOf(bytesOf(survey.files.config)?.toString()),
    confName: basename(config),
    paths: { confDir: dirname(config), dataDir, logDir: logDir === dataDir ? null : logDir },
    values,
  }
}

function noSchedulerError({ id }: InventoryServer): ZkopsError {
  return new ZkopsError('usage', `server ${id} runs in a container, which has no cron or systemd`, {
    hint: 'On a machine that reaches the container, schedule "zkops health check --changes" and "zkops backup create" with its address.',
  })
}
