/*
 * A site is a server with its data directories. These functions name sites, and run the shell functions of
 * templates/exec/put.sh and swap.sh on their hosts.
 */

import type { InventoryServer } from '../../config/inventory/inventory.ts'
import { nameList } from '../../ensemble/network/model.ts'
import type { Executor } from '../../net/remote/command.ts'
import type { Section } from '../../net/remote/frame.ts'
import { packagedScript } from '../../net/remote/script.ts'
import { call } from '../../support/shell-words.ts'
import { type DataHost, runOnHost } from '../member/host.ts'

/** A server, and its data directories on its host. */
export interface Site extends DataHost {
  readonly executor: InventoryServer & Executor
}

/** The host name of a pod repeats its service, its namespace and the cluster's domain. */
const placeOf = ({ executor: { pod, host } }: Pick<Site, 'executor'>): string => pod ?? host

export const siteName = (site: Pick<Site, 'executor'>): string => `server ${site.executor.id} (${placeOf(site)})`

export function sitesName(sites: readonly Pick<Site, 'executor'>[]): string {
  const ids = sites.map(({ executor }) => String(executor.id))
  const hosts = new Set(sites.map(placeOf))
  return `${nameList(ids)} (${[...hosts].join(', ')})`
}

/** Unlike `Promise.all`, lets the work on all hosts end before it throws. */
export async function onEach<T, R>(items: readonly T[], work: (item: T) => Promise<R>): Promise<readonly R[]> {
  const results = items.map((item) => work(item))
  await Promise.allSettled(results)
  return Promise.all(results)
}

/** Install scripts do not run together, because those on one host create the same user. */
export async function inTurn<T>(items: readonly T[], work: (item: T) => Promise<void>): Promise<void> {
  for (const item of items) await work(item)
}

/** Throws as `runOnHost`. */
export function runSwap(
  site: Site,
  bundle: string,
  lines: readonly string[],
  signal: AbortSignal,
): Promise<readonly Section[]> {
  const preamble = [`bundle=${call(bundle)}`, packagedScript('swap'), ...(site.lease === undefined ? [] : ['renew'])]
  return runOnHost(site, { lines: [...preamble, ...lines] }, signal)
}

/** Whether a shell condition holds on every host. It may use `$kept`, the directory of the bundle. */
export async function holdsOnAll(
  sites: readonly Site[],
  bundle: string,
  condition: string,
  signal: AbortSignal,
): Promise<boolean> {
  const results = await onEach(sites, (site) =>
    runSwap(site, bundle, [`if ${condition}; then section yes; fi`], signal),
  )
  return results.every((sections) => sections.some(({ kind }) => kind === 'yes'))
}

export const idOfSite = ({ executor }: Site): number => executor.id
