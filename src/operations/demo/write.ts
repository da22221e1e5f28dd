/* Writes the demo's sample znodes to its ensemble. */
import { withSession } from '../../net/client/session.ts'
import type { Guide } from './steps.ts'

export interface DemoEnsemble {
  readonly name: string
  readonly connect: string
}

const TIMEOUT_MS = 15_000
export const CONFIG = '/demo/config'
const WRITES: readonly (readonly [path: string, first: string, second: string])[] = [
  ['/demo', 'made by zkops demo', 'changed by zkops demo'],
  [CONFIG, '{"replicas":2}', '{"replicas":3}'],
]
const PATHS = WRITES.map(([path]) => path).join(', ')

export async function write(guide: Guide, { connect }: DemoEnsemble): Promise<void> {
  const { signal } = guide
  await guide.step('Write some data', `(a client of ${connect}) create and set ${PATHS}`, () =>
    withSession({ connect, timeoutMs: TIMEOUT_MS, routes: null, signal }, async (session) => {
      for (const [path, first, second] of WRITES) {
        await session.create(path, Buffer.from(first))
        await session.set(path, Buffer.from(second))
      }
      return 0
    }),
  )
}
