/* File descriptors, disk space, memory and connections that are running out. */

import { MAX_LISTED } from '../../../ensemble/clients/clients.ts'
import { memberKey } from '../../../ensemble/overview.ts'
import type { Commands } from '../../../ensemble/remedies.ts'
import { trendPoint } from '../../../ensemble/state/trend.ts'
import { DAY_MS, HOUR_MS } from '../../../support/duration.ts'
import { SYNC_SAFETY_FACTOR, treeHeapBytes } from '../../../tree/needs.ts'
import {
  adminReports,
  allOf,
  configAndStartTime,
  ensembleNeed,
  memberNeed,
  onHost,
  reportedByAny,
  reports,
  stateFile,
  treeAndHeapSize,
} from '../coverage.ts'
import { findingsOf, forecastOf } from '../forecast/forecast.ts'
import { sizeOf, treeForecasts } from '../forecast/of-tree.ts'
import { whyUnreported } from '../gaps.ts'
import { purgeRemedy } from '../host-remedies.ts'
import { limitRule, memberRule, metric, type Rule, rounded, rule, severityOf } from '../rule.ts'
import type { HealthView } from '../view.ts'

const DISK_ADVICE =
  'Free disk space, and set autopurge.purgeInterval if nothing purges old snapshots and logs. A server stops when its log disk is full.'

const purgeAdvice = ({ restart }: Commands): string =>
  `Run "${restart}" if autopurge was enabled after the member started; otherwise check its log.`

const BYTES_PER_WATCH = 100

/** `unitSize` converts `part` to the unit of `total`, such as watches to bytes. Null if either is unknown. */
const percentOf = (part: number | null, total: number | null, unitSize: number = 1): number | null =>
  part === null || total === null || total <= 0 ? null : (part * unitSize * 100) / total

function hasDayOfSamples({ at, before }: HealthView): boolean {
  const oldestSample = before?.trend?.[0]
  return oldestSample != null && at.getTime() - Date.parse(oldestSample.at) >= DAY_MS
}

