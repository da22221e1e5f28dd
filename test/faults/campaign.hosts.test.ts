import { test } from 'vitest'
import { describeInFull } from '../helpers/hosts/suite.ts'
import { planOf } from './plan.ts'
import { runCampaign } from './run.ts'

/** Seeds that once found a false claim, with the number of episodes up to it. `plan.test.ts` makes sure that they keep their steps. */
const SEEDS = [
  [4, 1, 'a roll while the election port between two followers is blocked'],
  [6, 2, "an addition while a follower's firewall blocks the joiner"],
] as const

// Outside the full tier, paths.hosts.test.ts blocks ports before a roll, and roll-live.server.test.ts rolls under load.
describeInFull('the fault campaign', () => {
  // A run mostly waits for timeouts, so both run at once.
  test.concurrent.for(SEEDS)(
    'seed %i loses no write and finds no false claim (%i episodes): %s',
    async ([seed], { expect }) => {
      const { violation, counts, transcript } = await runCampaign({ ...planOf(seed), zookeeper: '3.9' })
      expect(violation, transcript.split('== log of server')[0]).toBeNull()
      expect(counts.refused).toBeGreaterThan(0)
      expect(counts.done).toBeGreaterThan(0)
      expect(counts.writes).toBeGreaterThan(20)
    },
  )
})
