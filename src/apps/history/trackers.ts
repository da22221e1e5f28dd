import type { Kind } from '../detect.ts'
import { patroniTrackers } from '../patroni/history.ts'
import { pulsarTrackers } from '../pulsar/history.ts'
import { solrTrackers } from '../solr/history.ts'
import { clickhouseTrackers, electorTracker, hbaseTrackers, kafkaTrackers, serviceTrackers } from './products.ts'
import { electionTracker, lockTracker, masterWorkerTracker, yarnLatchTracker } from './recipes.ts'
import type { Tracker } from './tracker.ts'

/** The trackers of one kind, or of all kinds. `root` is the path that the user specified. */
export function trackersFor(kind: Kind | undefined, root: string | undefined): readonly Tracker[] {
  const elector = electorTracker()
  const byKind: Readonly<Record<Kind, readonly Tracker[]>> = {
    locks: [lockTracker()],
    elections: [electionTracker(kind === 'elections' ? root : undefined), masterWorkerTracker()],
    queues: [],
    solr: solrTrackers(),
    patroni: patroniTrackers(),
    pulsar: pulsarTrackers(),
    services: serviceTrackers(),
    kafka: kafkaTrackers(),
    clickhouse: clickhouseTrackers(),
    hbase: hbaseTrackers(),
    hdfs: [elector],
    yarn: [elector, yarnLatchTracker()],
  }
  return kind === undefined ? [...new Set(Object.values(byKind).flat())] : byKind[kind]
}
