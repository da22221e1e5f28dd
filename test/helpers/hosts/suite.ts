import { describe } from 'vitest'
import { FULL } from '../fixtures/fixtures.ts'
import { shouldTestWith } from '../programs/required.ts'

const isRoot = process.env.CI !== undefined || process.getuid?.() === 0
const missing = [
  ...(isRoot ? [] : ['root']),
  ...['ip', 'nft', 'sshd', 'sudo', 'apt-get', 'cron', 'faketime'].filter((program) => !shouldTestWith(program)),
]
if (missing.length > 0) console.warn(`The tests on separate hosts are skipped. They need: ${missing.join(', ')}.`)

/** A suite that needs test hosts. It is skipped on a machine that cannot provide them, except in CI, where it fails. */
export const describeOnHosts = describe.runIf(missing.length === 0)

/** The same, in the full tier only. */
export const describeInFull = FULL ? describeOnHosts : describe.skip
