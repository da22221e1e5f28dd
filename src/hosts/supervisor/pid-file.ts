/* Keeps a launcher from trusting a pid file that names another program, as one may after a reboot. */
import { nullUnlessFatal } from '../../support/errors.ts'
import { call } from '../../support/shell-words.ts'
import type { PidFile } from '../installation/model.ts'
import type { Survey } from '../survey/model.ts'
import { type HostRoute, wrapped } from './command.ts'
import { changeService } from './host.ts'
import type { Actions, MemberAction } from './model.ts'

/** The file may rightly name a wrapper of the server, or a server that the survey cannot see. */
export function stalePidFile({ installation, process }: Survey, responds: boolean): PidFile | undefined {
  const { pidFile, parent } = installation!
  const isUnseen = responds && process === undefined
  return pidFile?.names === 'other' && pidFile.pid !== parent?.pid && !isUnseen ? pidFile : undefined
}

/**
 * The launcher would kill that program at a stop, and refuse to start beside it. The removal `isRequired` unless systemd
 * runs the server: a unit may not use the file, and `exec` may have no right to remove it.
 */
export function withPidFileGuard(
  actions: Actions,
  pidFile: PidFile | undefined,
  removalIs: 'required' | 'optional',
  route: HostRoute,
): Actions {
  if (pidFile === undefined) return actions
  const { path, pid } = pidFile
  const guarded = (action: MemberAction | undefined) =>
    wrapped(action, `first removes ${path}, which names another program, process ${pid}`, async (inner, signal) => {
      const removal = changeService(route, `remove ${path}`, [call('remove_pid_file', path, pid!)], { signal })
      await (removalIs === 'required' ? removal : removal.catch(nullUnlessFatal))
      await inner()
    })
  return { ...actions, restart: guarded(actions.restart), stop: guarded(actions.stop), start: guarded(actions.start) }
}
