/*
 * Determines the target of a live command:
 *
 * 1. --connect, --config or --ensemble selects it, else ZKOPS_ENSEMBLE, else ZKOPS_CONNECT, else the inventory's only or
 *    default ensemble, else this host.
 * 2. The inventory is --inventory, else zkops.yaml in the working directory or an ancestor, else the user's own.
 *    A name that is not in it may refer to a sandbox. A sandbox is never selected implicitly.
 * 3. Flags take precedence over the environment, and the environment over the inventory.
 */

import { dirname, join, resolve } from 'node:path'
import { type ClientConfigs, credentialsOf } from '../../config/inventory/credentials.ts'
import type { InventoryAdmin } from '../../config/inventory/inventory.ts'
import {
  baseOfConnect,
  baseOfEnsemble,
  type Environment,
  type LiveOptions,
  selectTargetSource,
  type Target,
  type TargetBase,
  withConnectVariable,
  withOptions,
} from '../../config/inventory/target.ts'
import { hostKind } from '../../config/topology.ts'
import { clientSettings } from '../../net/client/settings.ts'
import { allowScriptTime } from '../../net/remote/time-limit.ts'
import { ZkopsError } from '../../support/errors.ts'
import type { Finding } from '../../support/finding.ts'
import { isHostAddress } from '../../support/host-address.ts'
import { warn } from '../../support/warn.ts'
import { findInventory, INVENTORY_NAME } from './find.ts'
import { passwordFindings } from './password.ts'
import type { Inventory } from './read.ts'
import { type SearchContext, searchContext } from './search-context.ts'

class NoTargetError extends ZkopsError {}

export type { LiveOptions, Target } from '../../config/inventory/target.ts'

export interface FoundTarget {
  readonly target: Target
  /** Findings about the inventory. */
  readonly findings: readonly Finding[]
}

/** Throws `usage.*` if the target is ambiguous or missing, and `input.*` if a file cannot be read. */
export async function findTarget(flags: LiveOptions, search: SearchContext = searchContext()): Promise<FoundTarget> {
  const options = withConnectVariable(flags, search.environment)
  // This throws for invalid client settings now, so that they are not mistaken for a member's failure later.
  clientSettings()
  const { base, findings, isSandbox } = await baseOf(options, search)
  // A sandbox's superuser has its own password. The one in the environment belongs to a real ensemble.
  const maskedVariables = isSandbox && options.authUser === undefined ? { ZKOPS_PASSWORD: undefined } : {}
  const target = await targetOf(base, options, { ...search.environment, ...maskedVariables })
  allowScriptTime(target.timeoutMs)
  return {
    target: await withoutWildcardHosts(target, options),
    findings: [...findings, ...passwordFindings(target.auth)],
  }
}

async function withoutWildcardHosts(target: Target, { local }: LiveOptions): Promise<Target> {
  const hasWildcard =
    target.source.kind === 'config' && target.servers.some(({ host }) => hostKind(host) === 'wildcard')
  if (!hasWildcard) return target
  const { withOwnHost } = await import('./own-host.ts')
  return withOwnHost(target, local === true)
}

/** Applies the flags and the credential files. Throws `usage` and `input.*`. */
export async function targetOf(
  base: TargetBase,
  options: LiveOptions,
  environment: Environment = process.env,
): Promise<Target> {
  return withOptions(base, options, environment, await clientConfigsOf(base, options))
}

/** The target without its credentials, for a command that reads the members' files. Throws like `findTarget`. */
export async function findServers(flags: LiveOptions, search: SearchContext = searchContext()): Promise<TargetBase> {
  const { base } = await baseOf(withConnectVariable(flags, search.environment), search)
  allowScriptTime(flags.timeoutMs ?? base.timeoutMs ?? 0)
  return base
}

/** The target as far as the user has written it down. It asks no host, and is undefined if one would have to be asked. */
export async function findListedTarget(flags: LiveOptions): Promise<Target | undefined> {
  const search = searchContext()
  if (flags.sudo || isHostAddress(withConnectVariable(flags, search.environment).connect)) return undefined
  // ZKOPS_NO_LOCAL keeps hostBase from searching this host for a server.
  const environment = { ...search.environment, ZKOPS_NO_LOCAL: 'yes' }
  const foundTarget = await findTarget(flags, { ...search, environment }).catch((error) =>
    isNoTarget(error) ? undefined : Promise.reject(error),
  )
  return foundTarget?.target
}

/** The TLS settings on the command line, for a command that selects no ensemble. Throws `usage` and `input.*`. */
export async function tlsOfFlags(options: LiveOptions): Promise<Target['tls']> {
  const base = baseOfConnect({ addresses: [], chroot: null })
  return credentialsOf(base, options, {}, await clientConfigsOf(base, options)).tls
}

async function clientConfigsOf(base: TargetBase, options: LiveOptions): Promise<ClientConfigs> {
  const files = [options.clientConfig ?? base.clientConfig, options.admin?.clientConfig ?? base.admin?.clientConfig]
  if (files.every((file) => file === undefined)) return {}
  const { readClientConfig } = await import('../../config/client/files.ts')
  const [client, admin] = files.map((file) => (file === undefined ? undefined : readClientConfig(file)))
  for (const text of [...(client?.warnings ?? []), ...(admin?.warnings ?? [])]) warn(text)
  const jaas = options.jaas ?? base.jaas
  if (client?.sasl === null && jaas !== undefined) {
    warn(`${client.file} sets zookeeper.sasl.client=false, so ${jaas} is not used and zkops does not log in with SASL.`)
  }
  if (admin?.tls === null) {
    throw new ZkopsError('input.malformed', `${admin.file} does not enable TLS for the AdminServer`, {
      file: admin.file,
      hint: 'Set zookeeper.client.secure=true and zookeeper.ssl.trustStore.location in the file.',
    })
  }
  return { client, admin }
}

