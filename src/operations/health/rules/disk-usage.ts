import { memberKey } from '../../../ensemble/overview.ts'
import { purgeRemedy } from '../host-remedies.ts'
import { rounded, rule, severityOf } from '../rule.ts'

const ADVICE =
  'Free disk space, and set autopurge.purgeInterval if nothing purges old snapshots and logs. A server stops when its log disk is full.'

export const diskUsage = rule(
  {
    code: 'health.disk-usage',
    summary: 'The data or transaction log disk is nearly full.',
    cause: 'Old snapshots and logs are not purged (autopurge is off by default), or other files are growing.',
    evidence: 'The directory, its disk usage and the free space.',
    remedy: ADVICE,
    source: 'the file system, with exec or --local; directories from conf, the AdminServer, the inventory or zoo.cfg',
    limits: { warn: 70, critical: 85, unit: '%' },
    expectedInMaintenance: false,
    perMember: true,
  },
  function* (view, limits) {
    // A full disk stops the server, so members that do not respond are checked too.
    for (const member of view.members) {
      for (const { directory, usedPercent, freeBytes } of view.local.get(memberKey(member))?.disks ?? []) {
        const severity = severityOf(usedPercent, limits)
        if (severity === null) continue
        const message = `the disk of ${directory} is ${rounded(usedPercent)}% full`
        yield {
          severity,
          member,
          message,
          remedy: purgeRemedy(ADVICE, member, view),
          evidence: { directory, usedPercent: rounded(usedPercent), freeBytes },
        }
      }
    }
  },
)
