/* Resolves the log directories of other members. */

import { existsSync } from 'node:fs'
import { basename } from 'node:path'
import { findLogs, rootOf } from '../../../datadir/data-files.ts'
import { zxidFromName } from '../../../datadir/names.ts'
import { DATA_FINDINGS } from '../../../datadir/startup/findings.ts'
import { openInput } from '../../../input/open.ts'
import { isCode } from '../../../support/errors.ts'
import type { Finding } from '../../../support/finding.ts'

export interface PeerLogDirectories {
  /** The log directories of the peers that have logs. */
  readonly peers: readonly string[]
  readonly findings: readonly Finding[]
}

/** Each peer is a directory or a zoo.cfg. Throws `input.*` if one is missing or unreadable. */
export async function peerLogDirectories(named: readonly string[]): Promise<PeerLogDirectories> {
  const peers: string[] = []
  const findings: Finding[] = []
  for (const peer of named) {
    const logDirectory = await peerLogDirectory(peer)
    try {
      await findLogs([logDirectory])
      peers.push(logDirectory)
    } catch (error) {
      if (!isCode(error, 'input.no-logs')) throw error
      const { remedy } = DATA_FINDINGS['data.peer-without-logs']
      const message = `${logDirectory} contains no transaction logs: this peer cannot supply the missing transactions`
      findings.push({ code: 'data.peer-without-logs', severity: 'warning', message, file: logDirectory, remedy })
    }
  }
  return { peers, findings }
}

async function peerLogDirectory(peer: string): Promise<string> {
  if (!existsSync(peer) || zxidFromName(basename(peer), 'log') !== undefined) return peer
  return rootOf((await openInput({ directory: peer }, 'server')).logs)
}