/** The servers and settings of the selected source, before flags and environment variables are applied. */
interface FoundBase {
  readonly base: TargetBase
  readonly findings: readonly Finding[]
  readonly isSandbox?: boolean
}

async function baseOf(options: LiveOptions, search: SearchContext): Promise<FoundBase> {
  const foundBase = await selectedBase(options, search)
  if (!options.sudo || foundBase.base.source.kind === 'host') return foundBase
  throw new ZkopsError('usage', '--sudo applies only to the server of this host, or to an address such as ssh://HOST', {
    hint: 'For an ensemble in zkops.yaml, put sudo into its exec, or run "zkops init ADDRESS --sudo" again.',
  })
}

/** The readers are imported lazily, so that a check with --connect starts quickly. */
async function selectedBase(options: LiveOptions, search: SearchContext): Promise<FoundBase> {
  const choice = selectTargetSource(options, search.environment)
  if (choice.kind === 'connect') return { base: baseOfConnect(choice.connect), findings: [] }
  if (choice.kind === 'host') {
    const { baseOfAddress } = await import('../discovery/discover.ts')
    return { base: await baseOfAddress(choice.address, options), findings: [] }
  }
  if (choice.kind === 'ensemble') return ensembleBase(choice.name, options, search)
  const [{ readMember }, { baseOfConfig }] = await Promise.all([
    import('../../config/files/read-member.ts'),
    import('../../config/inventory/from-config.ts'),
  ])
  return { base: baseOfConfig(readMember(choice.file).member), findings: [] }
}

async function hostBase(options: LiveOptions, { environment }: SearchContext): Promise<FoundBase> {
  if (!environment.ZKOPS_NO_LOCAL) {
    const { baseOfThisHost } = await import('../discovery/discover.ts')
    const base = await baseOfThisHost(options)
    if (base !== undefined) return { base, findings: [] }
  }

  const hostNote = environment.ZKOPS_NO_LOCAL ? '' : 'No server runs or is installed on this host. '
  throw new NoTargetError('usage', 'no servers specified', {
    missing: 'argument',
    hint: `${hostNote}Pass --connect with host:port, ssh://HOST, docker://NAME or kubectl://POD, or save that address: zkops init ADDRESS`,
  })
}

async function loadInventory(file: string): Promise<Inventory> {
  const { readInventory } = await import('./read.ts')
  return readInventory(file)
}

async function ensembleBase(name: string | null, options: LiveOptions, search: SearchContext): Promise<FoundBase> {
  const explicitFile = options.inventory
  const file = explicitFile ?? findInventory(search)
  if (file === undefined && name === null) return hostBase(options, search)
  const inventory = file === undefined ? undefined : await loadInventory(file)
  const mayBeSandbox = name !== null && explicitFile === undefined && !inventory?.names.includes(name)
  if (mayBeSandbox) {
    const { sandboxEnsemble } = await import('./sandbox-ensemble.ts')
    const sandbox = await sandboxEnsemble(name)
    if (sandbox !== undefined) {
      return { base: baseOfEnsemble(sandbox.file, sandbox.ensemble), findings: [], isSandbox: true }
    }
  }
  if (file === undefined || inventory === undefined) {
    throw new ZkopsError('usage', `cannot find ensemble ${name}: no ${INVENTORY_NAME} was found`, {
      hint: `Pass --connect host:port or --config zoo.cfg, or create ${INVENTORY_NAME}: zkops init ADDRESS --ensemble ${name}`,
    })
  }
  const base = baseOfEnsemble(file, inventory.ensemble(name))
  return { base: withPaths(base, file, search.home), findings: inventory.findings }
}

/** Relative paths in an inventory are resolved against its directory. */
export function withPaths(base: TargetBase, file: string, home: string): TargetBase {
  const absolutePath = (path: string): string =>
    path.startsWith('~/') ? join(home, path.slice('~/'.length)) : resolve(dirname(file), path)
  const optionalPath = <Unset extends null | undefined>(path: string | Unset): string | Unset =>
    path ? absolutePath(path) : path
  const withCredentialPaths = ({ tls, auth, clientConfig }: InventoryAdmin): InventoryAdmin => ({
    tls: tls && { ...tls, ca: optionalPath(tls.ca), cert: optionalPath(tls.cert), key: optionalPath(tls.key) },
    auth: auth && { ...auth, passwordFile: optionalPath(auth.passwordFile) },
    clientConfig: optionalPath(clientConfig),
  })
  const credentialPaths = {
    ...withCredentialPaths(base),
    jaas: optionalPath(base.jaas),
    admin: base.admin && withCredentialPaths(base.admin),
  }
  if (base.backup === undefined) return { ...base, ...credentialPaths }
  const { repo, identity } = base.backup
  const backup = {
    ...base.backup,
    repo: repo.includes('://') ? repo : absolutePath(repo),
    identity: identity === undefined ? undefined : absolutePath(identity),
  }
  return { ...base, ...credentialPaths, backup }
}

/** Whether `findTarget` failed because no flag or inventory names any server. */
export function isNoTarget(error: unknown): boolean {
  return error instanceof NoTargetError
}
