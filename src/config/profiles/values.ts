/* The settings of a generated member, each with its reason, in file order. */

import { capitalized } from '../../support/capitalized.ts'
import { ZkopsError } from '../../support/errors.ts'
import { isSecretName } from '../../support/secrets.ts'
import { switchOf, TREE_COMMANDS } from '../admin-server.ts'
import { keySpec } from '../keys/table.ts'
import { PROMETHEUS_PROVIDER } from '../prometheus.ts'
import { PURGE_JOB_REASON } from '../purge-job.ts'
import { treeCommandValues, withoutAdminLeak } from './admin-values.ts'
import { dataDirReason, logDirReason } from './directory-reasons.ts'
import { type GeneratedValue, isSupportedBy, type MemberPaths, type ValueInputs } from './generated-value.ts'
import { jvmValues } from './jvm-values.ts'
import type { NewMember } from './members.ts'
import { heapSize, memberFacts } from './memory.ts'
import {
  connectionLimit,
  heapBoundLimit,
  initLimit,
  LONG_INIT_LIMIT_TICKS,
  type SizedValue,
  snapCount,
  syncLimit,
} from './sizing.ts'

const DEFAULT_TICK_MS = 3000
/** The limits that have to be lowered for a small heap. */
const HEAP_BOUND_KEYS = ['globalOutstandingLimit', 'maxResponseCacheSize', 'maxGetChildrenResponseCacheSize']
const ADMIN_PORT = 8080
const METRICS_PORT = 7000
const NETTY = 'org.apache.zookeeper.server.NettyServerCnxnFactory'
/** These keys also work in zoo.cfg, but some releases read them too late. */
const FLAGS_ONLY = ['db.autocreate', 'datadir.autocreate']

export function valuesFor(
  member: NewMember,
  paths: MemberPaths,
  ensembleInputs: ValueInputs,
): readonly GeneratedValue[] {
  const inputs = { ...ensembleInputs, facts: memberFacts(ensembleInputs.facts, member.hostMembers) }
  const { release, set } = inputs
  const values = [
    ...fileValues(member, paths, inputs),
    ...tlsValues(member, inputs),
    ...memberValues(member, paths, inputs),
    ...jvmValues(member, inputs),
  ]
  // The first value of a key wins. The profile's explicit settings come before the computed ones.
  const distinctValues = values.filter(({ key }, i) => values.findIndex((first) => first.key === key) === i)
  const supportedValues = distinctValues.filter(
    ({ key, value, place }) => place !== 'zoo.cfg' || isSupportedBy(release, key) || isImplied(key, value),
  )

  return withoutAdminLeak(withOverrides(supportedValues, set), inputs)
}

/** A release that lacks the key behaves as this value says, and keeps that behavior after an upgrade. */
function isImplied(key: string, value: string): boolean {
  return TREE_COMMANDS.some((command) => switchOf(command) === key) && value === keySpec(key)?.implied
}

/** Applies --set. An override takes the position of the value that it replaces, and a new key is appended. */
function withOverrides(values: readonly GeneratedValue[], set: ValueInputs['set']): readonly GeneratedValue[] {
  const overrides = [...set].map(([key, value]) => ({ ...targetOfKey(key), value, why: 'Set by --set.' }))
  const addedValues = overrides.filter(({ key }) => !values.some((generated) => generated.key === key))
  const replacedValues = values.map((generated) => overrides.find(({ key }) => key === generated.key) ?? generated)
  return [...replacedValues, ...addedValues]
}

/** Selects the file for a key that the profile or the user sets. */
export function targetOfKey(key: string): Pick<GeneratedValue, 'key' | 'place'> {
  if (/^(group|weight)\./.test(key)) return { key, place: 'dynamic' }
  if (FLAGS_ONLY.includes(key)) return { key: `-Dzookeeper.${key}=`, place: 'java.env' }
  // A flag would be in the process list. The server passes the key of zoo.cfg on as the same property.
  if (isSecretName(key) && key.startsWith('zookeeper.'))
    return { key: key.slice('zookeeper.'.length), place: 'zoo.cfg' }
  const isFlag = keySpec(key)?.place === 'flag' || key.startsWith('zookeeper.')
  return isFlag ? { key: `-D${key}=`, place: 'java.env' } : { key, place: 'zoo.cfg' }
}

