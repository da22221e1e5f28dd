/*
 * Messages about a blocker: a candidate in a Solr election that no live node owns. The election is stuck while a
 * blocker is at its head.
 */

import { hex64 } from '../../support/bigint.ts'
import type { Context } from '../application.ts'
import type { Candidate } from './layout.ts'

export function reportBlocker(election: string, blocker: Candidate, path: string, { report }: Context): void {
  const message = `${election} can get stuck: its candidate ${blocker.node.name} ${ownerText(blocker)}`
  const evidence = { candidate: blocker.node.path }
  report.add('solr.stale-candidate', 'warning', message, { path, evidence, remedy: unblockRemedy(blocker) })
}

export function blockedText(head: Candidate): string {
  return `the election is stuck, because its head ${head.node.name} ${ownerText(head)}`
}

export function unblockRemedy({ node }: Candidate): string {
  if (node.session === null) {
    return `Check with "zkops log history" which client created ${node.path}. It never expires.`
  }
  return `Find the client with session ${hex64(node.session)} in "zkops ensemble connections", and check why it is not a live node. The next candidate takes over when that session ends.`
}

function ownerText({ node }: Candidate): string {
  return node.session === null ? 'is persistent' : `belongs to session ${hex64(node.session)}, which owns no live node`
}
