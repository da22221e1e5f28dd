/* Gives an offline command the files of its target if the command line names none. Nothing is resolved before it is needed. */

import { nullUnlessFatal, ZkopsError } from '../support/errors.ts'
import { THIS_HOST } from '../support/host-address.ts'
import { type Selector, selectorOf } from '../support/selector.ts'
import type { DefaultInput, InputNeed } from '../target/default-input.ts'
import type { Resolver } from '../target/resolver.ts'
import { withTargetVariables } from '../target/select.ts'

export interface SelectingFlags extends Selector {
  readonly member?: number | readonly number[] | undefined
  readonly config?: string | undefined
  readonly 'log-dir'?: string | readonly string[] | undefined
}

/** Adds the flags of the default input, unless the command line names an input. Throws like `findDefaultInput`. */
export async function withDefaultInput<Flags extends SelectingFlags>(
  flags: Flags,
  paths: readonly (string | undefined)[],
  need: InputNeed,
  targets: Resolver,
): Promise<Flags> {
  if ([flags.member, flags.config, flags['log-dir'], ...paths].some((value) => value !== undefined)) return flags
  const { findDefaultInput } = await import('../target/default-input.ts')
  return { ...flags, ...flagsFor(await findDefaultInput(selectorOf(flags), need, targets), targets) }
}

/** The flags that stand for an input. It also tells the resolver which member that is. */
function flagsFor(input: DefaultInput, targets: Resolver): Selector & { member?: number; config?: string } {
  targets.selectMember(input.kind === 'member' ? input.id : undefined)
  switch (input.kind) {
    case 'none':
      return {}
    case 'all-members':
      return input.selector
    case 'member':
      return input.connect === undefined ? { member: input.id } : { member: input.id, connect: input.connect }
    case 'files': {
      const { kind: _, ...files } = input
      // The files replace any --connect that has led to them.
      return { ...files, connect: undefined }
    }
  }
}

/** All members of the ensemble whose files a reader reads. Empty for passed files, and if the ensemble is unknown. */
export async function membersOfInput(flags: SelectingFlags, paths: readonly (string | undefined)[], targets: Resolver) {
  const findServers = async () => {
    const input = await withDefaultInput(flags, paths, { inPlace: false, members: 'first' }, targets)
    return input.member === undefined ? [] : (await targets.hosts(selectorOf(input))).servers
  }
  return (await findServers().catch(nullUnlessFatal)) ?? []
}

/** The default input of a reader, in the form that `openInput` takes. */
export function defaultSource(flags: Selector, targets: Resolver) {
  const selector = selectorOf(flags)
  const files = async () => {
    const { findDefaultInput } = await import('../target/default-input.ts')
    const input = await findDefaultInput(selector, { inPlace: true, members: 'first' }, targets)
    return filesOf(input, selector, targets)
  }
  return { ...selector, files }
}

/** The ensemble whose chroot and `backup` settings apply to a tree, in the form that `openInput` takes. */
export function treeEnsemble(options: Parameters<Resolver['listed']>[0], targets: Resolver) {
  const selector = selectorOf(options)
  const files = async () => {
    const { findTargetInput } = await import('../target/default-input.ts')
    return filesOf(await findTargetInput(options, targets), selector, targets)
  }
  const isNamed = options.ensemble !== undefined || options.inventory !== undefined
  return { isNamed, listed: () => targets.listed(options), files }
}

/** The id of the member that the target's address names, or else of its member on this host. Throws `usage`. */
export async function memberHere(target: Awaited<ReturnType<Resolver['hosts']>>, targets: Resolver): Promise<number> {
  const { localMemberId } = await import('../target/own-member.ts')
  return localMemberId(target, targets.shown!.text)
}

/** The address that `init` saves if it is given none. An inventory is its result, and so is no source. Throws `usage`. */
export function defaultAddress({ search: { environment } }: Resolver): string {
  const { connect } = withTargetVariables({}, { ...environment, ZKOPS_ENSEMBLE: undefined })
  if (connect !== undefined) return connect
  if (!environment.ZKOPS_NO_LOCAL) return THIS_HOST
  throw new ZkopsError('usage', 'missing one of ADDRESS, --config or --connect', { missing: 'argument' })
}

function filesOf(input: DefaultInput, typedSelector: Selector, targets: Resolver) {
  const { config, member, ...selector } = { ...typedSelector, ...flagsFor(input, targets) }
  return { config, member: member === undefined ? undefined : { target: targets.lazy(selector), ids: [member] } }
}
