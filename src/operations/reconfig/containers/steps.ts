/* What the operator of Docker or Compose does before and after a membership change, because zkops edits no Compose file. */

import { canonicalServer } from '../../../config/ensemble.ts'
import type { Target } from '../../../ensemble/inventory/target.ts'
import { hostNamesOf } from '../../../net/platform/compose-project.ts'
import { isOnEngine } from '../../../net/platform/container.ts'
import type { ParsedMembership } from '../../../quorum/membership.ts'
import { call } from '../../../support/shell-words.ts'
import { environmentSteps, type MemberService, servicesOf } from '../../roll/containers/services.ts'
import { entriesOf, linesOf } from '../observe/current-state.ts'
import { argumentsOf } from '../plan/undo-request.ts'
import type { DesiredChange } from '../plan/wanted.ts'
import { listsServers, newServiceSteps } from './new-service.ts'

const ONLY_HOST = /^(?:server\.)?(\d+)=([\w.-]+)$/

export const runsOnEngine = ({ servers }: Pick<Target, 'servers'>): boolean => servers.some(isOnEngine)

/** Gives an entry such as `server.4=zoo4` the ports that all members have. Pure. */
export function withMembersPorts(wanted: DesiredChange, { lines }: ParsedMembership): DesiredChange {
  const complete = (entry: string): string => {
    const [, id, host] = ONLY_HOST.exec(entry) ?? []
    if (host === undefined) return entry
    const [value, ...others] = new Set(
      [...lines.values()].map((line) =>
        canonicalServer({
          ...line,
          role: 'participant',
          addresses: line.addresses.map((address) => ({ ...address, host })),
        }),
      ),
    )
    return value === undefined || others.length > 0 ? entry : `server.${id}=${value}`
  }
  if (wanted.kind === 'add') return { ...wanted, servers: wanted.servers.map(complete) }
  if (wanted.kind === 'replace') return { ...wanted, by: complete(wanted.by) }
  return wanted.kind === 'scale' ? { ...wanted, joiners: wanted.joiners.map(complete) } : wanted
}

/** The entries of the new servers, and the arguments of a command that adds them. */
function additionOf(wanted: DesiredChange): { readonly entries: readonly string[]; readonly args: string } {
  if (wanted.kind === 'add') return { entries: wanted.servers, args: argumentsOf(wanted) }
  if (wanted.kind === 'replace') return { entries: [wanted.by], args: argumentsOf(wanted) }
  if (wanted.kind !== 'scale') return { entries: [], args: '' }
  return { entries: wanted.joiners, args: call(wanted.voters, '--with', ...wanted.joiners) }
}

/** The steps to a change whose new servers do not run yet. Empty if it has none. Throws `interrupted`. */
export async function stepsBefore(
  wanted: DesiredChange,
  { lines }: ParsedMembership,
  { target, isEnabled }: { readonly target: Target; readonly isEnabled: boolean },
  signal: AbortSignal,
): Promise<readonly string[]> {
  const { entries, args } = additionOf(wanted)
  const joiners = [...linesOf(entries)].filter(([id]) => !lines.has(id))
  if (joiners.length === 0) return []
  const services = await servicesOf(target.servers, signal)
  const members = services.filter(({ id }) => lines.has(id))
  const absent = joiners.filter(([id]) => !services.some((service) => service.id === id)).map(([, line]) => line)
  return [
    ...(isEnabled ? [] : ['Enable reconfig with the steps that this prints: zkops reconfig enable']),
    ...newServiceSteps(members, [...lines.values()], absent),
    `Once it runs, change the membership: zkops reconfig ${wanted.kind} ${args}`,
  ]
}

/** The steps without which a new container would start with the old server list. Throws `interrupted`. */
export async function stepsAfter(
  from: ParsedMembership,
  to: ParsedMembership,
  target: Target,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const found = (await servicesOf(target.servers, signal)).filter(listsServers)
  const services = [...found, ...removedContainers(found, from)]
  const list = entriesOf(to).join(' ')
  const isStale = ({ environment }: MemberService): boolean => environment.get('ZOO_SERVERS') !== list
  const stale = services.filter((service) => to.servers.has(service.id) && isStale(service))
  const leaving = services.filter(({ id }) => from.servers.has(id) && !to.servers.has(id))
  const restart =
    'Recreate the containers one at a time, which "docker compose up" would do all at once: zkops roll restart'
  return [
    ...leaving.flatMap(retirementSteps),
    ...environmentSteps(stale, () => ({ variables: { ZOO_SERVERS: list } })),
    ...(stale.some(({ project }) => project !== undefined) ? [restart] : []),
  ]
}

/** A member without a container still has its service, which has its host name in the project of a peer. */
function removedContainers(found: readonly MemberService[], { lines }: ParsedMembership): readonly MemberService[] {
  const peer = found.find(({ project }) => project !== undefined)
  const services = Object.entries(peer?.project?.services ?? {})
  return [...lines].flatMap(([id, { addresses }]) => {
    if (found.some((service) => service.id === id)) return []
    const { host } = addresses[0]!
    const [name] = services.find(([candidate, fields]) => hostNamesOf(candidate, fields).includes(host)) ?? []
    return name === undefined ? [] : { ...peer!, id, host, name }
  })
}

function retirementSteps({ id, name, files, project }: MemberService): readonly string[] {
  const remove = ['rm', '--stop', '--force', name]
  return [
    `If server ${id} is safe to stop, remove its container, whose volumes stay: ${project?.command(...remove) ?? call('docker', 'compose', ...remove)}`,
    `In ${files}, delete the service ${name} of server ${id}`,
  ]
}
