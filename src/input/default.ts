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

/**
 * The host address in --connect or ZKOPS_CONNECT, or else this host's. Undefined if an ensemble, an inventory or an
 * ordinary connect string is named instead, or if ZKOPS_NO_LOCAL disables the default.
 */
export function addressOf({ connect, ensemble, inventory }: Selector): string | undefined {
  const { ZKOPS_ENSEMBLE, ZKOPS_CONNECT, ZKOPS_NO_LOCAL } = process.env
  const namesEnsemble = ensemble !== undefined || inventory !== undefined || Boolean(ZKOPS_ENSEMBLE)
  if (connect === undefined && namesEnsemble) return undefined

  const thisHost = ZKOPS_NO_LOCAL ? undefined : THIS_HOST
  const address = connect ?? (ZKOPS_CONNECT || thisHost)
  return isHostAddress(address) ? address : undefined
}

/**
 * Returns the flags that select the addressed server: `config` to read its files in place, or else `member`. Empty if
 * there is no such server. Throws `usage`, `input.*` and `server.refused`.
 */
async function findDefaultInput(selector: Selector, need: Need): Promise<DefaultInput> {
  const addressText = addressOf(selector)
  if (addressText === undefined) return {}
  const address = parseHostAddress(addressText)
  const isImplicit = selector.connect === undefined && !process.env.ZKOPS_CONNECT
  const { selectThisHost } = await import('../ensemble/discovery/discover.ts')
  const server = address.scheme === 'local' ? (await selectThisHost(selector, address)).server : undefined
  if (isImplicit && server === undefined) return {}

  // Only a survey knows the working directory at which a relative path starts, so such a server is read as a member. An
  // unset directory is replaced by "/", so that it passes the test.
  const hasAbsolutePaths = ['dataDir', 'dataLogDir'].every((key) =>
    isAbsolute(server?.settings?.settings.get(key)?.value || '/'),
  )
  const readsInPlace = need === 'files' && !selector.sudo && hasAbsolutePaths
  // The explicit undefined clears --connect when the result is merged into the command's flags.
  if (readsInPlace && server?.settings) return { config: server.config, connect: undefined }

  const { ownMember } = await import('./member/own.ts')
  return ownMember({ ...selector, connect: addressText }, isImplicit)
}

/** The default input in the form that `openInput` takes. */
export async function defaultFiles(
  selector: Selector,
): Promise<{ config: string | undefined; member: MemberSelection | undefined }> {
  const { config, member, ...selected } = await findDefaultInput(selector, 'files')
  return { config, member: member === undefined ? undefined : { ...selected, ids: [member] } }
}

/** Adds the flags of the default input, unless the command line names an input. Throws like `findDefaultInput`. */
export async function withDefaultInput<Flags extends InputFlags>(
  flags: Flags,
  paths: Paths,
  need: Need,
): Promise<Flags> {
  const { member, config, 'log-dir': logDir, ensemble, inventory, connect, sudo } = flags
  if ([member, config, logDir, ...paths].some((value) => value !== undefined)) return flags
  return { ...flags, ...(await findDefaultInput({ ensemble, inventory, connect, sudo }, need)) }
}
