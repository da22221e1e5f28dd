/* The input of an offline command without a path: the server that an address names, or else that of this host. */

import { isAbsolute } from 'node:path'
import type { Selector } from '../config/inventory/target.ts'
import { isHostAddress, parseHostAddress, THIS_HOST } from '../support/host-address.ts'
import type { MemberSelection } from './open.ts'

type Paths = readonly (string | undefined)[]

/** The flags of an offline command that select its input. */
interface InputFlags extends Selector {
  readonly member?: number | readonly number[] | undefined
  readonly config?: string | undefined
  readonly 'log-dir'?: string | readonly string[] | undefined
}

/** The flags that stand for the default input. */
export type DefaultInput = Selector & { readonly member?: number; readonly config?: string }

/**
 * With `files`, this host's files are read in place if that is possible. With `member`, its server is always treated as
 * a member, which zkops can stop and start.
 */
type Need = 'files' | 'member'

/** Undefined if the flags or the environment name something else, which never falls back on this host. */
export function addressOf({ connect, ensemble, inventory }: Selector): string | undefined {
  const { ZKOPS_ENSEMBLE, ZKOPS_CONNECT, ZKOPS_NO_LOCAL } = process.env
  const namesEnsemble = ensemble !== undefined || inventory !== undefined || Boolean(ZKOPS_ENSEMBLE)
  if (connect === undefined && namesEnsemble) return undefined

  const thisHost = ZKOPS_NO_LOCAL ? undefined : THIS_HOST
  const address = connect ?? (ZKOPS_CONNECT || thisHost)
  return isHostAddress(address) ? address : undefined
}

/** Empty if there is no such server. Throws `usage`, `input.*` and `server.refused`. */
async function defaultInput(selector: Selector, need: Need): Promise<DefaultInput> {
  const text = addressOf(selector)
  if (text === undefined) return {}
  const address = parseHostAddress(text)
  const isImplicit = selector.connect === undefined && !process.env.ZKOPS_CONNECT
  const { thisHost } = await import('../ensemble/discovery/discover.ts')
  const server = address.scheme === 'local' ? (await thisHost(selector, address)).server : undefined
  if (isImplicit && server === undefined) return {}

  // Only a survey knows the working directory at which a relative path starts.
  const hasAbsolutePaths = ['dataDir', 'dataLogDir'].every((key) =>
    isAbsolute(server?.settings?.settings.get(key)?.value || '/'),
  )
  const readsInPlace = need === 'files' && !selector.sudo && hasAbsolutePaths
  if (readsInPlace && server?.settings) return { config: server.config, connect: undefined }

  const { ownMember } = await import('./member/own.ts')
  return ownMember({ ...selector, connect: text }, isImplicit)
}

/** The default input in the form that `openInput` takes. */
export async function defaultFiles(
  selector: Selector,
): Promise<{ config: string | undefined; member: MemberSelection | undefined }> {
  const { config, member, ...selected } = await defaultInput(selector, 'files')
  return { config, member: member === undefined ? undefined : { ...selected, ids: [member] } }
}

/** Adds the flags of the default input, unless the command line names an input. Throws like `defaultInput`. */
export async function withDefaultInput<Flags extends InputFlags>(
  flags: Flags,
  paths: Paths,
  need: Need,
): Promise<Flags> {
  const { member, config, 'log-dir': logDir, ensemble, inventory, connect, sudo } = flags
  if ([member, config, logDir, ...paths].some((value) => value !== undefined)) return flags
  return { ...flags, ...(await defaultInput({ ensemble, inventory, connect, sudo }, need)) }
}
