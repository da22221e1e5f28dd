/* Chooses the deployment steps based on the differences between the old and the new files. */
import { canonicalServer } from '../../../../config/ensemble.ts'
import type { RolloutStep } from '../../../../quorum/rolling-change.ts'
import { hostPort } from '../../../../support/host-port.ts'
import type { Rollout } from '../membership/check.ts'
import type { ServerList } from '../membership/server-lists.ts'
import type { Superuser } from '../superuser.ts'
import { type Deployment, type ListChange, shell, stepIf } from './deployment.ts'

/** `rollout` is undefined if the voters and observers stay the same. */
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
  const commands = to.reconfig && (from.reconfig || rollout) ? reconfigSteps(change, deployment.target, superuser) : []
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
  const { addresses, client } = from.lines.get(staying[0] ?? leaving[0]!)!
  const connect = ['--connect', hostPort({ host: addresses[0]!.host, port: client?.port ?? 2181 })]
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
