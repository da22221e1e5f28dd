/* Seeded faults of the route to a member, for faulty-exec.mjs. */
import { join } from 'node:path'
import { ROOT } from '../cli/run.ts'
import { seeded } from '../fixtures/fixtures.ts'
import { SEED } from '../runner/sample.ts'

export type Stream = 'stdin' | 'stdout' | 'stderr'

export interface RouteFault {
  readonly label: string
  readonly exec: string
}

export const faultyExec = (stream: Stream, fault: string, offset: number): string =>
  `${process.execPath} ${join(ROOT, 'test/helpers/mocks/faulty-exec.mjs')} ${stream} ${fault} ${offset}`

/** Takes the faults and streams in turn, at offsets below `sizes`. ZKOPS_MODEL_SEED selects the offsets. */
export function routeFaults(
  count: number,
  faults: readonly string[],
  sizes: Readonly<Partial<Record<Stream, number>>>,
): readonly RouteFault[] {
  const random = seeded(SEED)
  const streams = Object.keys(sizes) as Stream[]
  return Array.from({ length: count }, (_, i) => {
    const [fault, stream] = [faults[i % faults.length]!, streams[Math.floor(i / faults.length) % streams.length]!]
    const offset = Math.floor(random() * sizes[stream]!)
    return { label: `${fault} after ${offset} bytes of ${stream}`, exec: faultyExec(stream, fault, offset) }
  })
}
