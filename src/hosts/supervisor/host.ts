/* Calls the functions of templates/exec/service.sh on a member's host. */
import { packagedScript } from '../../net/remote/script.ts'
import { changeHost, type HostOptions, type HostOutput, queryHost } from '../run-script.ts'
import type { HostRoute } from './command.ts'

/** Throws the failures of `exec`. */
export function askHost(
  { executor }: Pick<HostRoute, 'executor'>,
  lines: readonly string[],
  options: HostOptions,
): Promise<HostOutput> {
  return queryHost(executor, [...['account', 'service'].map(packagedScript), ...lines].join('\n'), options)
}

/** Throws `stopped.command` if the last line fails. `action` names the step in that error. */
export async function changeService(
  { executor, timeoutMs }: HostRoute,
  action: string,
  lines: readonly string[],
  options: HostOptions,
): Promise<void> {
  const script = [packagedScript('service'), ...lines].join('\n')
  await changeHost(executor, `${action} on the host of server ${executor.id}`, script, { ...options, timeoutMs })
}
