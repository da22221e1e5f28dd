import type { Pipeline } from '../../operations/ensemble/pipeline.ts'
import type { StageName } from '../../operations/ensemble/stages.ts'
import { secondsText } from '../../support/duration.ts'
import { hostText } from '../../support/host-port.ts'
import { bar, countText } from '../common/amounts.ts'
import { findingsText } from '../common/findings.ts'
import { printable, type Style } from '../common/style.ts'
import { columns } from '../common/table.ts'

const STAGE_DESCRIPTIONS: Readonly<Record<StageName, string>> = {
  throttle: 'admitted',
  prep: 'turned into a transaction',
  sync: 'logged and flushed',
  quorum: 'acknowledged by a majority',
  commit: 'committed in order',
  final: 'applied and answered',
}

const BAR_WIDTH = 20

export function pipelineText(result: Pipeline, style: Style): string {
  const { color } = style
  const { members } = result
  const intervalText = `over ${secondsText(result.intervalMs)}`
  const longest = Math.max(...members.flatMap(({ stages }) => stages.map(({ waitMs, workMs }) => waitMs + workMs)))
  const tables = members
    .filter(({ stages }) => stages.length > 0)
    .map((member) => {
      const rows = member.stages.map(({ stage, requests, waitMs, workMs, queue }) => [
        `  ${stage}`,
        countText(requests),
        ms(waitMs),
        ms(workMs),
        queue === null ? '-' : queue.toFixed(1),
        bar(waitMs + workMs, longest, BAR_WIDTH, style),
      ])
      const address = hostText(member.host, member.clientPort)
      const title = color.bold(printable(`server ${member.id ?? '?'} (${address}, ${member.state})`))
      const table = columns([['  stage', 'requests', 'waiting', 'working', 'queue', ''], ...rows], [1, 2, 3, 4])
      return `${title}\n${table.join('\n')}\n`
    })
  return [
    `${color.bold(printable(result.ensemble))}: ${sentence(result)} (${intervalText})\n`,
    ...tables,
    findingsText(result.findings, style),
  ].join('')
}

function sentence({ bottleneck, members, findings }: Pipeline): string {
  if (bottleneck !== null) {
    const { stage, member, meanMs } = bottleneck
    return `requests wait longest to be ${STAGE_DESCRIPTIONS[stage]}: ${stage} stage of server ${member}, ${ms(meanMs)} each`
  }
  if (members.some(({ stages }) => stages.length > 0)) return 'no stage delays requests'
  if (findings.length === members.length) return 'no member reports pipeline timings'
  return 'no requests were processed'
}

const ms = (value: number): string => `${value.toFixed(1)} ms`
