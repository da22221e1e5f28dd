/* Keeps a launcher from trusting a pid file that names another program, as one may after a reboot. */
import type { PidFile } from '../installation/model.ts'
import { type Route, wrapped } from './command.ts'
import { call, changeHost } from './host.ts'
import type { Actions, MemberAction } from './model.ts'

/** The launcher would kill that program at a stop, and refuse to start beside it. */
export function withPidFileGuard(actions: Actions, pidFile: PidFile | undefined, route: Route): Actions {
  if (pidFile?.names !== 'other') return actions
  const { path, pid } = pidFile
  const guarded = (action: MemberAction | undefined) =>
    wrapped(action, `first removes ${path}, which names another program, process ${pid}`, async (inner, signal) => {
      await changeHost(route, `remove ${path}`, [call('remove_pid_file', path, pid!)], { signal })
      await inner()
    })
  return { ...actions, restart: guarded(actions.restart), stop: guarded(actions.stop), start: guarded(actions.start) }
}
