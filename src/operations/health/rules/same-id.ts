import { groupBy } from '../../../support/group.ts'
import { hostText } from '../../../support/host-port.ts'
import { namesOf, rule } from '../rule.ts'

export const sameId = rule(
  {
    code: 'health.same-id',
    summary: 'Two addresses report the same server id.',
    cause: 'One server is listed twice (an alias or a load balancer), or two servers share a myid.',
    evidence: 'The id and the addresses that report it.',
    remedy: 'List each member once. If these are two processes, correct the myid of one.',
    source: 'serverId from conf or the AdminServer',
  },
  function* ({ members }) {
    // A standalone server has no id and reports 0.
    const groups = groupBy(members, ({ answer }) =>
      answer?.id == null || answer.state === 'standalone' ? undefined : String(answer.id),
    )
    for (const [id, duplicates] of groups) {
      if (duplicates.length < 2) continue
      const addresses = duplicates.map(({ address }) =>
        hostText(address.host, address.clientPort ?? address.securePort),
      )
      const message = `${addresses.join(' and ')} both answer as server ${id}`
      yield {
        severity: 'warning',
        member: duplicates[1],
        message,
        evidence: { id, places: addresses, members: namesOf(duplicates) },
      }
    }
  },
)
