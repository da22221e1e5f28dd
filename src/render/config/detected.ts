/* What `config generate --detect` has read from the members. */

import type { DetectedMember } from '../../operations/config/generate/detected.ts'
import { sizeText } from '../common/amounts.ts'
import { printable } from '../common/style.ts'
import { columnsText } from '../common/table.ts'

const HEADINGS = ['server', 'host', 'memory', 'cores', 'log device', 'Java', 'ZooKeeper']

export function detectedText(members: readonly DetectedMember[]): string {
  if (members.length === 0) return ''
  const rows = members.map((member) => cellsOf(member).map((cell) => printable(String(cell ?? 'unknown'))))
  return `Detected; the files are sized for the smallest:\n${columnsText([HEADINGS, ...rows], [], '  ')}`
}

function cellsOf(member: DetectedMember): readonly (string | number | null)[] {
  const { id, host, ramBytes, cores, logDevice, logDeviceBytes, java, zookeeper } = member
  const capacity = logDeviceBytes === null ? '' : `, ${sizeText(logDeviceBytes)}`
  return [id, host, sizeText(ramBytes), cores, `${logDevice ?? 'unknown'}${capacity}`, java, zookeeper]
}
