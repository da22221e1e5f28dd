/* Docker Compose: one container per member, configured from that member's directory. */

import { isIP } from 'node:net'
import { finding } from '../../../../config/profiles/findings.ts'
import { openFiles } from '../../../../config/profiles/sizing.ts'
import type { Finding } from '../../../../support/finding.ts'
import type { ReadFile } from '../output.ts'
import { rendered, templateFile } from '../templates.ts'
import { COMPOSE_FILE, portVariable, servicesIn } from './compose-file.ts'
import { imageOf, memoryMib, probeScript, startScript, startSeconds, volumesIn } from './container.ts'
import { block, type ExtraInputs, file, type GeneratedMember, hostOf, type MakeExtra, rejectExtra } from './extra.ts'

/** Member 1 is published on 2181. */
const PORT_BASE = 2180
const PORT_COUNT = 60_000n

export const compose: MakeExtra = (inputs) => {
  const { name, generated } = inputs
  if (generated.some((server) => server.member.onHost !== null || isIP(hostOf(server)) !== 0)) {
    rejectExtra(
      'compose',
      'each container needs its own host name',
      'Specify a separate host name for each member: --server 1=zk1 2=zk2 3=zk3.',
    )
  }
  const ports = publishedPorts(inputs)
  const services = generated.map((server, i) => renderService(server, ports[i]!, inputs))
  const volumes = generated.flatMap(({ member, paths }) =>
    volumesIn(paths).map(({ volume }) => `  ${volume}-${member.id}:`),
  )
  return [
    file(COMPOSE_FILE, rendered('compose/compose.yaml', { name, services: block(services), volumes: block(volumes) })),
    ...generated.flatMap((server) => [
      file(`compose/start-${server.member.id}.sh`, startScript(server.paths, inputs)),
      file(`compose/probe-${server.member.id}.sh`, probeScript(server)),
    ]),
  ]
}

/** A member keeps the port that its clients already use. A new member's port is derived from its id. */
function publishedPorts({ generated, before }: ExtraInputs): readonly number[] {
  const oldServices = servicesIn(before)
  const takenPorts = new Set([...oldServices.values()].map(({ publishedPort }) => publishedPort))
  return generated.map(({ member }) => {
    const oldPort = oldServices.get(Number(member.id))?.publishedPort
    if (oldPort !== undefined) return oldPort
    let port = PORT_BASE + Number(member.id % PORT_COUNT)
    while (takenPorts.has(port)) port++
    takenPorts.add(port)
    return port
  })
}

/** An ejected template may still set INITIALIZE, which then persists in the container across restarts. */
export function persistentInitializeFindings(after: ReadFile): Finding[] {
  if (![...servicesIn(after).values()].some(({ definition }) => definition.includes('"INITIALIZE'))) return []
  const template = templateFile('compose/service.yaml')!
  const message = `${template} passes INITIALIZE to the containers, where it outlasts the first start`
  const remedy =
    'Remove INITIALIZE from that template, and allow a first start with "docker compose run": zkops help compose.'
  return [finding('generate.first-start', 'warning', message, { evidence: { manifest: template }, remedy })]
}

function renderService(server: GeneratedMember, publishedPort: number, inputs: ExtraInputs): string {
  const { confDir, dataDir, logDir } = server.paths
  const id = String(server.member.id)
  return rendered('compose/service.yaml', {
    name: inputs.name,
    id,
    image: imageOf(inputs),
    host: hostOf(server),
    confDir,
    dataDir,
    logDir: logDir ?? dataDir,
    mounts: block(volumesIn(server.paths).map(({ volume, path }) => `      - ${volume}-${id}:${path}`)),
    publishedPort: `\${${portVariable(id)}:-${publishedPort}}`,
    clientPort: server.member.line.client!.port,
    openFiles: openFiles(inputs.profile, inputs.facts),
    memoryMib: memoryMib(server, inputs),
    startSeconds: startSeconds(server),
  })
}
