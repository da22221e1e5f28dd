/*
 * The input of an offline command without a path: the server that an address names, or else that of this host, or else
 * members of the inventory's ensemble.
 */

import { isAbsolute } from 'node:path'
import type { TargetBase } from '../config/inventory/build-target.ts'
import type { LiveOptions, Selector } from '../config/inventory/target.ts'
import type { FoundServer } from '../ensemble/discovery/report.ts'
import { findInventory } from '../ensemble/inventory/find.ts'
import { isLocalHost } from '../hosts/member-host.ts'
import { attempt, ignoreKinds, ZkopsError } from '../support/errors.ts'
import { type HostAddress, THIS_HOST } from '../support/host-address.ts'
import { controlOf } from '../support/owner/control.ts'
import type { Resolver } from './resolver.ts'
import { selectTargetSource } from './select.ts'

export type DefaultInput =
  | { readonly kind: 'none' }
  | FilesInPlace
  /** `connect` is set if the id alone would not select the member. */
  | { readonly kind: 'member'; readonly id: number; readonly connect?: string | undefined }
  | { readonly kind: 'all-members'; readonly selector: Selector }

/** The files of this host's server. */
interface FilesInPlace {
  readonly kind: 'files'
  readonly config: string
  /** The user, other than root, whose process or home directory has supplied `config`. */
  readonly serverUid: number | undefined
  /** `config` is that of a process or a service, which a change without a path finds too, and stops. */
  readonly isHostServer: boolean
}

const NO_INPUT = { kind: 'none' } as const

export interface InputNeed {
  /** This host's files are read in place if that is possible. Otherwise its server is a member, which zkops can stop. */
  readonly inPlace: boolean
  /** What an inventory stands for: its `first` member, `all` of them, its `only` one, or `none`. */
  readonly members: 'first' | 'all' | 'only' | 'none'
  /** The output covers the other members too, so the chosen one is not announced. */
  readonly showsAll?: boolean
  /** The command has the flag --all. */
  readonly takesAll?: boolean
}

/** Throws `usage`, `input.*` and `server.refused`. */
export async function findDefaultInput(selector: Selector, need: InputNeed, targets: Resolver): Promise<DefaultInput> {
  const { environment } = targets.search
  const selection = selectTargetSource(selector, environment)
  if (selection.kind === 'host') return addressedInput(selection.address, selector, need, targets)
  if (selection.kind !== 'ensemble') return NO_INPUT
  const findListedTarget = async () => (need.members === 'none' ? undefined : targets.listed(selector))

  // The files of this host come before an inventory that was only found, which may describe another ensemble.
  const isNamed = selection.name !== null || selector.inventory !== undefined
  if (!isNamed && !environment.ZKOPS_NO_LOCAL) {
    const localInput = await inputOfThisHost(selector, need, targets).catch(async (error: unknown) => {
      const { OnlyInContainersError } = await import('../ensemble/discovery/choose.ts')
      if (error instanceof OnlyInContainersError && (await findListedTarget()) !== undefined) return NO_INPUT
      throw error
    })
    if (localInput.kind !== 'none') return localInput
  }
  const listedTarget = await findListedTarget()
  return listedTarget === undefined ? NO_INPUT : inputOfInventory(listedTarget, need, targets)
}

/** Like `findDefaultInput` for a reader, but never the server of this host unless it is the live target. */
export async function findTargetInput(options: LiveOptions, targets: Resolver): Promise<DefaultInput> {
  const listedTarget = await targets.listed(options)
  if (listedTarget !== undefined) return inputOfInventory(listedTarget, { members: 'first' }, targets)
  const target = await targets.hosts(options).catch(ignoreKinds('usage'))
  return target?.source.kind === 'host'
    ? findDefaultInput(options, { inPlace: true, members: 'none' }, targets)
    : NO_INPUT
}

