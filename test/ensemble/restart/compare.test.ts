import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import type { PortAnswer } from '../../../src/ensemble/client-ports/check.ts'
import { judgePort } from '../../../src/ensemble/client-ports/judge.ts'
import type { ProbeOutcome } from '../../../src/ensemble/client-ports/probe.ts'
import { compareData, comparePorts, type DataSample } from '../../../src/ensemble/restart/compare.ts'
import { hex64 } from '../../../src/support/bigint.ts'

function tlsPort(outcome: ProbeOutcome): PortAnswer {
  const port = { kind: 'tls', host: 'zk1', port: 2281, exposure: 'expected' } as const
  return { ...port, probe: { outcome }, ...judgePort(port, { outcome }, { isServing: true, rejected: 0, limit: 60 }) }
}

test.each<[boolean | undefined, ProbeOutcome, string]>([
  [true, 'answered', 'yes'],
  [true, 'presented', 'yes'],
  [true, 'closed', 'no'],
  [true, 'mismatch', 'no'],
  [true, 'refused', 'no'],
  [true, 'silent', 'no'],
  [true, 'untested', 'unknown'],
  [false, 'closed', 'unknown'],
  [false, 'answered', 'yes'],
  [undefined, 'closed', 'no'],
  [undefined, 'silent', 'unknown'],
])('a port that worked (%s) and is now %s gives %s', (tls, outcome, answer) => {
  expect(comparePorts(tls === undefined ? {} : { tls }, [tlsPort(outcome)]).answer).toBe(answer)
})

test('a port that was not tried again is not verified', () => {
  expect(comparePorts({ plain: true, tls: true }, [tlsPort('answered')]).answer).toBe('unknown')
  expect(comparePorts({}, []).answer).toBe('unknown')
})

const at = (zxid: number, znodes: number, isExact = true): DataSample => ({
  zxid: hex64(BigInt(zxid)),
  znodes,
  isExact,
})

test.each<[string, DataSample, DataSample, DataSample[], string]>([
  ['nothing changed', at(9, 8), at(9, 8), [], 'yes'],
  ['the zxid went back', at(9, 8), at(8, 8), [], 'no'],
  ['the epoch had no transaction', at(0x200000000, 8), at(0x100000009, 8), [], 'yes'],
  ['fewer znodes at the same zxid', at(9, 8), at(9, 7), [], 'no'],
  ['a sample during writes', at(9, 8, false), at(9, 7), [], 'unknown'],
  ['one transaction may delete many znodes', at(9, 800), at(10, 5), [], 'unknown'],
  ['a peer confirms the deletions', at(9, 800), at(10, 5), [at(10, 5)], 'yes'],
  ['a peer still has the znodes', at(9, 800), at(10, 5), [at(10, 800)], 'no'],
  ['a peer is behind', at(9, 800), at(10, 5), [at(9, 800)], 'unknown'],
  ['the restart removed znodes that no peer had', at(9, 8), at(9, 7), [at(9, 7)], 'yes'],
])('%s', (_, before, after, peers, answer) => expect(compareData(before, after, peers).answer).toBe(answer))

/** Models the root of an only voter in `epoch`. Each transaction creates or deletes that many children. */
function replay(txns: readonly number[], epoch: number): DataSample {
  const root = { czxid: '0x0', pzxid: '0x0', cversion: 2 ** 31 - 20, numChildren: 0 }
  for (const [i, wanted] of txns.entries()) {
    const change = Math.max(wanted, -root.numChildren)
    root.numChildren += change
    root.cversion = (root.cversion + Math.abs(change)) | 0
    if (change !== 0) root.pzxid = hex64(BigInt(i + 1))
  }
  return { ...at(epoch * 2 ** 32 + txns.length, root.numChildren), parents: { '/': root } }
}

test('no workload looks like a loss, and a new epoch hides no lost creation', async () => {
  const txns = fc.array(fc.integer({ min: -50, max: 50 }))
  await fc.assert(
    fc.property(txns, txns, (earlier, later) => {
      expect(compareData(replay(earlier, 1), replay([...earlier, ...later], 2), []).answer).not.toBe('no')
      expect(compareData(replay([...earlier, 1, ...later], 1), replay(earlier, 2), []).answer).toBe('no')
    }),
  )
})
