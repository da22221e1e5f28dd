import type { Target } from '../config/inventory/target.ts'

export type CommandTarget = Pick<Target, 'servers'>

/**
 * Completes a command such as `data purge --keep 3`, so that it changes the member from this machine. Undefined unless
 * the inventory has an exec for the member. A standalone server reports the id 0, or none.
 */
export function memberCommand(
  command: string,
  target: CommandTarget | undefined,
  id: number | null,
): string | undefined {
  if (target === undefined) return undefined
  const { servers } = target
  const isStandalone = !id && servers.length === 1
  const server = isStandalone ? servers[0] : servers.find((listed) => listed.id === id)
  return server?.exec ? `zkops ${command} --member ${server.id}` : undefined
}

/** The command that prepares the target for reconfig. It creates a superuser only if it can restart the members. */
export function enableCommand(target: Pick<Target, 'auth' | 'servers' | 'source'>): string {
  const needsLogin = target.auth === null && !controlsMembers(target)
  return `zkops reconfig enable${needsLogin ? ' --auth-user super' : ''}`
}

/** A login on a host without --sudo usually cannot restart a server. */
function controlsMembers({ servers, source }: Pick<Target, 'servers' | 'source'>): boolean {
  if (source.kind !== 'host') return servers.length > 0 && servers.every(({ exec }) => exec !== null)
  const isLogin = source.address.scheme === 'local' || source.address.scheme === 'ssh'
  return source.sudo || !isLogin
}