async function addressedInput(
  address: HostAddress,
  selector: Selector,
  need: InputNeed,
  targets: Resolver,
): Promise<DefaultInput> {
  if (address.scheme === 'local') {
    const input = await localFiles(address, selector, need, targets)
    if (input.kind === 'all-members') return input
    if (input.kind === 'files') {
      targets.selectFilesInPlace(selector.connect)
      return { ...input, isHostServer: false }
    }
  }
  const { addressedMember } = await import('./own-member.ts')
  const target = await targets.hosts(selector)
  return { kind: 'member', id: addressedMember(target), connect: target.selector.connect }
}

async function inputOfThisHost(selector: Selector, need: InputNeed, targets: Resolver): Promise<DefaultInput> {
  const input = await localFiles({ scheme: 'local' }, selector, need, targets)
  if (input.kind === 'not-in-place') {
    const { localMember } = await import('./own-member.ts')
    return localMember({ ...selector, connect: THIS_HOST }, targets)
  }
  if (input.kind === 'files') {
    // A live command would prefer an inventory to this host.
    const inventory = attempt(() => findInventory(targets.search))
    targets.selectFilesInPlace(inventory ? THIS_HOST : undefined)
  }
  return input
}

/** `not-in-place` means that this host has a server, which must be read as a member. */
async function localFiles(
  address: HostAddress,
  selector: Selector,
  { inPlace, members }: InputNeed,
  { onChosen }: Resolver,
): Promise<DefaultInput | { readonly kind: 'not-in-place' }> {
  const { selectThisHost } = await import('../ensemble/discovery/discover.ts')
  const { server, ambiguity } = await selectThisHost({ ...selector, onChosen }, address)
  if (ambiguity !== undefined && members === 'all') return { kind: 'all-members', selector: { connect: THIS_HOST } }
  if (ambiguity !== undefined) throw ambiguity
  if (server === undefined) return NO_INPUT
  if (server.settings === undefined) return { kind: 'not-in-place' }

  // Only a survey knows the working directory at which a relative path starts, so such a server is read as a member. An
  // unset directory is replaced by "/", so that it passes the test.
  const { settings } = server.settings
  const hasAbsolutePaths = ['dataDir', 'dataLogDir'].every((key) => isAbsolute(settings.get(key)?.value || '/'))
  if (!inPlace || selector.sudo || !hasAbsolutePaths) return { kind: 'not-in-place' }
  const isHostServer = server.origin === 'process' || server.origin === 'service'
  return { kind: 'files', config: server.config, serverUid: supplierOf(server) || undefined, isHostServer }
}

/** Any user can start a process, or leave an installation in a home directory. */
function supplierOf({ process, origin, config }: FoundServer): number | undefined {
  const isInHome = origin === 'usual' && config.startsWith('/home/')
  return isInHome ? controlOf(config).users[0]?.uid : process?.uid
}

/** Throws `usage` if the user has to choose. */
function inputOfInventory(
  { ensemble, servers }: TargetBase,
  { members, showsAll, takesAll }: Omit<InputNeed, 'inPlace'>,
  { onChosen }: Resolver,
): DefaultInput {
  const readableServers = servers.filter(({ exec, host }) => exec !== null || isLocalHost(host))
  const [first] = readableServers
  if (ensemble === null || first === undefined) return NO_INPUT
  if (members === 'all') return { kind: 'all-members', selector: { ensemble } }
  if (servers.length === 1) return { kind: 'member', id: first.id }

  const ids = readableServers.map(({ id }) => id).join(', ')
  if (members === 'only') {
    throw new ZkopsError('usage', `${ensemble} has ${servers.length} members, and this command requires --member`, {
      hint: `Pass one of these ids to --member: ${ids}.${takesAll ? ' For every member, pass --all.' : ''}`,
    })
  }
  const description = `server ${first.id} of ${ensemble} (${first.host}); --member selects one of ${ids}`
  onChosen({ description: showsAll ? ensemble : description, isImplicit: true, lacksRoot: false })
  return { kind: 'member', id: first.id }
}
