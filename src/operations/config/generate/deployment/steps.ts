/* The steps that take one deployment from its old server list to the new one. */

import { canonicalServer, type ServerLine } from '../../../../config/ensemble.ts'
import type { RolloutStep } from '../../../../quorum/rolling-change.ts'
import { bracketed } from '../../../../support/host-port.ts'
import { call } from '../../../../support/shell-words.ts'
import type { Rollout } from '../membership/judge-change.ts'
import type { ServerList } from '../membership/lists.ts'
import type { Superuser } from '../superuser.ts'
import { type Deployment, type ListChange, stepIf } from './deployment.ts'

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
  // If this run only enables reconfig and keeps the members, the restart alone deploys the list.
  const usesReconfig = to.reconfig && (from.reconfig || rollout !== undefined)
  const commands = usesReconfig ? reconfigSteps(change, deployment.target, superuser) : []
  return commands.length === 0 ? deployment.update(change) : deployment.reconfigure(change, commands)
}

function listChange(from: ServerList, to: ServerList, order: readonly RolloutStep[]): ListChange {
  const restartPosition = (id: number): number => order.findIndex((step) => step.id === id)
  const ids = [...to.servers.keys()]
  return {
    from,
    to,
    joining: ids.filter((id) => !from.servers.has(id)),
    staying: ids.filter((id) => from.servers.has(id)).sort((a, b) => restartPosition(a) - restartPosition(b)),
    leaving: [...from.servers.keys()].filter((id) => !to.servers.has(id)),
  }
}

/** The `zkops reconfig` steps, in order: additions, role changes, address changes, removals. */
function reconfigSteps(
  { from, to, joining, staying, leaving }: ListChange,
  target: readonly string[],
  superuser: Superuser | undefined,
): string[] {
  const existingId = staying[0] ?? leaving[0]!
  const connect = connectFlags(from.lines.get(existingId)!)
  const passwordFlags = superuser?.file === undefined ? [] : ['--password-file', superuser.file]
  const flags = [...(target.length > 0 ? target : connect), '--auth-user', superuser?.user ?? 'super', ...passwordFlags]
  const reconfigCommand = (...words: readonly (string | number)[]): string =>
    call('zkops', 'reconfig', ...words, ...flags)

  const newServerLine = (id: number): string => to.lines.get(id)!.setting.value
  // With an inventory, the id is enough, because the inventory has the entries of the new members.
  const entries = joining.map((id) => (target.length > 0 ? `server.${id}` : `server.${id}=${newServerLine(id)}`))
  // The role is fixed, so that two results differ only if the addresses do.
  const addressesOf = (list: ServerList, id: number): string =>
    canonicalServer({ ...list.lines.get(id)!, role: 'participant' })
  return [
    ...stepIf(joining, `Add the members: ${reconfigCommand('add', ...entries)}`),
    ...staying
      .filter((id) => from.servers.get(id) !== to.servers.get(id))
      .map((id) => `Change the role of server.${id}: ${reconfigCommand('role', id, to.servers.get(id)!)}`),
    ...staying
      .filter((id) => addressesOf(from, id) !== addressesOf(to, id))
      .map(
        (id) => `Change the address of server.${id}: ${reconfigCommand('address', id, '--spec', newServerLine(id))}`,
      ),
    ...stepIf(leaving, `Remove the members, unless you already have: ${reconfigCommand('remove', ...leaving)}`),
  ]
}

/** TLS_PORT and FILE are placeholders for the user to fill in. */
function connectFlags({ addresses, client, secureClient }: ServerLine): string[] {
  const port = (client ?? secureClient)?.port ?? 'TLS_PORT'
  const flags = ['--connect', `${bracketed(addresses[0]!.host)}:${port}`]
  if (client === null) flags.push('--client-config', 'FILE')
  return flags
}
