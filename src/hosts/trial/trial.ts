/*
 * The trial start: ZooKeeper cannot test its own configuration, so a member's real start is run beside the live server,
 * in a view of the host where it can touch nothing. templates/exec/trial.sh builds that view.
 */

import { portsConflict } from '../../config/listening-ports.ts'
import { type Member, settingOf } from '../../config/member.ts'
import { packagedScript } from '../../net/remote/script.ts'
import type { HostPort } from '../../support/host-port.ts'
import { call } from '../../support/shell-words.ts'
import type { Texts } from '../launcher/launcher.ts'
import { queryHost } from '../run-script.ts'
import type { HostRoute } from '../supervisor/command.ts'
import { dataPathsOf } from '../survey/model.ts'
import type { NextStart } from '../survey/next-start.ts'
import { errorIn, isExplainedByIsolation } from './failure.ts'
import type { StartCommand } from './start-command.ts'

export type Trial =
  | { readonly result: 'started' }
  /** `error` is in the words of the launcher or the server, without secrets. */
  | { readonly result: 'failed'; readonly error: string }
  | { readonly result: 'unknown'; readonly why: string }

export interface TrialRequest {
  readonly start: StartCommand
  readonly next: NextStart
  /** The files that a change will install. */
  readonly planned: Texts
  /** Starts with the empty /run and /tmp of a boot. */
  readonly isAfterBoot?: boolean
}

/** Java takes these last, so they override the server's own sizes. */
const SMALL_HEAP = '-Xms32m -Xmx96m -XX:-AlwaysPreTouch -XX:-UseLargePages'
const MIN_AVAILABLE_KIB = 400 << 10
const TIMEOUT_MS = 60_000
/** Java opens some ports with random numbers above this one. */
const FIRST_RANDOM_PORT = 32_768

/** Needs root on the host. Throws the failures of `exec`. */
export async function runTrial(request: TrialRequest, { executor }: HostRoute, signal: AbortSignal): Promise<Trial> {
  const { start, next } = request
  if (start.missing?.length) return { result: 'failed', error: `${start.unit} lacks ${start.missing.join(' and ')}` }

  const input = Buffer.concat(planOf(request).flat().map(terminated))
  const hostNames = [...next.config.ensemble.servers.values()].flatMap(({ addresses }) =>
    addresses.map(({ host }) => host),
  )
  const script = [
    `section taken; ss -Hltnp | grep -v ${call(`pid=${next.survey.process!.pid},`)} | awk '{ print $4 }'`,
    'section trial',
    `awk '/^MemAvailable:/ { exit $2 < ${MIN_AVAILABLE_KIB} }' /proc/meminfo || { printf "unknown\\n|\\nits host is short of memory"; exit; }`,
    `head -c ${input.length} | ${call('bash', '-c', `${packagedScript('trial')}\ntrial "$@"`, '-', start.unit ?? '', ...hostNames)}`,
  ]
  const output = await queryHost(executor, script.join('\n'), { signal, input, timeoutMs: TIMEOUT_MS })
  const [verdict = '', facts = '', ...written] = output.text('trial')?.split('\n') ?? []
  const [addresses = '', unviewed = ''] = facts.split('|').map((part) => part.trim())
  if (verdict === 'started') return takenPort(addresses.split(' '), output.lines('taken'), next.config) ?? STARTED
  if (verdict === 'unfinished') return { result: 'unknown', why: 'a trial start did not open its ports in time' }
  if (!verdict.startsWith('failed')) return { result: 'unknown', why: written[0] || 'its host allows no trial start' }

  const error = errorIn(written) ?? `${start.commands.at(-1)?.[0] ?? start.unit} ${verdict}`
  const hiddenMount = unviewed.split(' ').find((path) => path !== '' && written.some((line) => line.includes(path)))
  const isInconclusive = start.doubt !== undefined || hiddenMount !== undefined || isExplainedByIsolation(error, start)
  if (!isInconclusive) return { result: 'failed', error }
  return {
    result: 'unknown',
    why: `a trial start failed, perhaps because ${start.doubt ?? 'it is isolated'}: ${error}`,
  }
}

