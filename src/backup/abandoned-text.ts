/* How the backup commands and the health check describe writes that a rollback has lost, or may have lost. */

import { hex64 } from '../support/bigint.ts'
import type { AbandonedTimeline } from './status.ts'

export function abandonedText({ timeline, afterZxid, toZxid, undecided }: AbandonedTimeline): string {
  const transactions = `the transactions after ${hex64(afterZxid)}, up to ${hex64(toZxid)}`
  return undecided
    ? `the ensemble may have been rolled back: no backup shows that it kept ${transactions}, which are on timeline ${timeline}`
    : `the ensemble was rolled back: it lost ${transactions}, which only timeline ${timeline} has`
}

export function acknowledgeText({ timeline, toZxid, undecided }: AbandonedTimeline): string {
  const retire = `"zkops backup expire --retire-timeline ${timeline}"`
  return undecided
    ? `Back up another member, whose logs may show that the writes were kept. To get them back, pass --at ${hex64(toZxid)} --accept-loss to a restore. To let them expire, run ${retire}.`
    : `To get the lost writes back, pass --timeline ${timeline} to a restore. To acknowledge the rollback, and let that timeline expire, run ${retire}.`
}
