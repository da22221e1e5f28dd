import { describe } from 'vitest'
import { FULL } from '../fixtures/fixtures.ts'
import { shouldTestWith } from '../programs/required.ts'
import { ownControlGroup } from './control-group.ts'

const isRoot = process.env.CI !== undefined || process.getuid?.() === 0
const missing = [
  ...(isRoot ? [] : ['root']),
  ...(ownControlGroup() === undefined ? ['a writable cgroup2 mount, for systemd'] : []),
  ...['ip', 'nft', 'sshd', 'sudo', 'apt-get', 'cron', 'faketime', 'gcc', 'systemctl', 'dbus-daemon'].filter(
    (program) => !shouldTestWith(program),
  ),
]
if (missing.length > 0) console.warn(`The tests on separate hosts are skipped. They need: ${missing.join(', ')}.`)

/** A suite that needs test hosts. It is skipped on a machine that cannot provide them. In CI, a missing program fails it. */
export const describeOnHosts = describe.runIf(missing.length === 0)

/** The same, in the full tier only. */
export const describeInFull = FULL ? describeOnHosts : describe.skip
