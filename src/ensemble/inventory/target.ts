/*
 * Determines the target of a live command:
 *
 * 1. --connect, --config or --ensemble selects it, else ZKOPS_ENSEMBLE, else ZKOPS_CONNECT, else the inventory's only or
 *    default ensemble, else this host.
 * 2. The inventory is --inventory, else zkops.yaml in the working directory or an ancestor, else the user's own.
 *    A name that is not in it may refer to a sandbox. A sandbox is never selected implicitly.
 * 3. Flags take precedence over the environment, and the environment over the inventory.
 */

import { baseOfConnect, type TargetBase, withOptions } from '../../config/inventory/build-target.ts'
import { credentialsOf } from '../../config/inventory/credentials.ts'
import { withConnectVariable } from '../../config/inventory/select-source.ts'
import type { Environment, LiveOptions, Target } from '../../config/inventory/target.ts'
import { hostKind } from '../../config/topology.ts'
import { clientSettings } from '../../net/client/settings.ts'
import { allowScriptTime } from '../../net/remote/time-limit.ts'
import type { Finding } from '../../support/finding.ts'
import { isHostAddress } from '../../support/host-address.ts'
import { loadClientConfigs } from './client-configs.ts'
import { passwordFindings } from './password.ts'
import { type SearchContext, searchContext } from './search-context.ts'
import { findBase, NoTargetError } from './target-base.ts'

export interface FoundTarget {
  readonly target: Target
  /** Findings about the inventory. */
  readonly findings: readonly Finding[]
}

export type { LiveOptions, Target } from '../../config/inventory/target.ts'

/** Throws `usage.*` if the target is ambiguous or missing, and `input.*` if a file cannot be read. */
export async function findTarget(flags: LiveOptions, search: SearchContext = searchContext()): Promise<FoundTarget> {
  const options = withConnectVariable(flags, search.environment)
  // This throws for invalid client settings now, so that they are not mistaken for a member's failure later.
  clientSettings()
  const { base, findings, isSandbox } = await findBase(options, search)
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
  return withOptions(base, options, environment, await loadClientConfigs(base, options))
}

/** The target without its credentials, for a command that reads the members' files. Throws like `findTarget`. */
export async function findServers(flags: LiveOptions, search: SearchContext = searchContext()): Promise<TargetBase> {
  const { base } = await findBase(withConnectVariable(flags, search.environment), search)
  allowScriptTime(flags.timeoutMs ?? base.timeoutMs ?? 0)
  return base
}

/** The target as far as the user has written it down. It asks no host, and is undefined if one would have to be asked. */
export async function findListedTarget(flags: LiveOptions): Promise<Target | undefined> {
  const search = searchContext()
  if (flags.sudo || isHostAddress(withConnectVariable(flags, search.environment).connect)) return undefined
  // ZKOPS_NO_LOCAL prevents the search for a server on this host.
  const environment = { ...search.environment, ZKOPS_NO_LOCAL: 'yes' }
  const foundTarget = await findTarget(flags, { ...search, environment }).catch((error) =>
    isNoTarget(error) ? undefined : Promise.reject(error),
  )
  return foundTarget?.target
}

/** The TLS settings on the command line, for a command that selects no ensemble. Throws `usage` and `input.*`. */
export async function tlsOfFlags(options: LiveOptions): Promise<Target['tls']> {
  const base = baseOfConnect({ addresses: [], chroot: null })
  return credentialsOf(base, options, {}, await loadClientConfigs(base, options)).tls
}

/** Whether `findTarget` failed because no flag or inventory names any server. */
export function isNoTarget(error: unknown): boolean {
  return error instanceof NoTargetError
}
