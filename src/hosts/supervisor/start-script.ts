/*
 * A server that someone has started with its launcher, and that nothing supervises. It is stopped by a signal to its own
 * process, never through a pid file, and started again as the same user with the same environment.
 */
import { posix } from 'node:path'
import { type Refusal, refusal } from '../../support/change.ts'
import { ZkopsError } from '../../support/errors.ts'
import { call } from '../../support/shell-words.ts'
import type { Launcher } from '../installation/model.ts'
import type { Survey } from '../survey/model.ts'
import { environmentText } from './caller-environment.ts'
import type { HostRoute } from './command.ts'
import { askHost, changeService } from './host.ts'
import type { Actions } from './model.ts'
import { noteOf, type ScriptLaunch } from './script-launch.ts'

const STOP_TEXT = "kill -TERM PID (of the server's process)"
const ORIGINS: Readonly<Record<ScriptLaunch['origin'], string>> = {
  process: 'with the environment of the present process',
  note: 'with the environment of the process that zkops has stopped',
  login: "with the environment of that user's login",
}

export function launcherCommand({ kind, path }: Launcher, { config, confDir }: ScriptLaunch): readonly string[] {
  if (kind === 'kafka') return [path, '-daemon', config]
  if (confDir === undefined) return [path, 'start', config]
  return [path, '--config', confDir, 'start', posix.dirname(config) === confDir ? posix.basename(config) : config]
}

/** Tries the start up to the call of the launcher. Throws the failures of `exec`. */
export async function scriptObstacle(
  launcher: Launcher,
  launch: ScriptLaunch,
  route: HostRoute,
  signal: AbortSignal,
): Promise<Refusal | undefined> {
  const { uid, gid, groups, cwd, environment, confDir = `${posix.dirname(launcher.path)}/../conf` } = launch
  const trial = call('try_launcher', uid, gid, groups, cwd, confDir, launcher.path)
  const input = environmentText(environment)
  const output = await askHost(route, [`section trial; head -c ${Buffer.byteLength(input)} | ${trial}`], {
    signal,
    input,
  })
  const lines = output.lines('trial')
  if (lines.join() === 'done') return undefined
  const problem = lines.at(-1) === 'done' ? lines.slice(0, -1).join(' and ') : `fails: ${output.stderr.trim()}`
  const { id } = route.executor
  return refusal('service', `server ${id} would not start again: as uid ${uid}, its launcher ${problem}`, {
    server: id,
  })
}

/** `surveyNow` finds the present process. */
export function scriptActions(
  launcher: Launcher,
  launch: ScriptLaunch,
  surveyNow: (signal: AbortSignal) => Promise<Survey>,
  route: HostRoute,
): Actions {
  const { uid, gid, groups, cwd, umask, openFiles, environment, origin, borrowed = [] } = launch
  const command = launcherCommand(launcher, launch)
  const findNote = noteOf(launch.config)
  const withBorrowed = borrowed.length === 0 ? '' : `, and ${borrowed.join(', ')} as on the other members`

  async function stop(signal: AbortSignal, { startsAgain }: { readonly startsAgain: boolean }): Promise<void> {
    const { process, state, installation } = await surveyNow(signal)
    if (state === 'unknown') {
      throw new ZkopsError('stopped.command', `cannot see the process of server ${route.executor.id}`)
    }
    if (process === undefined) return

    // The note lets a later command start the server as it ran, so it is verified before the process ends.
    const note = `${launch.config}\n${JSON.stringify(launch)}`
    const size = Buffer.byteLength(note)
    const pidFile = installation?.pidFile
    const keepNote = [
      `${findNote}; head -c ${size} | write_note || exit`,
      `[ "$(read_note | wc -c)" = ${size} ] || { rm "$note"; echo "exec has not forwarded its input" >&2; exit 1; }`,
    ]
    const lines = [
      ...(startsAgain ? keepNote : []),
      `${call('terminate', process.pid)} || exit`,
      pidFile === undefined ? ':' : `${call('remove_pid_file', pidFile.path, process.pid)} || :`,
    ]
    await changeService(route, `end process ${process.pid}`, lines, { signal, input: startsAgain ? note : undefined })
  }

  async function start(signal: AbortSignal): Promise<void> {
    const input = environmentText(environment)
    const line = call('launch', uid, gid, groups, cwd, umask, openFiles ?? '', ...command)
    const lines = [findNote, `head -c ${Buffer.byteLength(input)} | ${line} || exit`, 'rm -f "$note"']
    await changeService(route, `run ${call(...command)}`, lines, { signal, input })
  }

  return {
    stop: { verb: 'stop', text: STOP_TEXT, run: (signal) => stop(signal, { startsAgain: true }) },
    finalStop: { verb: 'stop', text: STOP_TEXT, run: (signal) => stop(signal, { startsAgain: false }) },
    start: {
      verb: 'start',
      text: `${call(...command)} (as uid ${uid}, ${ORIGINS[origin]}${withBorrowed})`,
      run: start,
    },
  }
}
