/* The steps that take one deployment from its old server list to the new one. */

import { canonicalServer, type ServerLine } from '../../../../config/ensemble.ts'
import type { RolloutStep } from '../../../../quorum/rolling-change.ts'
import { bracketed } from '../../../../support/host-port.ts'
import type { Rollout } from '../membership/check.ts'
import type { ServerList } from '../membership/lists.ts'
import type { Superuser } from '../superuser.ts'
import { type Deployment, type ListChange, shell, stepIf } from './deployment.ts'

/**
 * Chooses the deployment steps based on the differences between the old and the new files.
 * `rollout` is undefined if the voters and observers stay the same.
 */
export function deploymentSteps(
  deployment: Deployment,
  rollout: Rollout | undefined,
  superuser: Superuser | undefined,
): string[] {
  const { from, to } = deployment
  if (from === undefined) return deployment.install()
  const change = listChange(from, to, rollout?.by === 'restarts' ? rollout.order : [])
  if (rollout?.by === 'reinstall') return deployment.redeploy(change)
  if (rollout?.by === 'restarts') return deployment.replaceList(change)
  const usesReconfig = to.reconfig && (from.reconfig || rollout !== undefined)
  const commands = usesReconfig ? reconfigSteps(change, deployment.target, superuser) : []
  return commands.length === 0 ? deployment.update(change) : deployment.reconfigure(change, commands)
}

function listChange(from: ServerList, to: ServerList, order: readonly RolloutStep[]): ListChange {
  const position = (id: number): number => order.findIndex((step) => step.id === id)
  const ids = [...to.servers.keys()]
  return {
    from,
    to,
    joining: ids.filter((id) => !from.servers.has(id)),
    staying: ids.filter((id) => from.servers.has(id)).sort((a, b) => position(a) - position(b)),
    leaving: [...from.servers.keys()].filter((id) => !to.servers.has(id)),
  }
}

function reconfigSteps(
  { from, to, joining, staying, leaving }: ListChange,
  target: readonly string[],
  superuser: Superuser | undefined,
): string[] {
  const presentId = staying[0] ?? leaving[0]!
  const connect = connectFlags(from.lines.get(presentId)!)
  const password = superuser?.file === undefined ? [] : ['--password-file', superuser.file]
  const flags = [...(target.length > 0 ? target : connect), '--auth-user', superuser?.user ?? 'super', ...password]
  const reconfig = (...words: readonly (string | number)[]): string => shell('zkops', 'reconfig', ...words, ...flags)

  const value = (id: number): string => to.lines.get(id)!.setting.value
  // With an inventory, the id is enough, because the inventory has the entries of the new members.
  const entries = joining.map((id) => (target.length > 0 ? `server.${id}` : `server.${id}=${value(id)}`))
  const address = (list: ServerList, id: number): string =>
    canonicalServer({ ...list.lines.get(id)!, role: 'participant' })
  return [
    ...stepIf(joining, `Add the members: ${reconfig('add', ...entries)}`),
    ...staying
      .filter((id) => from.servers.get(id) !== to.servers.get(id))
      .map((id) => `Change the role of server.${id}: ${reconfig('role', id, to.servers.get(id)!)}`),
    ...staying
      .filter((id) => address(from, id) !== address(to, id))
      .map((id) => `Change the address of server.${id}: ${reconfig('address', id, '--spec', value(id))}`),
    ...stepIf(leaving, `Remove the members, unless you already have: ${reconfig('remove', ...leaving)}`),
  ]
}

/** TLS_PORT and FILE are placeholders for the user to fill in. */
function connectFlags({ addresses, client, secureClient }: ServerLine): string[] {
  const port = (client ?? secureClient)?.port ?? 'TLS_PORT'
  const flags = ['--connect', `${bracketed(addresses[0]!.host)}:${port}`]
  if (client === null) flags.push('--client-config', 'FILE')
  return flags
}
