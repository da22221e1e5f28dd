/*
 * The files of maintenance windows. A private window is stored next to one state file. A shared window is stored in a
 * host-wide directory and lists client addresses, so that a check finds it however it selects the ensemble. It also
 * names the cluster or engine, because pods and containers have the same addresses in many of them.
 */
import { readdir } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { normalizeHost } from '../../config/ensemble.ts'
import { areApart, type Scope } from '../../config/inventory/scope.ts'
import type { MemberAddress } from '../../net/observe/model.ts'
import { systemErrorCode } from '../../support/errors.ts'
import { hostPort } from '../../support/host-port.ts'
import type { IsoTime } from '../../support/json-types.ts'
import { LIMITS, readTextFile } from '../../support/limits.ts'
import { sha256 } from '../../support/sha256.ts'
import type { Target } from '../inventory/target.ts'
import { memberAddressesOf } from '../observe-target.ts'

export interface MaintenanceWindow {
  readonly from: IsoTime
  readonly until: IsoTime
  readonly why: string
  readonly by: string
}

/** Of the windows that have not ended at this time, the one that ends last. */
export function activeWindow(windows: readonly MaintenanceWindow[], at: Date): MaintenanceWindow | undefined {
  const activeWindows = windows.filter(({ until }) => Date.parse(until) > at.getTime())
  return activeWindows.sort((a, b) => Date.parse(b.until) - Date.parse(a.until))[0]
}

export interface StoredWindow {
  readonly file: string
  /** Null if the window has expired or cannot be read. */
  readonly silence: MaintenanceWindow | null
  readonly expired?: MaintenanceWindow | undefined
  readonly problem: string | null
  /** The client addresses that a shared window applies to. */
  readonly addresses: readonly string[]
  /** Absent for hosts, and in the windows of earlier releases. */
  readonly scopes?: readonly Scope[] | undefined
}

const NAME_HASH_LENGTH = 16

const sharedDirectory = (): string => resolve(process.env.ZKOPS_MAINTENANCE_DIR || '/var/lib/zkops-maintenance')

/** Only the server and the namespace count, because users may name one cluster by different contexts. */
export const windowScopes = ({ scopes }: Target): readonly Scope[] | undefined =>
  scopes?.map(({ tool, endpoint, namespace }) => ({ tool, endpoint, namespace }))

export function sharedFileOf(addresses: readonly string[], scopes: readonly Scope[] = []): string {
  const places = scopes.flatMap(({ endpoint, namespace }) => [endpoint, namespace])
  const name = sha256([...addresses, ...places].join(',')).slice(0, NAME_HASH_LENGTH)
  return join(sharedDirectory(), `${name}.silence`)
}

/** Returns the sorted client addresses that identify an ensemble, excluding a loopback address that members share. */
export function windowAddresses(target: Target, discovered: readonly MemberAddress[] = []): readonly string[] {
  const memberAddresses = memberAddressesOf(target)
  const ports = [...memberAddresses, ...discovered].flatMap(({ host, peerHost = host, clientPort, securePort }) =>
    [clientPort, securePort].flatMap((port) => (port === null ? [] : [{ host: peerHost, port }])),
  )
  const all = memberAddresses.some(({ peerHost }) => peerHost !== undefined) ? ports : [...target.connect, ...ports]
  return [...new Set(all.map(({ host, port }) => normalizedAddress(`${host}:${port}`)))].sort()
}

/** The form of `host:port` in which addresses are compared. */
export function normalizedAddress(address: string): string {
  const colon = address.lastIndexOf(':')
  const host = normalizeHost(address.slice(0, colon)).replace(/^localhost$/, '127.0.0.1')
  return hostPort({ host, port: Number(address.slice(colon + 1)) })
}

export function readWindow(file: string, at: Date): StoredWindow {
  try {
    const { from, until, why, by, addresses, scopes } = JSON.parse(readTextFile(file, LIMITS.state))
    const isValid = [from, until, why, by].every((field) => typeof field === 'string')
    const stored = isValid ? { from, until, why, by } : undefined
    const isActive = stored !== undefined && Date.parse(until) > at.getTime()
    const state = isActive ? { silence: stored } : { silence: null, expired: stored }
    const place = {
      addresses: Array.isArray(addresses) ? addresses : [],
      scopes: Array.isArray(scopes) && scopes.length > 0 ? scopes.map((scope) => ({ ...scope })) : undefined,
    }
    return { file, ...state, ...place, problem: null }
  } catch (error) {
    return unreadable(file, systemErrorCode((error as Error).cause))
  }
}

/** Returns the shared windows that list one of the addresses in these scopes, and those that cannot be read. */
export async function sharedWindows(
  addresses: readonly string[],
  scopes: readonly Scope[] | undefined,
  at: Date,
): Promise<readonly StoredWindow[]> {
  const directory = sharedDirectory()
  const windows = await readdir(directory).then(
    (names) => names.filter((name) => name.endsWith('.silence')).map((name) => readWindow(join(directory, name), at)),
    (error) => [unreadable(directory, systemErrorCode(error))],
  )
  const applies = (window: StoredWindow): boolean =>
    window.addresses.some((address) => addresses.includes(address)) && !areApart(window.scopes, scopes)
  return windows.filter((window) => window.problem !== null || applies(window))
}

function unreadable(file: string, code: string | undefined): StoredWindow {
  const problem = code === undefined ? `${file} is not a maintenance window` : `cannot read ${file} (${code})`
  return { file, silence: null, problem: code === 'ENOENT' ? null : problem, addresses: [] }
}
