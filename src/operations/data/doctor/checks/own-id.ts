/*
 * Checks whether a member has another member's id, for example after a disk or a copied directory went to the wrong
 * host. It would use that member's address or its vote in elections. The data itself does not show this.
 */

import { dirname, resolve } from 'node:path'
import { settingOf } from '../../../../config/member.ts'
import { readMemberFiles } from '../../../../datadir/member-files.ts'
import { resolveMyid } from '../../../../datadir/resolve/server.ts'
import { myidFile } from '../../../../datadir/resolve/volume-links.ts'
import type { ServerPaths } from '../../../../datadir/startup/server-paths.ts'
import { openInput } from '../../../../input/open.ts'
import { type Finding, makeFinding } from '../../../../support/finding.ts'
import { ownNames } from '../../../../support/own-names.ts'
import { quoted } from '../../../../support/shell-words.ts'
import { commandProposal, type RemedyContext } from '../remedies/proposals.ts'
import { NOTHING, type Proposal } from '../remedies/remedy.ts'

const LOOPBACK: ReadonlySet<string> = new Set(['localhost', '127.0.0.1', '::1'])

/** `peers` are the paths as the user passed them. Throws `input.*` for an unreadable peer. */
export async function myidFindings(serverPaths: ServerPaths, peers: readonly string[]): Promise<readonly Finding[]> {
  const { role, dataDir } = serverPaths
  const { myid } = await readMemberFiles(dataDir).catch(() => ({ myid: null }))
  if (role !== 'quorum' || myid === null) return []
  const file = myidFile(dataDir)
  const localId = memberOnThisHost(serverPaths)
  if (localId !== undefined && localId !== BigInt(myid)) {
    const message = `myid is ${myid}, but this host has the address of server ${localId}: the server cannot listen on the address of server ${myid}`
    const remedy = `echo ${localId} > ${quoted(file)}`
    const evidence = { myid, here: Number(localId) }
    return [makeFinding('data.other-id', 'error', message, { file, evidence, remedy })]
  }
  const duplicates: Finding[] = []
  for (const peer of peers) {
    const { snapshots } = await openInput({ directory: peer }, 'server')
    const peerFiles = await readMemberFiles(snapshots).catch(() => null)
    if (peerFiles?.myid !== myid) continue
    const message = `myid is ${myid}, the same as in ${peer}: two members with the same id cannot run together`
    const remedy = `No action is needed if ${peer} is a copy of this member. Otherwise write this host's id from the server list to ${file}.`
    duplicates.push({ code: 'data.other-id', severity: 'warning', message, file, evidence: { myid, peer }, remedy })
  }
  return duplicates
}

/** Writes a missing or invalid myid if its text, the selected member or this host's address shows the id. */
export function myidProposals({ serverPaths, given }: RemedyContext): readonly Proposal[] {
  const id = resolveMyid(serverPaths.layout).value ?? given.memberId ?? memberOnThisHost(serverPaths)
  if (id === undefined) return []
  const why = 'myid must contain only the server id, without spaces or a byte order mark'
  return [commandProposal('redirection', `echo ${id} > ${quoted(myidFile(serverPaths.dataDir))}`, NOTHING, why)]
}

/** The id of the only member with this host's address; undefined if ambiguous or the files are from another host. */
function memberOnThisHost({ config, dataDir }: ServerPaths): bigint | undefined {
  if (!config) return undefined
  const dataDirSetting = settingOf(config.member, 'dataDir')
  if (!dataDirSetting || resolve(dirname(config.member.file), dataDirSetting.value) !== resolve(dataDir)) {
    return undefined
  }
  const names = ownNames()
  const isThisHost = ({ host }: { readonly host: string }) => names.has(host) && !LOOPBACK.has(host)
  const localServers = [...config.member.ensemble.servers.values()].filter(({ addresses }) =>
    addresses.some(isThisHost),
  )
  return localServers.length === 1 ? localServers[0]!.id : undefined
}
