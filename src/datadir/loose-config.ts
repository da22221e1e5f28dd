/*
 * Reads a few settings of a zoo.cfg without validating it. An unreadable file counts as empty, and lines that are not
 * settings are ignored.
 */

import { dirname, join, resolve } from 'node:path'
import { textOrEmpty } from '../support/text-or-empty.ts'

/** The end of a server entry: ";PORT" or ";HOST:PORT". */
const ENTRY_CLIENT_PORT = /;(?:.*:)?(\d+)$/
const MAX_PORT = 65_535

/** A key and a value, separated by "=", ":" or spaces. Comments begin with "#" or "!". */
const PROPERTY_LINE = /^([^#!=:\s]+)(?:\s*[=:]\s*|\s+)(.*)$/s

/** Reads the client ports of the member whose data directory is `root` from its configuration. */
export async function clientPorts(file: string, root: string): Promise<readonly number[]> {
  const settings = parseLooseSettings(await textOrEmpty(file))
  const dynamicFile = settings.get('dynamicConfigFile')
  const members =
    dynamicFile === undefined ? settings : parseLooseSettings(await textOrEmpty(resolve(dirname(file), dynamicFile)))
  const dataDir = resolve(dirname(file), settings.get('dataDir') ?? root)
  // `root` may be the dataLogDir, so the configured dataDir comes first. A moved volume has its myid only in `root`.
  const myid = ((await textOrEmpty(join(dataDir, 'myid'))) || (await textOrEmpty(join(root, 'myid')))).trim()
  // Use only this member's entry, because other members may run on the same host.
  const entryPort = ENTRY_CLIENT_PORT.exec(members.get(`server.${myid}`) ?? '')?.[1]
  const ports = [settings.get('clientPort'), settings.get('secureClientPort'), entryPort].map(Number)
  return ports.filter((port) => Number.isInteger(port) && port > 0 && port <= MAX_PORT)
}

export function parseLooseSettings(config: string): Map<string, string> {
  const settings = new Map<string, string>()
  for (const line of config.split('\n')) {
    const match = PROPERTY_LINE.exec(line.trim())
    if (match !== null) settings.set(match[1]!, match[2]!)
  }
  return settings
}
