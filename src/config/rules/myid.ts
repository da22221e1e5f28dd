import { groupBy } from '../../support/group.ts'
import { memberId } from '../member.ts'
import { isEnsembleMember } from '../topology.ts'
import { filesRule } from './rule.ts'

/** myid is in dataDir, so it usually disappears with the data. */
export const MISSING_MYID =
  'Check that the disk of dataDir is mounted. If the data is lost, see: zkops help replace-a-dead-disk. Otherwise write the id of this host, and no other, to dataDir/myid.'

export const rule = filesRule(
  {
    id: 'L-S07',
    code: 'config.myid',
    level: 'ERROR',
    summary: 'The myid file is missing or invalid.',
    cause:
      'The file is missing, contains more than a number, has an id that is not in the server list, or was copied from another member.',
    evidence: 'The content of the file and the ids in the server list.',
    remedy:
      'Write only the id of this host to dataDir/myid. Never reuse the current or former id of another server: the two would displace each other in elections.',
    source: 'QuorumPeerConfig.setupMyId, QuorumPeer.start',
  },
  function* ({ members }) {
    for (const member of members) {
      if (!isEnsembleMember(member)) continue
      const { myid, ensemble } = member
      const ids = [...ensemble.servers.keys()].map(String)
      if (myid.state === 'missing') {
        if (myid.unchecked) continue
        yield { member, key: 'myid', message: 'the myid file is missing', evidence: { ids }, remedy: MISSING_MYID }
      } else if (myid.state === 'bad') {
        yield {
          member,
          key: 'myid',
          message: `invalid myid ${JSON.stringify(myid.text)}: expected only a number`,
          evidence: { text: myid.text, ids },
        }
      } else if (!ensemble.servers.has(myid.id)) {
        yield {
          member,
          key: 'myid',
          message: `the id ${myid.id} is not in the server list`,
          evidence: { id: String(myid.id), ids },
        }
      }
    }
    const byId = groupBy(members.filter(isEnsembleMember), (member) => memberId(member)?.toString())
    for (const [id, [first, ...others]] of byId) {
      for (const member of others) {
        yield {
          member,
          key: 'myid',
          message: `the id ${id} is already used by ${first!.file}`,
          evidence: { id, files: [first!.file, member.file] },
        }
      }
    }
  },
)
