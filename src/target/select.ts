/* Decides from the flags and the environment where a command gets its servers from. Pure. */

import { CLIENT_ADDRESS, type Connect, parseConnect } from '../config/inventory/connect.ts'
import type { Environment, LiveOptions } from '../config/inventory/target.ts'
import { ZkopsError } from '../support/errors.ts'
import { type HostAddress, isHostAddress, parseHostAddress } from '../support/host-address.ts'

export type TargetSelection =
  | { readonly kind: 'connect'; readonly connect: Connect }
  | { readonly kind: 'config'; readonly file: string }
  | { readonly kind: 'host'; readonly address: HostAddress }
  /** A null name selects the only ensemble or the default one, and without an inventory this host. */
  | { readonly kind: 'ensemble'; readonly name: string | null }

/** ZKOPS_ENSEMBLE stands for --ensemble, or else ZKOPS_CONNECT for --connect, unless a flag selects the target. */
export function withTargetVariables(options: LiveOptions, { ZKOPS_CONNECT, ZKOPS_ENSEMBLE }: Environment): LiveOptions {
  const { inventory, ensemble, connect, config } = options
  if ([ensemble, connect, config].some((flag) => flag !== undefined)) return options
  if (ZKOPS_ENSEMBLE) return { ...options, ensemble: ZKOPS_ENSEMBLE }
  return ZKOPS_CONNECT && inventory === undefined ? { ...options, connect: ZKOPS_CONNECT } : options
}

/** Replaces the selected ensemble with the name or address in `location`. A plain `live` keeps the selection. */
export function optionsAt(location: string, options: LiveOptions): LiveOptions {
  if (location === 'live') return options
  const name = location.replace(/^live:/, '')
  const selection = CLIENT_ADDRESS.test(name) || isHostAddress(name) ? { connect: name } : { ensemble: name }
  const sudo = options.sudo && isHostAddress(name)
  return { ...options, ensemble: undefined, connect: undefined, config: undefined, sudo, ...selection }
}

/** Throws `usage` if more than one source is specified. */
export function selectTargetSource(options: LiveOptions, environment: Environment): TargetSelection {
  const { inventory, ensemble, connect, config } = withTargetVariables(options, environment)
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
  return { kind: 'ensemble', name: ensemble ?? null }
}
