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

/** The flags that stand for the default input. */
export type DefaultInput = Selector & { readonly member?: number; readonly config?: string } & ServerUid & HostServer

interface HostServer {
  /** `config` is that of a process or a service, which a change without a path finds too, and stops. */
  readonly isHostServer?: boolean | undefined
}

interface ServerUid {
  /** The user, other than root, whose process or home directory has supplied `config`. */
  readonly serverUid?: number | undefined
}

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

/**
 * Returns the flags that select the default input: `config` to read files in place, or else `member`, or `ensemble` for
 * all members. Empty if there is no default. Throws `usage`, `input.*` and `server.refused`.
 */
export async function findDefaultInput(selector: Selector, need: InputNeed, targets: Resolver): Promise<DefaultInput> {
  const { environment } = targets.search
  const selection = selectTargetSource(selector, environment)
  if (selection.kind === 'host') return addressedInput(selection.address, selector, need, targets)
  if (selection.kind !== 'ensemble') return {}

  // The files of this host come before an inventory that was only found, which may describe another ensemble.
  const isNamed = selection.name !== null || selector.inventory !== undefined
  if (isNamed || environment.ZKOPS_NO_LOCAL) return (await listedInput(selector, need, targets)) ?? {}
  const localInput = await inputOfThisHost(selector, need, targets).catch(async (error: unknown) => {
    const { OnlyInContainersError } = await import('../ensemble/discovery/choose.ts')
    const input = error instanceof OnlyInContainersError ? await listedInput(selector, need, targets) : undefined
    return input ?? Promise.reject(error)
  })
  return localInput ?? (await listedInput(selector, need, targets)) ?? {}
}

/** Undefined if no inventory applies. */
async function listedInput(selector: Selector, need: InputNeed, targets: Resolver): Promise<DefaultInput | undefined> {
  if (need.members === 'none') return undefined
  const listedTarget = await targets.listed(selector)
  return listedTarget && inputOfInventory(listedTarget, need, targets)
}

/** Like `findDefaultInput` for a reader, but never the server of this host unless it is the live target. */
export async function findTargetInput(options: LiveOptions, targets: Resolver): Promise<DefaultInput> {
  const listedTarget = await targets.listed(options)
  if (listedTarget !== undefined) return inputOfInventory(listedTarget, { members: 'first' }, targets)
  const target = await targets.hosts(options).catch(ignoreKinds('usage'))
  return target?.source.kind === 'host' ? findDefaultInput(options, { inPlace: true, members: 'none' }, targets) : {}
}

async function addressedInput(
  address: HostAddress,
  selector: Selector,
  need: InputNeed,
  targets: Resolver,
): Promise<DefaultInput> {
  if (address.scheme === 'local') {
    const { config, serverUid, hasAllMembers } = await localFiles(address, selector, need, targets)
    if (hasAllMembers) return { connect: THIS_HOST }
    if (config !== undefined) {
      targets.selectFilesInPlace(selector.connect)
      // The explicit undefined clears --connect when the result is merged into the command's flags.
      return { config, serverUid, connect: undefined }
    }
  }
  const { addressedMember } = await import('./own-member.ts')
  const target = await targets.hosts(selector)
  return { connect: target.selector.connect, member: addressedMember(target) }
}

/** Undefined if this host has no server. */
async function inputOfThisHost(
  selector: Selector,
  need: InputNeed,
  targets: Resolver,
): Promise<DefaultInput | undefined> {
  const { hasServer, hasAllMembers, ...files } = await localFiles({ scheme: 'local' }, selector, need, targets)
  if (!hasServer) return undefined
  if (hasAllMembers) return { connect: THIS_HOST }
  if (files.config !== undefined) {
    // A live command would prefer an inventory to this host.
    targets.selectFilesInPlace(attempt(() => findInventory(targets.search)) ? THIS_HOST : undefined)
    return files
  }
  const { localMember } = await import('./own-member.ts')
  return localMember({ ...selector, connect: THIS_HOST }, targets)
}

interface LocalFiles extends ServerUid, HostServer {
  readonly hasServer: boolean
  /** The zoo.cfg of this host's server, if its files are to be read in place. */
  readonly config?: string
  /** The host has several members of one ensemble, and the command reads them all. */
  readonly hasAllMembers?: boolean
}

async function localFiles(
  address: HostAddress,
  selector: Selector,
  { inPlace, members }: InputNeed,
  { onChosen }: Resolver,
): Promise<LocalFiles> {
  const { selectThisHost } = await import('../ensemble/discovery/discover.ts')
  const { server, ambiguity } = await selectThisHost({ ...selector, onChosen }, address)
  if (ambiguity !== undefined && members === 'all') return { hasServer: true, hasAllMembers: true }
  if (ambiguity !== undefined) throw ambiguity
  if (server?.settings === undefined) return { hasServer: server !== undefined }

  // Only a survey knows the working directory at which a relative path starts, so such a server is read as a member. An
  // unset directory is replaced by "/", so that it passes the test.
  const { settings } = server.settings
  const hasAbsolutePaths = ['dataDir', 'dataLogDir'].every((key) => isAbsolute(settings.get(key)?.value || '/'))
  const readsInPlace = inPlace && !selector.sudo && hasAbsolutePaths
  const serverUid = supplierOf(server) || undefined
  const isHostServer = server.origin === 'process' || server.origin === 'service'
  return readsInPlace ? { hasServer: true, config: server.config, serverUid, isHostServer } : { hasServer: true }
}

/** Any user can start a process, or leave an installation in a home directory. */
function supplierOf({ process, origin, config }: FoundServer): number | undefined {
  const isInHome = origin === 'usual' && config.startsWith('/home/')
  return isInHome ? controlOf(config).users[0]?.uid : process?.uid
}

/** Empty if the inventory has no way to any member's files. Throws `usage` if the user has to choose. */
function inputOfInventory(
  { ensemble, servers }: TargetBase,
  { members, showsAll, takesAll }: Omit<InputNeed, 'inPlace'>,
  { onChosen }: Resolver,
): DefaultInput {
  const readableServers = servers.filter(({ exec, host }) => exec !== null || isLocalHost(host))
  const [first] = readableServers
  if (ensemble === null || first === undefined) return {}
  if (members === 'all') return { ensemble }
  if (servers.length === 1) return { member: first.id }

  const ids = readableServers.map(({ id }) => id).join(', ')
  if (members === 'only') {
    throw new ZkopsError('usage', `${ensemble} has ${servers.length} members, and this command requires --member`, {
      hint: `Pass one of these ids to --member: ${ids}.${takesAll ? ' For every member, pass --all.' : ''}`,
    })
  }
  const description = `server ${first.id} of ${ensemble} (${first.host}); --member selects one of ${ids}`
  onChosen({ description: showsAll ? ensemble : description, isImplicit: true, lacksRoot: false })
  return { member: first.id }
}
