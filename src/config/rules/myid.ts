/* Finds myid files that are missing, invalid or copied from another member. */

import { groupDefinedBy } from '../../support/group.ts'
import { type Member, memberId } from '../member.ts'
import type { Issue } from './rule.ts'

/** The remedy for a missing myid. The file is in dataDir, so its absence usually means that the data is gone too. */
export const MISSING_MYID =
  'Check that the disk of dataDir is mounted. If the data is lost, see: zkops help replace-a-dead-disk. Otherwise write the id of this host, and no other, to dataDir/myid.'

export function* invalidMyidIssues(member: Member): Generator<Issue> {
  const { myid, ensemble } = member
  const ids = [...ensemble.servers.keys()].map(String)
  if (myid.state === 'missing') {
    // The file may exist on a host that could not be inspected, so its absence here is not reported.
    if (myid.unchecked) return
    yield { ...myidIssue(member, 'the myid file is missing', { ids }), remedy: MISSING_MYID }
  } else if (myid.state === 'bad') {
    const { text } = myid
    yield myidIssue(member, `invalid myid ${JSON.stringify(text)}: expected only a number`, { text, ids })
  } else if (!ensemble.servers.has(myid.id) && ensemble.unreadable.length === 0) {
    yield myidIssue(member, `the id ${myid.id} is not in the server list`, { id: String(myid.id), ids })
  }
}

export function* duplicateMyidIssues(members: readonly Member[]): Generator<Issue> {
  for (const [id, [owner, ...duplicates]] of groupDefinedBy(members, (member) => memberId(member)?.toString())) {
    for (const member of duplicates) {
      yield myidIssue(member, `the id ${id} is already used by ${owner!.file}`, {
        id,
        files: [owner!.file, member.file],
      })
    }
  }
}

function myidIssue(member: Member, message: string, evidence: Readonly<Record<string, unknown>>): Issue {
  return { member, key: 'myid', message, evidence }
}
