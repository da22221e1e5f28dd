/* The canonical text of a membership, by which a roll detects that it differs between members or from the plan. */

import { type Membership, peersText } from '../../net/observe/membership.ts'

/** Omits the version, because without reconfigEnabled each leader has its own. */
export function configText(membership: Membership | null): string | null {
  if (membership === null || membership.from === 'voting-view') return null
  const { groups, weights } = membership
  return [
    peersText(membership),
    ...[...groups].map(([id, ids]) => `group.${id}=${ids.join(':')}`).sort(),
    ...[...weights].map(([id, weight]) => `weight.${id}=${weight}`).sort(),
  ].join('\n')
}

/** The host of each address in `server.1=host:2888:3888|[::1]:2888:3888`. */
const HOST_AND_COLON = /(?<=[=|])(\[.*?\]|[^:]*):/g

const withoutHosts = (config: string): string =>
  config.replace(/^server\..*/gm, (line) => line.replace(HOST_AND_COLON, ':'))

/** Compares results of `configText`. Hosts are ignored, because they may have aliases; the path probes check them. */
export function sameConfig(...configs: readonly (string | null)[]): boolean {
  const reportedConfigs = configs.filter((config) => config !== null)
  return new Set(reportedConfigs.map(withoutHosts)).size <= 1
}