function* fileValues(member: NewMember, paths: MemberPaths, inputs: ValueInputs): Generator<GeneratedValue> {
  const { profile, facts, set } = inputs
  const { settings } = profile
  const tickTime = Number(set.get('tickTime') ?? settings.tickTime?.value ?? DEFAULT_TICK_MS)
  const initTicks = initLimit(profile, tickTime, facts)
  const heap = heapSize(profile, facts, inputs.heapBytes).value
  const adjustedValues = [...loadAdjustedValues(inputs, tickTime)]
  const profileValues = Object.entries(settings).map(([key, { value, why }]) => ({ ...targetOfKey(key), value, why }))

  yield setting('dataDir', paths.dataDir, dataDirReason(inputs))
  if (paths.logDir !== null) yield setting('dataLogDir', paths.logDir, logDirReason(inputs))
  // tickTime is written first, because the limits after it are counted in ticks.
  yield* profileValues.filter(({ key }) => key === 'tickTime')
  if (settings.initLimit === undefined) yield* sizedSetting('initLimit', initTicks)
  for (const value of profileValues) {
    if (value.key !== 'tickTime') yield adjustedValues.find(({ key }) => key === value.key) ?? value
  }
  if (initTicks.value > LONG_INIT_LIMIT_TICKS) {
    yield setting('connectToLearnerMasterLimit', '10', 'Detects a dead leader quickly despite the long initLimit.')
  }

  const defaultAdminPort = ADMIN_PORT + (member.onHost ?? 0)
  yield setting('admin.serverPort', String(member.adminPort ?? defaultAdminPort), adminReason(member))
  yield* treeCommandValues(inputs.release)
  if (inputs.metrics) yield* metricsValues(member)
  for (const key of HEAP_BOUND_KEYS) {
    yield* sizedSetting(key, heapBoundLimit(heap, Number(keySpec(key)!.default)))
  }
}

/** The settings of the profile whose values depend on the load or the jobs. */
function* loadAdjustedValues(
  { profile, facts, hasPurgeJob }: ValueInputs,
  tickTime: number,
): Generator<GeneratedValue> {
  const { settings } = profile
  if (hasPurgeJob) yield setting('autopurge.purgeInterval', '0', PURGE_JOB_REASON)
  if (settings.snapCount) yield* sizedSetting('snapCount', snapCount(settings.snapCount.value, facts))
  if (settings.syncLimit) yield* sizedSetting('syncLimit', syncLimit(settings.syncLimit.value, tickTime, facts))
  if (settings.maxCnxns) yield* sizedSetting('maxCnxns', connectionLimit(settings.maxCnxns.value, facts))
}

/** A TLS port is useless without a key store, so the inventory's is left closed if the member has a plaintext port. */
function tlsValues({ line, secure }: NewMember, { set, profile }: ValueInputs): readonly GeneratedValue[] {
  const isConfigured = (key: string): boolean =>
    [key, `zookeeper.${key}`].some((name) => set.has(name) || name in profile.settings)
  const netty = setting('serverCnxnFactory', NETTY, 'Only Netty supports TLS.')
  if (isConfigured('secureClientPort') || line.secureClient != null) return [netty]
  if (secure === undefined) return []
  const hasPlainPort = line.client !== null
  if (hasPlainPort && !isConfigured('ssl.keyStore.location')) return []
  return [
    setting('secureClientPort', String(secure.port), 'The TLS client port from the inventory.'),
    ...(secure.host === null ? [] : [setting('secureClientPortAddress', secure.host, 'The TLS listen address.')]),
    netty,
  ]
}

function adminReason({ adminPort, onHost }: NewMember): string {
  if (adminPort !== null) return 'The port from the inventory, on loopback.'
  return onHost === null ? 'The default port, on loopback.' : 'Each member on a host needs its own port.'
}

/** The membership is in zoo.cfg for 3.4, and in the dynamic file for later releases. */
function* memberValues(member: NewMember, paths: MemberPaths, inputs: ValueInputs): Generator<GeneratedValue> {
  const { release, members } = inputs
  const why = (server: NewMember) => `Member ${server.id}, ${server.line.role}.`
  if (release.minor > 4) {
    const file = `${paths.confDir}/zoo.cfg.dynamic`
    yield setting('dynamicConfigFile', file, 'The membership file, which servers rewrite when the membership changes.')
    for (const server of members) {
      yield { key: `server.${server.id}`, value: server.value, place: 'dynamic', why: why(server) }
    }
    return
  }

  const { client, role } = member.line
  if (client === null) throw new ZkopsError('usage', `server ${member.id} needs a plaintext port: 3.4 has no TLS`)
  yield setting('clientPort', String(client.port), 'The client port.')
  if (client.host !== '0.0.0.0') yield setting('clientPortAddress', client.host, 'The client listen address.')
  if (role === 'observer') yield setting('peerType', role, 'On 3.4, an observer must also set peerType.')
  // 3.4 does not support client addresses in server entries.
  for (const server of members) yield setting(`server.${server.id}`, server.value.split(';', 1)[0]!, why(server))
}

/** The bind address is set explicitly, because the metrics endpoint has no authentication. */
function metricsValues(member: NewMember): readonly GeneratedValue[] {
  return [
    setting('metricsProvider.className', PROMETHEUS_PROVIDER, 'Prometheus reads metrics from this server.'),
    setting('metricsProvider.httpHost', member.line.addresses[0]!.host, 'Metrics are exposed only on this address.'),
    // Members that share a host need different ports.
    setting('metricsProvider.httpPort', String(METRICS_PORT + (member.onHost ?? 0)), 'The port to scrape.'),
  ]
}

function setting(key: string, value: string, why: string): GeneratedValue {
  return { key, value, place: 'zoo.cfg', why }
}

function sizedSetting(key: string, sizedValue: SizedValue | undefined): readonly GeneratedValue[] {
  if (sizedValue === undefined) return []
  const sentence = `${capitalized(sizedValue.why)}.`
  return [setting(key, String(sizedValue.value), sentence)]
}
