/*
 * The rules that convert single settings of zoo.cfg. The first rule that matches a key applies. It adds its edit to the
 * draft, which collects the pending edits of zoo.cfg and java.env and the reason for each.
 */

import { basename } from 'node:path'
import { DEFAULT_JUTE_MAXBUFFER } from '../../formats/txnlog/scan.ts'
import { adminSettings, isAdminOptIn } from '../admin-server.ts'
import { integerProperty, isTrue } from '../java/values.ts'
import { aliasOf, isReadBy, keySpec } from '../keys/table.ts'
import type { KeySpec } from '../keys/types.ts'
import { type Member, type Setting, serverEntryOf, settingOf } from '../member.ts'
import { DEFAULT_PROMETHEUS_PORT, lacksPrometheusPort } from '../prometheus.ts'
import { isSince, type Release } from '../release.ts'
import { consumedAs, EARLY_STRICT } from '../verdict/static-keys.ts'
import { type ConfigChange, type Draft, recordChange, setKey } from './changes.ts'

/** Keys that were renamed in 3.6. */
const RENAMED: Readonly<Record<string, string>> = { 'leader.maxConcurrentSnapshots': 'leader.maxConcurrentSnapSyncs' }
/** Keys that are reliable only as JVM flags, each with the reason. */
const PREFERRED_FLAGS: Readonly<Record<string, string>> = {
  'db.autocreate': 'some releases read zoo.cfg too late for this setting',
  'datadir.autocreate': 'some releases read zoo.cfg too late for this setting',
  'multiAddress.enabled': 'only the JVM flag allows server entries with multiple addresses',
}

/** Keys that select the data or the members, or that switch off a protection. */
const NEVER_ACTIVATED = [
  ...['dataDir', 'dataLogDir', 'dynamicConfigFile', 'server.N', 'group.N', 'weight.N', 'peerType'],
  ...['skipACL', 'forceSync', 'snapshot.trust.empty', 'DigestAuthenticationProvider.superDigest'],
]

/** Text that needs no quoting in java.env. */
const SHELL_SAFE_VALUE = /^[\w.,:/@%+=-]*$/

type Rationale = Pick<ConfigChange, 'why' | 'takesEffect'>

/** Converts zoo.cfg keys for another release: renames them, moves them to JVM flags, and fixes rejected values. */
export function convertKeys(member: Member, release: Release, draft: Draft): void {
  for (const setting of member.settings.values()) {
    if (!isHarmfulOnceRead(setting)) convertKey(setting, member, release, draft)
  }
  if (isAdminOptIn(release)) keepAdminServer(member, draft)
  if (lacksPrometheusPort((key) => member.settings.get(key)?.value, release)) keepPrometheusPort(member, draft)
}

function keepPrometheusPort(member: Member, draft: Draft): void {
  const key = 'metricsProvider.httpPort'
  const before = member.settings.get(key)?.value ?? null
  setKey(draft, { key, before, after: DEFAULT_PROMETHEUS_PORT, why: '3.10 and later have no default for this port' })
}

/** Without any AdminServer setting the port may be closed on purpose, so it is not opened. */
function keepAdminServer(member: Member, draft: Draft): void {
  const key = 'admin.enableServer'
  const before = settingOf(member, key)?.value ?? null
  // The user has set the key with a superfluous prefix, and `correctKeyName` has already handled it.
  if (draft.zooCfg.has(`zookeeper.${key}`)) return
  const isUnconfigured = before === null && adminSettings(member).length === 0
  const isExplicit = before !== null && /^(true|false)$/i.test(before)
  if (isUnconfigured || isExplicit) return
  setKey(draft, { key, before, after: 'true', why: '3.10 and later start the AdminServer only with this value' })
}

function convertKey(setting: Setting, member: Member, release: Release, draft: Draft): void {
  const { key } = setting
  const intendedSpec = intendedSpecOf(key)
  const spec = keySpec(key)
  const newName = release.minor > 5 && Object.hasOwn(RENAMED, key) ? RENAMED[key] : undefined
  if (intendedSpec !== undefined) {
    correctKeyName(setting, intendedSpec, draft)
  } else if (newName !== undefined) {
    rename(setting, newName, { why: `${key} was renamed in 3.6`, takesEffect: false }, draft)
  } else if (spec?.place === 'flag') {
    moveToFlags(setting, key, { why: 'works only as a JVM flag', takesEffect: true }, draft)
  } else if (Object.hasOwn(PREFERRED_FLAGS, key) && isReadBy(spec!, release)) {
    moveToFlags(setting, `zookeeper.${key}`, { why: PREFERRED_FLAGS[key]!, takesEffect: false }, draft)
  } else if (spec !== undefined && spec.place !== 'member' && isRemoved(spec, release)) {
    drop(setting, `releases after ${spec.until} do not read this key`, draft)
  } else if (key === 'electionAlg' && release.minor > 5) {
    drop(setting, '3.6 and later support only one election algorithm and reject the others', draft)
  } else if (key === 'peerType' && release.minor > 4) {
    dropRedundantPeerType(setting, member, draft)
  } else {
    convertBoolean(setting, release, draft)
  }
}

