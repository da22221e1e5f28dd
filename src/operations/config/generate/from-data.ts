/*
 * --from-data: measures the load in a data directory. The tree is the state after replaying all logs. The write rate
 * is that of the busiest minute in the logs, because the sizing must also cover the peak.
 */

import { basename } from 'node:path'
import type { SizingFacts } from '../../../config/profiles/facts.ts'
import { mib } from '../../../config/profiles/sizing.ts'
import { openTree } from '../../../datadir/read/open-tree.ts'
import { openInput } from '../../../input/open.ts'
import { hex64 } from '../../../support/bigint.ts'
import type { Finding } from '../../../support/finding.ts'
import { plural } from '../../../support/plural.ts'
import type { TaskContext } from '../../../support/progress.ts'
import { statLogs } from '../../log/stat/stat.ts'

export interface FromDataOptions extends TaskContext {
  /** A data directory or its version-2 subdirectory. */
  readonly location: string
  /** The transaction log directory, if separate. */
  readonly logDir: string | undefined
  /** The servers' `jute.maxbuffer` in bytes. */
  readonly juteMaxbuffer: number
}

export interface DataFacts {
  readonly facts: Partial<SizingFacts>
  readonly findings: readonly Finding[]
}

/** Throws as openTree and statLogs do. */
export async function factsFromData(options: FromDataOptions): Promise<DataFacts> {
  const input = await openInput(options, 'tree')
  const replay = await openTree(input)
  const { nodes, ephemerals, sessions } = replay.tree.counts()
  const dataBytes = replay.tree.approximateDataSize()

  const statOptions = { filter: {}, top: 1, depth: 1, exact: false }
  const stat = input.logs.length === 0 ? undefined : await statLogs({ ...input, ...statOptions, logPaths: input.logs })
  const { peakMinute: busiestMinute = null, mean = null } = stat?.rates ?? {}
  // Logs that span only seconds contain no complete minute.
  const writesPerSecond = busiestMinute === null ? null : Math.max(perSecond(busiestMinute.txns), mean ?? 0)
  const txnBytes = stat === undefined || stat.txns === 0 ? null : Math.ceil(stat.bytes / stat.txns)

  // A server counts the root twice.
  const znodes = nodes + 1
  const zxidText = replay.zxid === null ? '' : ` at ${hex64(replay.zxid)}`
  const logsText = plural(replay.logs.length, 'log')
  const filesText = replay.snapshot === null ? logsText : `${basename(replay.snapshot.file)} and ${logsText} after it`
  const sizes = [
    plural(znodes, 'znode'),
    `${mib(dataBytes)} of paths and data`,
    plural(ephemerals, 'ephemeral'),
    plural(sessions, 'session'),
  ]
  const tree = `${filesText}${zxidText}: ${sizes.join(', ')}`
  const rateText =
    busiestMinute === null
      ? 'no transactions'
      : `${plural(stat!.txns, 'transaction')} of ${txnBytes} B, ${mean}/s on average, ${busiestMinute.txns} in the busiest minute (${busiestMinute.time})`
  return {
    facts: {
      dataBytes,
      znodes,
      ephemerals,
      sessions,
      writesPerSecond,
      txnBytes,
      from: `${options.location}: ${tree}; ${rateText}`,
    },
    findings: [...replay.findings, ...(stat?.findings ?? [])].filter(({ severity }) => severity !== 'info'),
  }
}

/** Divides by 60 in two steps, so that the rate is rounded to one decimal. */
const perSecond = (perMinute: number): number => Math.round(perMinute / 6) / 10
