import type { DetectResult } from '../../operations/config/generate/detect.ts'
import { bar, countText, sizeText } from '../common/amounts.ts'
import { findingsText } from '../common/findings.ts'
import { printable, type Style } from '../common/style.ts'
import { columnsText } from '../common/table.ts'

const BAR = 30

export function detectText(result: DetectResult, style: Style): string {
  const { ramBytes, cgroupBytes, cores, swapBytes, swappiness, hugePages, openFiles, java } = result
  const rows = [
    ['memory', `${sizeText(ramBytes)}${cgroupBytes === null ? '' : `, cgroup limit ${sizeText(cgroupBytes)}`}`],
    ['cores', String(cores)],
    ['swap', swapBytes === 0 ? 'none' : `${sizeText(swapBytes)}, swappiness ${swappiness ?? 'unknown'}`],
    ['huge pages', hugePages ?? 'unknown'],
    ['open files', openFiles === null ? 'unlimited or unknown' : countText(openFiles)],
    ['clock', result.clockSynchronized === true ? 'synchronized' : 'synchronization unknown'],
    ['java', java === null ? 'not found' : `${java.version ?? 'version unknown'} (${java.path})`],
    ...result.devices.map(deviceRow),
  ]
  const facts = columnsText(rows.map((row) => row.map(printable)))
  return facts + fsyncText(result.fsync, style) + findingsText(result.findings, style)
}

function deviceRow({ name, rotational, bytes, mounts }: DetectResult['devices'][number]): string[] {
  const mounted = mounts.length === 0 ? '' : `, mounted at ${mounts.join(' ')}`
  return [`device ${name}`, `${deviceKind(rotational)}, ${sizeText(bytes ?? 0)}${mounted}`]
}

function deviceKind(rotational: boolean | null): string {
  if (rotational === null) return 'disk'
  return rotational ? 'spinning disk' : 'solid state'
}

function fsyncText(fsync: DetectResult['fsync'], style: Style): string {
  if (fsync === null) return ''
  const { directory, samples, p50Ms, p90Ms, p99Ms, maxMs, histogram } = fsync
  const maxCount = Math.max(...histogram.map(({ count }) => count))
  const rows = histogram.map(({ upToMs, count }) => [
    `up to ${upToMs} ms`,
    countText(count),
    bar(count, maxCount, BAR, style),
  ])
  const head = `fsync in ${printable(directory)}: ${countText(samples)} appends of 4 KB, p50 ${p50Ms} ms, p90 ${p90Ms} ms, p99 ${p99Ms} ms, longest ${maxMs} ms\n`
  return head + columnsText(rows, [0, 1], '  ')
}