const STARTED: Trial = { result: 'started' }

const terminated = (text: string | Buffer): Buffer => Buffer.concat([Buffer.from(text), Buffer.of(0)])

/** The input of trial.sh. */
function planOf({ start, next, planned, isAfterBoot }: TrialRequest): readonly (readonly [string, string | Buffer])[] {
  const { survey } = next
  const [uid, gid, groups] = start.account
  const { _JAVA_OPTIONS: ownOptions = '' } = start.variables
  const variables = { ...start.variables, _JAVA_OPTIONS: `${ownOptions} ${SMALL_HEAP}` }
  const lists = {
    account: [`${uid} ${gid} ${groups.replaceAll(',', ' ')}`],
    directory: [start.cwd],
    pid: [String(survey.process!.pid)],
    port: [String(lastPortOf(next.config))],
    asks: isStandalone(next.config) && settingOf(next.config, 'clientPort') ? ['yes'] : [],
    forks: start.forks ? ['yes'] : [],
    boot: isAfterBoot ? ['yes'] : [],
    'private-tmp': start.hasPrivateTmp ? ['yes'] : [],
    variable: Object.entries(variables).map(([name, value]) => `${name}=${value}`),
    word: start.commands.flatMap((words) => [String(words.length), ...words]),
    hide: dataDirectoriesOf(next).map((path) => `${path}/version-2`),
    empty: survey.logging.openFiles
      .map(({ path }) => path)
      .filter((path) => !/^\/(dev|proc)\/|\/version-2\//.test(path)),
    remove: [survey.installation!.pidFile?.path ?? [], start.beginsAsRoot ? DEBIAN_PID_FILE : []].flat(),
    create: start.directories ?? [],
  }
  return [
    ...Object.entries(lists).flatMap(([key, values]) => values.map((value) => [key, value] as const)),
    ...[...planned].map(([path, text]) => [path, Buffer.from(text, 'latin1')] as const),
  ]
}

const DEBIAN_PID_FILE = '/var/run/zookeeper/zookeeper.pid'

function dataDirectoriesOf({ survey, config }: NextStart): readonly string[] {
  const configured = ['dataDir', 'dataLogDir'].flatMap((key) => config.settings.get(key)?.value ?? [])
  return [...new Set([...dataPathsOf(survey), ...configured.filter((path) => path.startsWith('/'))])]
}

function isStandalone({ ensemble: { servers }, settings }: Member): boolean {
  return servers.size === 0 || (servers.size === 1 && settings.get('standaloneEnabled')?.value !== 'false')
}

/** A member of an ensemble opens its election port last. */
function lastPortOf(config: Member): number {
  const { servers } = config.ensemble
  const entry = config.myid.state === 'id' ? servers.get(config.myid.id) : undefined
  const electionPort = isStandalone(config) ? undefined : entry?.addresses[0]?.electionPort
  const clientPort = settingOf(config, 'clientPort')?.value ?? settingOf(config, 'secureClientPort')?.value
  return Number(electionPort ?? clientPort ?? entry?.client?.port ?? [...servers.values()][0]?.client?.port)
}

function parseAddress(address: string): HostPort {
  const host = address.replace(/(%\w+)?:\d+$/, '').replace(/^\[::ffff:(.*)\]$/, '$1')
  return { host: host === '*' ? '0.0.0.0' : host, port: Number(address.split(':').at(-1)) }
}

/** The view has ports of its own. A member of an ensemble also starts without the port of its AdminServer. */
function takenPort(opened: readonly string[], taken: readonly string[], config: Member): Trial | undefined {
  const optionalPort = !isStandalone(config) && Number(settingOf(config, 'admin.serverPort')?.value ?? 8080)
  const clash = opened
    .map(parseAddress)
    .filter(({ port }) => port < FIRST_RANDOM_PORT && port !== optionalPort)
    .find((address) => taken.some((other) => portsConflict(address, parseAddress(other))))
  return clash && { result: 'failed', error: `it would open port ${clash.port}, which another program has` }
}
