/* Decides from the flags and the environment where a live command gets its servers from. */

import { ZkopsError } from '../../support/errors.ts'
import { type HostAddress, isHostAddress, parseHostAddress } from '../../support/host-address.ts'
import { type Connect, parseConnect } from './connect.ts'
import type { Environment } from './credentials.ts'
import type { LiveOptions } from './target.ts'

/** The selected source of the target. */
export type TargetSelection =
  | { readonly kind: 'connect'; readonly connect: Connect }
  | { readonly kind: 'config'; readonly file: string }
  | { readonly kind: 'host'; readonly address: HostAddress }
  /** A null name selects the only ensemble or the default one, and without an inventory this host. */
  | { readonly kind: 'ensemble'; readonly name: string | null }

/** ZKOPS_CONNECT stands for --connect, unless a flag or ZKOPS_ENSEMBLE selects the target. */
export function withConnectVariable(options: LiveOptions, { ZKOPS_CONNECT, ZKOPS_ENSEMBLE }: Environment): LiveOptions {
  const { inventory, ensemble, connect, config } = options
  const hasTargetFlag = [inventory, ensemble, connect, config].some((flag) => flag !== undefined)
  if (hasTargetFlag || ZKOPS_ENSEMBLE) return options
  return ZKOPS_CONNECT ? { ...options, connect: ZKOPS_CONNECT } : options
}

/** Throws `usage` if more than one source is specified. */
export function selectTargetSource(options: LiveOptions, environment: Environment): TargetSelection {
  const { inventory, ensemble, connect, config } = options
  const sourceFlags = Object.entries({ ensemble, connect, config })
    .filter(([, value]) => value !== undefined)
    .map(([name]) => `--${name}`)
  if (sourceFlags.length > 1) {
    throw new ZkopsError('usage', `${sourceFlags.join(' and ')} cannot be used together`, {
      hint: 'Pass only one of --ensemble, --connect and --config.',
    })
  }
  if (inventory !== undefined && (connect !== undefined || config !== undefined)) {
    throw new ZkopsError('usage', `--inventory cannot be used with ${sourceFlags[0]}`)
  }
  if (isHostAddress(connect)) return { kind: 'host', address: parseHostAddress(connect!) }
  if (connect !== undefined) return { kind: 'connect', connect: parseConnect(connect) }
  if (config !== undefined) return { kind: 'config', file: config }
  return { kind: 'ensemble', name: ensemble ?? (environment.ZKOPS_ENSEMBLE || null) }
}
