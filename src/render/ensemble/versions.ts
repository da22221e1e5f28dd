import type { EnsembleStatus } from '../../operations/ensemble/status.ts'
import { printable } from '../common/style.ts'

/** One line for each member. */
export function versionsText({ members }: EnsembleStatus): string {
  const lines = members.map(({ id, host, clientPort, product = 'Apache ZooKeeper', version, state }) => {
    const name = id === null ? `${host}:${clientPort}` : `server.${id} (${host})`
    return printable(`${name}: ${version === null ? `version unknown (${state})` : `${product}, version ${version}`}`)
  })
  return lines.map((line) => `${line}\n`).join('')
}
