/* The findings about jute.maxbuffer: intact records above the limit, and values that the server cannot use. */

import { integerProperty } from '../../config/java/values.ts'
import { hex64 } from '../../support/bigint.ts'
import { type Finding, makeFinding } from '../../support/finding.ts'
import { MAX_SAFE_BYTES, type Oversized } from './oversized.ts'
import type { LoaderSettings } from './settings.ts'

const MAXBUFFER = 'jute.maxbuffer'
const EXTRA_SIZE = 'zookeeper.jute.maxbuffer.extrasize'
const MISSPELLED_PROPERTIES = [
  [`zookeeper.${MAXBUFFER}`, MAXBUFFER],
  [`${MAXBUFFER}.extrasize`, EXTRA_SIZE],
] as const

export function raiseLimitRemedy(bytes: number): string {
  return `Start all members with -D${MAXBUFFER}=${bytes} or more.`
}

export function oversizedFindings(oversized: Oversized | null, { limit }: LoaderSettings): readonly Finding[] {
  if (oversized === null) return []
  return oversized.records.map(({ bytes, type, session, path, ...position }) => {
    const message = `the ${type} record of session ${hex64(session)} is intact, but its ${bytes} bytes exceed the limit of ${limit}`
    const remedy = raiseLimitRemedy(oversized.longest)
    const evidence = { type, session, bytes, limit, longest: oversized.longest }
    return makeFinding('data.record-oversized', 'error', message, { ...position, path, evidence, remedy })
  })
}

/** The JVM flag that lowers the property that causes the overflow. */
export function overflowFlag(properties: ReadonlyMap<string, string>): string {
  const extraSizeBytes = integerProperty(properties.get(EXTRA_SIZE)) ?? 0
  return `-D${extraSizeBytes > MAX_SAFE_BYTES ? EXTRA_SIZE : MAXBUFFER}=${MAX_SAFE_BYTES}`
}

/** Reports limit properties that the server ignores, or that make it reject all data. */
export function limitFindings(properties: ReadonlyMap<string, string>, settings: LoaderSettings): readonly Finding[] {
  const findings: Finding[] = []
  const reportIgnored = (key: string, why: string, remedy: string): void => {
    const message = `the server ignores -D${key}=${properties.get(key)}: ${why}`
    findings.push({ code: 'data.property-ignored', severity: 'warning', message, key, remedy })
  }
  for (const key of [MAXBUFFER, EXTRA_SIZE]) {
    if (properties.has(key) && integerProperty(properties.get(key)) === undefined) {
      reportIgnored(key, 'the value is not a 32-bit integer', 'Specify the size in bytes, without a unit.')
    }
  }
  for (const [wrongName, rightName] of MISSPELLED_PROPERTIES) {
    if (properties.has(wrongName) && !properties.has(rightName)) {
      reportIgnored(wrongName, `the property is named ${rightName}`, `Set -D${rightName} in the JVM flags.`)
    }
  }
  if (settings.limitOverflows) {
    const message = `jute.maxbuffer plus its extra size is negative as a 32-bit integer, so ZooKeeper ${settings.release.name} rejects every snapshot, log record and request ("Unreasonable length")`
    const remedy = `Start the server with ${overflowFlag(properties)} or less. Do not change the data files.`
    findings.push(makeFinding('data.limit-overflow', 'error', message, { key: MAXBUFFER, remedy }))
  }
  return findings
}
