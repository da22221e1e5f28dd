/*
 * What follows for a writer from the timeline that was chosen for its source: whether that choice may still change,
 * which other members are on the same branch, and which older parts ("chains") of the source's history it covers.
 */

import type { Catalog } from '../../../backup/catalog.ts'
import type { Position } from '../../../backup/format.ts'
import { liveTimelines } from '../../../backup/live-timelines.ts'
import type { Source } from '../source/source.ts'
import type { Identified } from './identify.ts'
import { prove, type Subject } from './proof.ts'

/** Whether later records of the source can change which timeline is live. */
export function mayChangeTimeline(catalog: Catalog, source: Source, { timeline, successions }: Identified): boolean {
  const liveIds = liveTimelines(catalog)
  const isOnSupersededCopy = timeline.reason === 'unproven' && !liveIds.includes(timeline.id)
  const wasOnOtherLiveTimeline = catalog.facts.positions.some(
    (position) =>
      position.source === source.label && position.timeline !== timeline.id && liveIds.includes(position.timeline),
  )
  return isOnSupersededCopy || (wasOnOtherLiveTimeline && successions.length === 0)
}

/** The members on a new timeline's parent that have a record of the new branch. */
export function peersOnBranch(catalog: Catalog, { timeline, isNew, outline }: Identified): Position[] {
  if (!isNew || timeline.reason !== 'diverged') return []
  const subjects = outline?.subjects ?? []
  return catalog
    .content(timeline.parent!)
    .positions.filter(({ zxid }) => zxid > timeline.forkZxid!)
    .filter((peer) => subjects.at(-1)?.chain.marks.some(({ zxid, hash }) => zxid === peer.zxid && hash === peer.hash))
    .map((peer) => ({ ...peer, timeline: timeline.id, behind: undefined }))
}

/** Whether an earlier chain of the source is stored on the timeline that was chosen for its newest chain. */
export function belongsToTimeline(subject: Subject, catalog: Catalog, { timeline, isNew }: Identified): boolean {
  const content = catalog.content(timeline.id)
  if (timeline.reason === 'restore' && subject.chain.toZxid < timeline.forkZxid!) return false
  if (!isNew) return prove(subject, content).verdict === 'continues'
  if (timeline.reason === 'restore') return true
  // A new branch takes only the chains that its parent does not already have.
  const proof = prove(subject, catalog.content(timeline.parent!))
  return proof.verdict !== 'continues' || proof.isNew
}
