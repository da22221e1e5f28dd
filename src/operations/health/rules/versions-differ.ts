import { groupBy } from '../../../support/group.ts'
import { namesOf, rule } from '../rule.ts'

export const versionsDiffer = rule(
  {
    code: 'health.versions-differ',
    summary: 'Members run different releases.',
    cause: 'An upgrade is in progress or was not completed.',
    evidence: 'The release of each member.',
    remedy: 'Finish the upgrade. Digests cannot be compared across releases.',
    source: 'srvr, mntr',
  },
  function* ({ members }) {
    const groups = groupBy(members, ({ answer }) => answer?.version ?? undefined)
    if (groups.size < 2) return
    const descriptions = [...groups].map(([version, group]) => `${version} on ${namesOf(group)}`)
    yield {
      severity: 'warning',
      message: `releases differ: ${descriptions.join('; ')}`,
      evidence: { versions: [...groups.keys()] },
    }
  },
)
