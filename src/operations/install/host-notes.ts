/* The notes of a plan about the hosts on which it installs servers. */

import type { NewHost } from '../../hosts/survey/new-host.ts'
import { UNCHECKED_NOTE } from '../../support/plan-phrases.ts'
import { sha256 } from '../../support/sha256.ts'
import { BACKUP_DIRECTORY } from '../config/generate/service.ts'
import { bytesOf, factsOf, type NewServer } from './hosts.ts'

/** What was checked on the hosts, and what the installation does there besides creating its own files. */
export function hostNotes(servers: readonly NewServer[]): readonly string[] {
  return servers.flatMap((server) => {
    const host = factsOf(server)
    return host === undefined ? [] : [...effectNotes(server, host), ...checkNotes(server, host)]
  })
}

/** Describes how the server is started, and what happens to the files, data and server that the host already has. */
function effectNotes({ installer, needs: { name, unit, sharesHost } }: NewServer, host: NewHost): readonly string[] {
  const { origin, destinations, user, confDir } = installer
  const replacedPaths = [...host.existing]
    .filter(([path, checksum]) => checksum !== sha256(bytesOf(installer, destinations.get(path)!)))
    .map(([path]) => path)
    .filter((path) => !host.keptFiles.includes(path))
  // An install.sh that an earlier release ejected does not call `back_up`, so copies of the replaced files are promised
  // only if the script contains that call.
  const keepsCopies = Buffer.from(bytesOf(installer, 'install.sh')).includes('back_up "$file"')
  const copiesText = keepsCopies ? `; copies stay in ${BACKUP_DIRECTORY}` : ''
  const startText = unit === null ? 'is started in the same way' : `gets the unit ${unit}`

  const notes: string[] = []
  if (origin?.isByHand) notes.push(`server ${origin.id} has no unit; ${name} ${startText}, with its user and JVM flags`)
  if (replacedPaths.length > 0) notes.push(`replaces ${replacedPaths.join(', ')} on ${name}${copiesText}`)
  notes.push(
    ...host.keptFiles.map((path) => `keeps the existing ${path} on ${name}, in place of the member's`),
    ...host.closedDirectories.map((path) => `makes ${user} the owner of ${path} on ${name}; its group stays`),
  )
  if (origin?.hasPrivateConfDir && host.hasPublicConfDir) {
    notes.push(`closes ${confDir} on ${name} to other users, with its owner and group on server ${origin.id}`)
  }
  if (host.data !== undefined) notes.push(`moves the earlier data in ${host.data} on ${name} to zkops-undo`)
  if (host.runsSample) notes.push(`stops the standalone server of ${unit} on ${name}, which no client has used`)
  for (const { config, isRunning } of sharesHost ? [] : host.neighbours) {
    const server = isRunning ? 'also runs another server' : 'also has a stopped server'
    notes.push(`${name} ${server}, with ${config}; its ports, directories and unit are others, and it is left alone`)
  }
  return notes
}

/** Returns one note for everything that was checked on the host, and one for each thing that was not. */
function checkNotes({ needs }: NewServer, host: NewHost): readonly string[] {
  const { java, releases, neighbours, servicesProblem } = host
  const { name } = needs
  const checked: string[] = []
  if (needs.java !== undefined) checked.push(`Java ${java}`)
  checked.push(...releases.map((release) => `ZooKeeper ${release}`), 'ports; space')
  if (needs.heapBytes !== undefined && host.memoryBytes !== undefined) checked.push('memory')
  checked.push('no other data in its directories')
  if (neighbours.length === 0) checked.push('no other server runs or has data')

  const unchecked: string[] = []
  const ownFiles = [...needs.ownFiles, ...needs.serviceFiles]
  if (needs.java === undefined) unchecked.push(`Java on ${name}: its start script chooses it`)
  if (releases.length === 0) unchecked.push(`the release on ${name}: no jar was found beside its start script`)
  if (ownFiles.length > 0) unchecked.push(`the contents of ${ownFiles.join(', ')} on ${name}`)
  if (servicesProblem !== undefined) unchecked.push(`the other services of ${name}: ${servicesProblem}`)

  return [`checked on ${name}: ${checked.join('; ')}`, ...unchecked.map((what) => `${UNCHECKED_NOTE}${what}`)]
}