export const RESOURCE_RULES: readonly Rule[] = [
  limitRule({
    code: 'health.open-files',
    summary: 'A member is near its open file limit.',
    cause: 'The limit is too low for the number of connections.',
    evidence: 'The percentage of the limit in use.',
    remedy: 'Raise the limit (LimitNOFILE in the systemd unit) before connections are refused.',
    source: 'open_file_descriptor_count and max_file_descriptor_count; otherwise the process, with access to the host',
    needs: reports('open_file_descriptor_count', 'max_file_descriptor_count'),
    limits: { warn: 75, critical: 90, unit: '%' },
    value: (member) =>
      percentOf(metric(member, 'open_file_descriptor_count'), metric(member, 'max_file_descriptor_count')),
    message: (value) => `the server uses ${value} of its open file limit`,
  }),
  rule({
    code: 'health.disk-usage',
    summary: 'The data or transaction log disk is nearly full.',
    cause: 'Old snapshots and logs are not purged (autopurge is off by default), or other files are growing.',
    evidence: 'The directory, its disk usage and the free space.',
    remedy: DISK_ADVICE,
    source:
      'the file system, with access to the host; directories from conf, the AdminServer, the inventory or zoo.cfg',
    needs: onHost(({ disks, lacksDisk }) => disks.length > 0 && !lacksDisk),
    limits: { warn: 70, critical: 85, unit: '%' },
    expectedInMaintenance: false,
    perMember: true,
    *check(view, limits) {
      // A full disk stops the server, so members that do not respond are checked too.
      for (const member of view.members) {
        for (const { directory, usedPercent, freeBytes } of view.local.get(memberKey(member))?.disks ?? []) {
          const severity = severityOf(usedPercent, limits)
          if (severity === null) continue
          const message = `the disk of ${directory} is ${rounded(usedPercent)}% full`
          yield {
            severity,
            member,
            message,
            remedy: purgeRemedy(DISK_ADVICE, member, view),
            evidence: { directory, usedPercent: rounded(usedPercent), freeBytes },
          }
        }
      }
    },
  }),
  memberRule({
    code: 'health.purge',
    summary: 'Autopurge has not removed old snapshots.',
    cause: 'Autopurge was enabled after the server started, fails (permissions), or does not count corrupt snapshots.',
    evidence: 'The number of snapshots older than two purge intervals, and the number that autopurge retains.',
    remedy: purgeAdvice,
    source:
      'autopurge.* in zoo.cfg and the snapshot modification times, with access to the host; DatadirCleanupManager',
    needs: configAndStartTime,
    *check(member, view) {
      const { at, local } = view
      const facts = local.get(memberKey(member))
      const autopurge = facts?.config?.purge ?? null
      if (facts === undefined || autopurge === null || facts.startedAtMs === null) return
      // Allow two intervals, because one may have just ended.
      const cutoffMs = at.getTime() - 2 * autopurge.hours * HOUR_MS
      const overdueCount = facts.snapshotsAtMs.filter((time) => time < cutoffMs).length
      if (facts.startedAtMs > cutoffMs || overdueCount <= autopurge.keep) return
      const message = `${overdueCount} snapshots are older than two autopurge intervals, but only ${autopurge.keep} should be retained`
      yield {
        severity: 'warning',
        message,
        remedy: (commands) => purgeRemedy(purgeAdvice(commands), member, view),
        evidence: { old: overdueCount, ...autopurge },
      }
    },
  }),
  limitRule({
    code: 'health.heap',
    summary: 'The JVM heap is nearly full.',
    cause: 'The data tree, watches or queued requests have grown, or garbage has not been collected yet.',
    evidence:
      'The heap usage, including garbage. Because it fluctuates, full severity requires three consecutive runs.',
    remedy: "Raise -Xmx within the host's physical memory, or find out what has grown. A full heap pauses the server.",
    source: 'environment of the AdminServer (os.memory), or jvm_memory of the Prometheus provider',
    needs: adminReports('heap_used', 'heap_max'),
    limits: { warn: 80, critical: 90, unit: '%' },
    sustained: true,
    value: (member) => percentOf(metric(member, 'heap_used'), metric(member, 'heap_max')),
    message: (value) => `the heap is ${value} full`,
  }),
  limitRule({
    code: 'health.heap-tree',
    summary: 'The data tree uses a large part of the heap.',
    cause: 'Znodes, data or watches have grown, and all are held in memory.',
    evidence: 'The estimated percentage of the heap used by the data tree and watches.',
    remedy:
      'Raise -Xmx on one member at a time until half of the heap is free. To find large subtrees, read every znode off-peak: zkops znode du /',
    source: 'the data size plus about 350 bytes per znode and 100 per watch, compared with the heap size',
    needs: treeAndHeapSize,
    limits: { warn: 50, critical: 65, unit: '%' },
    value: (member) => {
      const size = sizeOf(Object.fromEntries(member.answer!.metrics))
      return size === null ? null : percentOf(treeHeapBytes(size), metric(member, 'heap_max'))
    },
    message: (value) => `the data tree and watches use about ${value} of the heap`,
  }),
  rule({
    code: 'health.tree-growth',
    summary: 'At the current rate, the data tree will soon outgrow the heap or initLimit.',
    cause:
      'Znodes, data or watches are growing. All are held in memory, and the data tree is sent to any follower that needs a full sync.',
    evidence:
      'The size, the limit, the growth per day and the days left. The estimate is that of "zkops health forecast", and needs a state file that covers at least a day.',
    remedy: ({ forecast }) =>
      `Delete unused znodes, or raise the heap size and initLimit. To see the time left, run: ${forecast}`,
    source: 'a linear fit over at least one day of samples in the state file',
    needs: allOf(treeAndHeapSize, stateFile, ensembleNeed('history', hasDayOfSamples)),
    limits: { warn: 30, critical: 7, unit: 'd' },
    *check(view, { warn, critical }) {
      // No forecast has a negative number of days left, so -1 disables a threshold.
      const days = { warn: warn ?? -1, critical: critical ?? -1 }
      const points = [...(view.before?.trend ?? []), trendPoint(view)]
      const forecasts = treeForecasts(view, points).given.map((input) => forecastOf(input, days, view.at.getTime()))
      // A rate over a few hours may be a burst. The rules heap-tree and init-limit report limits already reached.
      const reliableForecasts = forecasts.filter(({ confidence, daysLeft }) => confidence === 'high' && daysLeft !== 0)
      for (const { severity, message, evidence = {}, member: key, remedy } of findingsOf(reliableForecasts)) {
        const member = view.members.find((candidate) => memberKey(candidate) === key)
        yield { severity, message, evidence, member, remedy }
      }
    },
  }),
  rule({
    code: 'health.init-limit',
    summary: 'A full snapshot sync may not finish within initLimit.',
    cause: 'The data tree has grown, but initLimit was not raised.',
    evidence: 'The estimated time to send, write and load the snapshot, and its percentage of initLimit.',
    remedy:
      'Raise initLimit on all members, one at a time, before any other restart. A follower that times out starts over, and elections repeat after a full restart.',
    source:
      'the size of the data tree at the rates of zkops health forecast, compared with initLimit ticks; Learner.syncWithLeader',
    needs: reportedByAny(
      (view) => !view.isEnsemble || !treeForecasts(view, []).unseen.some(({ what }) => what === 'init-limit'),
    ),
    limits: { warn: 33, critical: 67, unit: '%' },
    *check(view, limits) {
      const sync = treeForecasts(view, []).given.find(({ what }) => what === 'init-limit')
      if (sync === undefined) return
      // The limit of the forecast is initLimit divided by the safety factor.
      const initLimitMs = sync.limit * SYNC_SAFETY_FACTOR
      const percent = (sync.value * 100) / initLimitMs
      const severity = severityOf(percent, limits)
      if (severity === null) return
      const message = `a follower needs about ${Math.ceil(sync.value / 1000)} s to sync a full snapshot, ${rounded(percent)}% of initLimit`
      yield { severity, message, evidence: { syncMs: sync.value, percent: rounded(percent) } }
    },
  }),
  limitRule({
    code: 'health.watches',
    summary: 'Watches use a large part of the heap.',
    cause: 'Many clients watch many znodes, or a client leaks watches.',
    evidence: 'The percentage of the heap, at 100 bytes per watch.',
    remedy: 'Run wchs once to count watching connections and paths. On 3.6 and later, use WatchManagerOptimized.',
    source: 'watch_count, compared with the heap size',
    needs: allOf(adminReports('heap_max'), reports('watch_count')),
    limits: { warn: 10, critical: 25, unit: '%' },
    value: (member) => percentOf(metric(member, 'watch_count'), metric(member, 'heap_max'), BYTES_PER_WATCH),
    message: (value) => `watches use about ${value} of the heap`,
  }),
  memberRule({
    code: 'health.swapped',
    summary: "Part of a server's memory is swapped out.",
    cause: 'The host has too little memory for the heap and its other processes.',
    evidence: 'The swapped bytes now and in the previous run.',
    remedy:
      'Disable swap or set vm.swappiness to 1, and keep the heap smaller than physical memory. Sessions expire while the server waits for swapped pages.',
    source: 'VmSwap of the server process, with access to the host',
    needs: onHost(({ swappedBytes }) => swappedBytes !== null),
    *check(member, view) {
      const bytes = view.local.get(memberKey(member))?.swappedBytes ?? 0
      if (bytes === 0) return
      const before = view.lastSample(member)?.metrics.swapped_bytes ?? null
      const severity = before !== null && bytes > before ? 'error' : 'warning'
      const growthNote = severity === 'error' ? ', and the amount is growing' : ''
      yield {
        severity,
        message: `${bytes} bytes of server memory are swapped out${growthNote}`,
        evidence: { bytes, before },
      }
    },
  }),
  memberRule({
    code: 'health.client-connections',
    summary: 'A client address is near its connection limit (maxClientCnxns).',
    cause: 'The client leaks connections, or many clients share one address (NAT, or a host with many processes).',
    evidence:
      'The address, its connections, and maxClientCnxns. To limit the load, zkops lists the connections of a member only if their total is between half of maxClientCnxns and 1000.',
    remedy:
      'Check the client for a connection leak, and raise maxClientCnxns only if the connections are needed. At the limit, new connections are refused.',
    source: 'the connection list (AdminServer, cons), queried only when the total is high enough to matter',
    needs: memberNeed(whyUnreported, (member, { clients }) => {
      const limit = Number(member.answer?.settings.get('maxClientCnxns'))
      const isUnlimited = limit === 0
      const connections = metric(member, 'num_alive_connections')
      const isBelowHalfOfLimit = connections !== null && connections < limit / 2
      return isUnlimited || isBelowHalfOfLimit || clients.has(memberKey(member))
    }),
    limits: { warn: 80, critical: 95, unit: '%' },
    *check(member, view, limits) {
      const topClient = view.clients.get(memberKey(member))
      const maxClientCnxns = Number(member.answer?.settings.get('maxClientCnxns') ?? 0)
      const connections = metric(member, 'num_alive_connections') ?? 0
      if (topClient === undefined && maxClientCnxns > 0 && connections > MAX_LISTED) {
        const message = `the server has ${connections} connections, too many to list by client on every run`
        yield {
          severity: 'info',
          message,
          evidence: { connections, limit: maxClientCnxns },
          remedy: 'List the connections by client: zkops ensemble connections',
        }
      }
      if (topClient === undefined || maxClientCnxns <= 0) return
      const percent = (topClient.connections * 100) / maxClientCnxns
      const severity = severityOf(percent, limits)
      if (severity === null) return
      const { address, connections: count } = topClient
      const message =
        count > maxClientCnxns
          ? `${address} has ${count} connections, and maxClientCnxns is ${maxClientCnxns}`
          : `${address} has ${count} of ${maxClientCnxns} connections`
      yield { severity, message, evidence: { ...topClient, limit: maxClientCnxns, percent: rounded(percent) } }
    },
  }),
]
