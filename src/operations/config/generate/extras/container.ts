/* The image, limits, scripts and volumes of a member in a container, for both Compose and Kubernetes. */

import type { MemberPaths } from '../../../../config/profiles/generated-value.ts'
import { JVM_BYTES } from '../../../../config/profiles/memory.ts'
import { MIB } from '../../../../config/profiles/sizing.ts'
import { hostKind } from '../../../../config/topology.ts'
import { confFileNames } from '../files.ts'
import { rendered } from '../templates.ts'
import { type ExtraInputs, type GeneratedMember, valueFor } from './extra.ts'

export function imageOf({ release }: ExtraInputs): string {
  return `zookeeper:${release.name}`
}

/** The container limit: heap, direct buffers (default: the heap size) and JVM overhead, capped at the RAM. */
export function memoryMib(generated: GeneratedMember, { profile, facts }: ExtraInputs): number {
  const heapMib = Number.parseInt(valueFor(generated, '-Xmx')!, 10)
  const directMib = Number.parseInt(valueFor(generated, '-XX:MaxDirectMemorySize=') ?? String(heapMib), 10)
  return Math.min(heapMib + directMib + JVM_BYTES / MIB, Math.floor((facts.ramBytes ?? profile.ramBytes) / MIB))
}

/** Time to start the JVM, pre-touch the heap and load the local data, none of which initLimit bounds. */
const LOAD_SECONDS = 600

/** The time that a member may need before it serves clients. initLimit grows with the data size. */
export function startSeconds(generated: GeneratedMember): number {
  const initMs = Number(valueFor(generated, 'initLimit')) * Number(valueFor(generated, 'tickTime'))
  return LOAD_SECONDS + Math.ceil(initMs / 1000)
}

export function startScript({ confDir, dataDir, logDir }: MemberPaths, { release }: ExtraInputs): string {
  const confFiles = confFileNames(release).join(' ')
  return rendered('container/start.sh', { confDir, dataDir, logDir: logDir ?? dataDir, confFiles })
}

export function probeScript({ member, paths }: GeneratedMember): string {
  const { host, port } = member.line.client!
  return rendered('container/probe.sh', {
    clientHost: hostKind(host) === 'wildcard' ? '127.0.0.1' : host,
    clientPort: port,
    confDir: paths.confDir,
  })
}

export function volumesIn({ confDir, dataDir, logDir }: MemberPaths) {
  return [
    { volume: 'conf', path: confDir },
    { volume: 'data', path: dataDir },
    ...(logDir === null ? [] : [{ volume: 'log', path: logDir }]),
  ] as const
}
