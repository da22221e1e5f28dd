/* --check-files: checks the files and directories that the configuration refers to on this machine. */

import { existsSync, readdirSync, statSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { deviceFacts, type Mount, nearestExisting, readMounts } from '../../config/files/devices.ts'
import { type MemberStore, matchesHost, ownHost, storesOf } from '../../config/files/member-store.ts'
import { isWorldReadable } from '../../config/files/read-by-others.ts'
import type { OTHER_FINDINGS } from '../../config/findings.ts'
import { type Member, settingOf } from '../../config/member.ts'
import { type DirectoryFacts, type Level, lintFinding } from '../../config/rules/rule.ts'
import { zxidFromName } from '../../datadir/names.ts'
import { certificateView, dateProblem } from '../../ensemble/certificate.ts'
import type { Finding } from '../../support/finding.ts'
import { isSecretName } from '../../support/secrets.ts'

const EXPIRY_WARNING_DAYS = 30

/** Checks the key stores and trust stores that a member is configured with. */
function checkStores(member: Member, now: number): readonly Finding[] {
  return storesOf(member).flatMap((store) => [...checkStore(member, store, now)])
}

function* checkStore(member: Member, { role, location, outcome }: MemberStore, now: number): Generator<Finding> {
  const { file, key, line, value: store } = location
  const storeFinding = (code: keyof typeof OTHER_FINDINGS, level: Level, message: string, more?: object): Finding =>
    lintFinding(code, level, message, { file, key, evidence: { line, store, ...more } })
  if (outcome.state === 'missing') return yield storeFinding('config.store-missing', 'ERROR', outcome.why)
  if (outcome.state === 'password-file') return yield storeFinding('config.store-password', 'ERROR', outcome.why)
  if (outcome.state !== 'opened') {
    const [code, level] = STORE_FAILURES[outcome.state]
    return yield storeFinding(code, level, `${store}: ${outcome.why}`)
  }
  const isKeyStore = role === 'keyStore'
  if (isKeyStore && !outcome.hasKey)
    yield storeFinding('config.store-no-key', 'ERROR', `${store} contains no private key`)
  for (const certificate of outcome.certificates) {
    const { subject, validFrom, validTo, daysLeft } = certificateView(certificate, now)
    const problem = dateProblem(certificate, now)
    const message = `the certificate of ${subject} ${problem ?? `expires in ${Math.floor(daysLeft)} days`}`
    const evidence = { subject, validFrom, validTo }
    if (problem !== undefined) yield storeFinding('config.certificate-expired', 'ERROR', message, evidence)
    else if (daysLeft < EXPIRY_WARNING_DAYS) yield storeFinding('config.certificate-expires', 'HIGH', message, evidence)
  }
  const [own] = outcome.certificates
  const host = ownHost(member)
  if (isKeyStore && own !== undefined && host !== undefined && !matchesHost(own, host)) {
    const message = `the certificate in ${store} is not valid for ${host}`
    yield storeFinding('config.certificate-host', 'HIGH', message, {
      host,
      names: own.subjectAltName ?? own.subject,
    })
  }
}

const STORE_FAILURES = {
  password: ['config.store-password', 'ERROR'],
  damaged: ['config.store-unreadable', 'ERROR'],
  unknown: ['config.store-not-checked', 'INFO'],
} as const

export interface CheckedFiles {
  readonly directories: ReadonlyMap<string, DirectoryFacts>
  readonly findings: readonly Finding[]
}

export function checkAllFiles(members: readonly Member[], now = Date.now()): CheckedFiles {
  const mounts = readMounts()
  const paths = members.flatMap(({ settings }) =>
    ['dataDir', 'dataLogDir'].flatMap((key) => settings.get(key)?.value ?? []),
  )
  return {
    directories: new Map([...new Set(paths)].map((path) => [path, directoryFacts(path, mounts)])),
    findings: members.flatMap((member) => [...checkStores(member, now), ...permissionFindings(member)]),
  }
}

function directoryFacts(path: string, mounts: readonly Mount[]): DirectoryFacts {
  const unknown: DirectoryFacts = {
    exists: false,
    device: null,
    freeBytes: null,
    fileSystem: null,
    mountOptions: [],
    rotational: null,
    disks: [],
    logs: 0,
    snapshots: 0,
    snapshotBytes: null,
  }
  try {
    const absolutePath = resolve(path)
    if (!existsSync(absolutePath)) {
      const { device, disks, rotational } = deviceFacts(nearestExisting(absolutePath), mounts)
      return { ...unknown, device, disks, rotational }
    }
    return { exists: true, ...deviceFacts(absolutePath, mounts), ...countFiles(join(absolutePath, 'version-2')) }
  } catch {
    return unknown
  }
}

function countFiles(directory: string): Pick<DirectoryFacts, 'logs' | 'snapshots' | 'snapshotBytes'> {
  // A new data directory has no version-2 directory yet.
  const names = existsSync(directory) ? readdirSync(directory, { encoding: 'utf8' }) : []
  const snapshots = names
    .map((name) => [name, zxidFromName(name, 'snapshot')] as const)
    .filter((one): one is readonly [string, bigint] => one[1] !== undefined)
    .sort(([, a], [, b]) => (a < b ? 1 : -1))
  const newest = snapshots[0]?.[0]
  return {
    logs: names.filter((name) => zxidFromName(name, 'log') !== undefined).length,
    snapshots: snapshots.length,
    snapshotBytes: newest === undefined ? null : statSync(join(directory, newest)).size,
  }
}

/** Reports secrets in world-readable files. */
function permissionFindings(member: Member): readonly Finding[] {
  const secretFiles = new Map<string, string>()
  for (const setting of [...member.settings.values(), ...member.flags.values()]) {
    if (isSecretName(setting.key)) secretFiles.set(setting.file, setting.key)
  }
  for (const prefix of ['ssl.', 'ssl.quorum.']) {
    for (const name of ['keyStore.passwordPath', 'trustStore.passwordPath', 'keyStore.location']) {
      const setting = settingOf(member, `${prefix}${name}`)
      if (setting !== undefined) secretFiles.set(setting.value, setting.key)
    }
  }
  return [...secretFiles]
    .filter(([file]) => isWorldReadable(file))
    .map(([file, key]) => lintFinding('config.world-readable', 'MEDIUM', `${file} is world-readable`, { file, key }))
}
