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
  const opened = await openTree(input)
  const { nodes, ephemerals, sessions } = opened.tree.counts()
  const dataBytes = opened.tree.approximateDataSize()

  const statOptions = { filter: {}, top: 1, depth: 1, exact: false }
  const stat = input.logs.length === 0 ? undefined : await statLogs({ ...input, ...statOptions, logPaths: input.logs })
  const { peakMinute: busiest = null, mean = null } = stat?.rates ?? {}
  // Logs that span only seconds contain no complete minute.
  const writesPerSecond = busiest === null ? null : Math.max(perSecond(busiest.txns), mean ?? 0)
  const txnBytes = stat === undefined || stat.txns === 0 ? null : Math.ceil(stat.bytes / stat.txns)

  const at = opened.zxid === null ? '' : ` at ${hex64(opened.zxid)}`
  const logs = plural(opened.logs.length, 'log')
  const files = opened.snapshot === null ? logs : `${basename(opened.snapshot.file)} and ${logs} after it`
  const tree = `${files}${at}: ${plural(nodes + 1, 'znode')}, ${mib(dataBytes)} of paths and data, ${plural(ephemerals, 'ephemeral')}, ${plural(sessions, 'session')}`
  const rate =
    busiest === null
      ? 'no transactions'
      : `${plural(stat!.txns, 'transaction')} of ${txnBytes} B, ${mean}/s on average, ${busiest.txns} in the busiest minute (${busiest.time})`
  return {
    facts: {
      dataBytes,
      znodes: nodes + 1,
      ephemerals,
      sessions,
      writesPerSecond,
      txnBytes,
      from: `${options.location}: ${tree}; ${rate}`,
    },
    findings: [...opened.findings, ...(stat?.findings ?? [])].filter(({ severity }) => severity !== 'info'),
  }
}

/** Converts a rate per minute, rounded to one decimal. */
const perSecond = (perMinute: number): number => Math.round(perMinute / 6) / 10
