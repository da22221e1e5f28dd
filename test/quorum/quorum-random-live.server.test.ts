import { expect, test } from 'vitest'
import { withSession } from '../../src/net/client/session.ts'
import { parseMembership } from '../../src/quorum/membership.ts'
import { FULL, seeded } from '../helpers/fixtures/fixtures.ts'
import { randomChange, tryChange } from '../helpers/oracles/live-reconfig.ts'
import { scenarioReleases } from '../helpers/runner/sample.ts'
import { startEnsemble } from '../helpers/servers/ensemble.ts'

const RELEASES = scenarioReleases(['3.5.10', '3.6.4', '3.8.6', '3.9.7', '3.10.0'], ['3.9.7'])
const ROUNDS = FULL ? 12 : 1

test.each(RELEASES)(
  'random changes on %s match the checker, and the predicted failure stops the ensemble',
  async (zookeeper) => {
    await using ensemble = await startEnsemble({ zookeeper, members: 4 })
    const auth = { scheme: 'digest', credentials: `super:${await ensemble.password()}` }
    const random = seeded(Number(zookeeper.replaceAll('.', '')))
    const membership = () =>
      withSession({ connect: ensemble.connect, timeoutMs: 20_000 }, async (session) => {
        const { text } = await session.config()
        return parseMembership(text.split('\n').filter((line) => /^(server|group|weight)\./.test(line)))
      })
    const outcomes: string[] = []
    for (let i = 0; i < ROUNDS; i++) {
      outcomes.push(await tryChange(ensemble, randomChange(await membership(), random), auth))
    }
    if (FULL) expect(new Set(outcomes).size, outcomes.join(', ')).toBeGreaterThan(1)
  },
  1_800_000,
)