/** The key that the user meant by a name that no server reads, such as snapCount for zookeeper.snapCount. */
function intendedSpecOf(key: string): KeySpec | undefined {
  return key.startsWith('zookeeper.') ? keySpec(key.slice('zookeeper.'.length)) : aliasOf(key)
}

/** A line that the server has ignored stays as it is, for config lint to report, if it could cost data or protection. */
function isHarmfulOnceRead({ key, value }: Setting): boolean {
  const spec = intendedSpecOf(key) ?? keySpec(key)
  if (spec?.name === 'jute.maxbuffer') return (integerProperty(value) ?? Infinity) < DEFAULT_JUTE_MAXBUFFER
  return spec !== undefined && spec.name !== key && NEVER_ACTIVATED.includes(spec.name)
}

/** True only for a removed key. A key that is newer than the release, as in a downgrade, does not count. */
function isRemoved(spec: KeySpec, release: Release): boolean {
  return !isReadBy(spec, release) && isSince(release, spec.since)
}

/** Corrects a name that appears only in the documentation, or that has a superfluous prefix. */
function correctKeyName(setting: Setting, intendedSpec: KeySpec, draft: Draft): void {
  const rationale = { why: `no server reads ${setting.key}`, takesEffect: true }
  if (intendedSpec.place === 'flag') moveToFlags(setting, intendedSpec.name, rationale, draft)
  else rename(setting, intendedSpec.name, rationale, draft)
}

function rename({ key, value }: Setting, name: string, { why, takesEffect }: Rationale, draft: Draft): void {
  if (draft.member.settings.has(name)) {
    setKey(draft, { key, before: value, after: null, why: `${why}; ${name} is already set` })
    return
  }
  draft.zooCfg.set(key, { key: name, value })
  recordChange(draft, { key, before: value, after: `${name}=${value}`, why, takesEffect })
}

function moveToFlags({ key, value }: Setting, property: string, { why, takesEffect }: Rationale, draft: Draft): void {
  if (!SHELL_SAFE_VALUE.test(value)) {
    draft.manualKeys.push(key)
    return
  }
  const existingFlag = draft.member.flags.get(property)
  const envName = basename(existingFlag?.file ?? draft.member.jvm?.file ?? 'java.env')
  if (existingFlag !== undefined) {
    setKey(draft, { key, before: value, after: null, why: `${why}; ${envName} already sets ${existingFlag.value}` })
    return
  }
  draft.zooCfg.set(key, null)
  draft.flags.set(`-D${property}=`, value)
  recordChange(draft, { key, before: value, after: `${envName}: -D${property}=${value}`, why, takesEffect })
}

function drop({ key, value }: Setting, why: string, draft: Draft): void {
  setKey(draft, { key, before: value, after: null, why })
}

/** Drops peerType if the server entry, which all members see, already specifies the role. */
function dropRedundantPeerType(setting: Setting, member: Member, draft: Draft): void {
  const ownEntry = serverEntryOf(member)
  if (ownEntry === undefined || setting.value.toLowerCase() !== ownEntry.role) return
  drop(setting, `the server entry already specifies ${ownEntry.role}`, draft)
}

/** 3.7 and later accept only true and false. Earlier releases treat everything except true as false. */
function convertBoolean({ key, value }: Setting, release: Release, draft: Draft): void {
  // 3.5 and 3.6 already reject invalid values for these keys, so there is no earlier meaning to preserve.
  if (Object.hasOwn(EARLY_STRICT, key)) return
  if (release.minor < 7 || consumedAs(key, release) !== 'boolean' || /^(true|false)$/i.test(value)) return
  const why = '3.7 and later reject this value; earlier releases treat it as false'
  setKey(draft, { key, before: value, after: String(isTrue(value)), why })
}
