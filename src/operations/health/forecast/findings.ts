/* The `zkops explain` entries for the findings of `health forecast`. */
import { type Remedy, remedyText } from '../../../ensemble/remedies.ts'
import { type FindingCatalogue, findingFactory } from '../../../support/finding.ts'

const RATE = 'The current value, the limit, the growth per day, the days left, and the confidence in the rate.'

/** The remedies that have a command for the run's input. */
export const FORECAST_REMEDIES: Readonly<Record<string, Remedy>> = {
  'forecast.zxid': ({ restart }) =>
    `Run "${restart}" off-peak before the overflow. A new epoch resets the counter to 0.`,
  'forecast.certificate': ({ certs }) =>
    `Replace the certificate now, one member at a time. To check all certificates, run: ${certs}`,
}

export const FORECAST_FINDINGS = {
  'forecast.zxid': {
    summary: 'The zxid counter will overflow soon.',
    cause:
      'The counter has 32 bits and grows with every write. On overflow the leader steps down, causing an unplanned election.',
    evidence: RATE,
    remedy: remedyText(FORECAST_REMEDIES['forecast.zxid']!),
    source: 'ZOOKEEPER-1277, Leader.propose',
  },
  'forecast.sequence': {
    summary: 'The sequence counter of a parent znode will overflow soon.',
    cause: 'The counter has 31 bits and grows with every child created, even if the child is later deleted.',
    evidence: RATE,
    remedy:
      'Move the application to a new parent, or delete and recreate the parent while it is empty. After the overflow, sequence numbers are negative and lock recipes sort them first.',
    source: 'PrepRequestProcessor.pRequest2TxnCreate, "%010d" of the cversion of the parent',
  },
  'forecast.disk': {
    summary: 'The data or transaction log disk will be full soon.',
    cause: 'Old snapshots and logs are not purged, or other files on the disk are growing.',
    evidence: RATE,
    remedy: 'Run zkops data purge, and set autopurge.purgeInterval. A server stops when its log disk is full.',
    source: 'free space and bytes written per day',
  },
  'forecast.init-limit': {
    summary: 'A follower will soon be unable to sync a snapshot within initLimit.',
    cause:
      'The data tree has grown. A follower that needs a full snapshot times out, and elections repeat after a full restart.',
    evidence: RATE,
    remedy: 'Raise initLimit on all members, one at a time, or reduce the size of the data tree.',
    source:
      'initLimit ticks, compared with 1.5 times the time to send (1 Gbit/s), write (80 MB/s) and load (300,000 znodes/s) the snapshot; Learner.syncWithLeader',
  },
  'forecast.heap': {
    summary: 'The data tree will soon be too large for the heap.',
    cause: 'Znodes, data or watches are growing, and all are held in memory.',
    evidence: RATE,
    remedy: 'Raise -Xmx on all members, one at a time and within physical memory, or reduce the size of the data tree.',
    source: 'the data size plus about 350 bytes per znode and 100 per watch, compared with 65% of the heap',
  },
  'forecast.certificate': {
    summary: 'A certificate expires soon.',
    cause: 'The certificate is near the end of its validity period.',
    evidence: RATE,
    remedy: remedyText(FORECAST_REMEDIES['forecast.certificate']!),
    source: "the certificate's validity period",
  },
} satisfies FindingCatalogue

export const forecastFinding = findingFactory(FORECAST_FINDINGS)
