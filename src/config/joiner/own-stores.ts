/* Gives a new member its own names for the key stores that the source member names after its host. Pure. */

import { isIP } from 'node:net'
import { posix } from 'node:path'
import type { ServerLine } from '../ensemble.ts'
import { type Member, memberId } from '../member.ts'
import { isPortable, peerHosts } from './addresses.ts'

const STORE_KEY = /(?:key|trust)Store\.(?:location|passwordPath)$/i

export interface RenamedStore {
  readonly key: string
  readonly from: string
  readonly to: string
}

const firstLabel = (host: string): string => (isIP(host) === 0 ? host.split('.')[0]! : host)

/** The settings and JVM flags whose path has the source's host name, with or without its domain. */
export function renamedStores(source: Member, { addresses }: ServerLine): readonly RenamedStore[] {
  const [oldHost] = memberId(source) === null ? [] : peerHosts(source)
  const newHost = addresses[0]!.host
  if (oldHost === undefined || isPortable(oldHost) || isPortable(newHost)) return []
  const names = new Map([
    [oldHost, newHost],
    [firstLabel(oldHost), firstLabel(oldHost) === oldHost ? newHost : firstLabel(newHost)],
  ])
  const oldName = new RegExp(`(?<![a-z0-9])(?:${[...names.keys()].map(RegExp.escape).join('|')})(?![a-z0-9])`, 'g')
  // The directory of the configuration is the same on every member, whatever its name.
  const confDir = `${posix.dirname(source.file)}/`
  return [...source.settings.values(), ...source.flags.values()].flatMap(({ key, value: from }) => {
    const keptLength = from.startsWith(confDir) ? confDir.length : 0
    const to = from.slice(0, keptLength) + from.slice(keptLength).replace(oldName, (name) => names.get(name)!)
    return STORE_KEY.test(key) && to !== from ? { key, from, to } : []
  })
}

export function withOwnStores(text: string, stores: readonly RenamedStore[]): string {
  const paths = new Map(stores.map(({ from, to }) => [from, to]))
  if (paths.size === 0) return text
  return text.replace(new RegExp([...paths.keys()].map(RegExp.escape).join('|'), 'g'), (path) => paths.get(path)!)
}
