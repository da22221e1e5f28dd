/*
 * Selects the usable part of each log: the ascending chain of valid runs. The rest is quarantined, and zxids missing
 * between two runs form a gap (gaps.ts).
 */
import type { LogFile } from '../../../datadir/data-files.ts'
import type { ReadOptions } from '../../../datadir/read/read-logs.ts'
import { createKernel } from '../../../formats/kernel/create.ts'
import { type Finding, makeFinding } from '../../../support/finding.ts'
import { ascendingChain } from './chain.ts'
import type { Run } from './run-types.ts'
import { type Survey, surveyFile } from './runs.ts'

/** Rejected bytes, excluding padding. `zero` is true if they are all zero. */
export interface RejectedRange {
  readonly from: number
  readonly to: number
  readonly zero: boolean
}

/** A log and the runs selected from it. */
export interface SalvagedLog {
  readonly survey: Survey
  readonly chain: readonly Run[]
  readonly rejected: readonly RejectedRange[]
}

/** Scans each log and selects its usable runs. */
export async function salvageAll(logs: readonly LogFile[], options: ReadOptions): Promise<readonly SalvagedLog[]> {
  const kernel = createKernel()
  const salvaged: SalvagedLog[] = []
  for (const log of logs) {
    const survey = await surveyFile(kernel, log, options)
    const chain = ascendingChain(survey.runs)
    salvaged.push({ survey, chain, rejected: rejectedBytes(survey, chain) })
  }
  return salvaged
}

/**
 * Like `salvageAll`, but raises jute.maxbuffer if intact records show that the servers used a larger one. The returned
 * `options` contain the raised limit, and a finding reports it.
 */
export async function salvageWithRaisedLimit<T extends ReadOptions>(
  logs: readonly LogFile[],
  baseOptions: T,
): Promise<{ readonly all: readonly SalvagedLog[]; readonly options: T; readonly findings: readonly Finding[] }> {
  let options = baseOptions
  for (;;) {
    const all = await salvageAll(logs, options)
    const longestOversized = all
      .flatMap(({ survey }) => survey.damages)
      .reduce((max, { oversized = 0 }) => Math.max(max, oversized), 0)
    if (longestOversized === 0) {
      return { all, options, findings: options === baseOptions ? [] : [oversizedFinding(options.juteMaxbuffer)] }
    }
    options = { ...options, juteMaxbuffer: longestOversized }
  }
}

function oversizedFinding(bytes: number): Finding {
  const message = `intact records of up to ${bytes} bytes exceed the size limit; they are kept`
  const remedy = `To read them, run servers with -Djute.maxbuffer=${bytes} and pass --jute-maxbuffer ${bytes} to zkops.`
  return makeFinding('log.length', 'warning', message, { evidence: { payloadBytes: bytes }, remedy })
}

/** Merges adjacent damage and unselected runs. Zeros after the last selected record are padding. */
function rejectedBytes(survey: Survey, chain: readonly Run[]): RejectedRange[] {
  const end = chain.at(-1)?.to ?? 0
  const selectedRuns = new Set(chain)
  const ranges = [
    ...survey.damages
      .filter(({ zero, offset }) => !zero || offset < end)
      .map((damage) => ({ ...damage, from: damage.offset, to: damage.end })),
    ...survey.runs.filter((run) => !selectedRuns.has(run)).map((run) => ({ from: run.from, to: run.to, zero: false })),
  ].sort((a, b) => a.from - b.from)
  const merged: RejectedRange[] = []
  for (const { from, to, zero } of ranges) {
    const last = merged.at(-1)
    if (last?.to === from && !last.zero && !zero) merged[merged.length - 1] = { ...last, to }
    else merged.push({ from, to, zero })
  }
  return merged
}
