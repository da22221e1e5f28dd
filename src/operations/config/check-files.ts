/* --check-files: checks the files and directories that the configuration refers to on this machine. */

import { existsSync, readdirSync, statSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { deviceFacts, type Mount, nearestExisting, readMounts } from '../../config/files/devices.ts'
import { storesOf } from '../../config/files/member-store.ts'
import { isWorldReadable } from '../../config/files/read-by-others.ts'
import { readBytes } from '../../config/files/server-view.ts'
import type { OTHER_FINDINGS } from '../../config/findings.ts'
import { type JaasFile, parseJaas } from '../../config/java/jaas.ts'
import { type Member, settingOf } from '../../config/member.ts'
import type { Release } from '../../config/release.ts'
import { type DirectoryFacts, type Facts, type Level, lintFinding } from '../../config/rules/rule.ts'
import { certificateView, dateProblem, matchesHost } from '../../config/security/certificate.ts'
import { jaasPath } from '../../config/security/login.ts'
import { judgePeer, ownHost, tlsPolicy } from '../../config/security/peer.ts'
import type { MemberStore } from '../../config/security/store.ts'
import { fails, type Problem } from '../../config/security/verdict.ts'
import { zxidFromName } from '../../datadir/names.ts'
import type { Finding } from '../../support/finding.ts'
import { isSecretName } from '../../support/secrets.ts'

const EXPIRY_WARNING_DAYS = 30

const CODES: Partial<Record<Problem['fault'], keyof typeof OTHER_FINDINGS>> = {
  missing: 'config.store-missing',
  password: 'config.store-password',
  'no-key': 'config.store-no-key',
  host: 'config.certificate-host',
}

function* checkStore(member: Member, store: MemberStore, release: Release, now: number): Generator<Finding> {
  const { role, prefix, location, outcome, verdict, certificates } = store
  const { file, key, line, value: path } = location
  const report = (code: keyof typeof OTHER_FINDINGS, level: Level, message: string, more?: object, remedy?: string) =>
    lintFinding(code, level, message, {
      file,
      key,
      evidence: { line, store: path, ...more },
      ...(remedy && { remedy: `${remedy}.` }),
    })
  if (verdict.answer !== 'yes') {
    const { answer, fault, why, remedy } = verdict
    yield answer === 'no' || fault !== 'format'
      ? report(CODES[fault] ?? 'config.store-unreadable', 'ERROR', why, {}, remedy)
      : report('config.store-not-checked', remedy ? 'HIGH' : 'INFO', why, {}, remedy)
  }
  for (const certificate of outcome.state === 'opened' ? outcome.certificates : []) {
    const { subject, validFrom, validTo, daysLeft } = certificateView(certificate, now)
    const problem = dateProblem(certificate, now)
    const message = `the certificate of ${subject} ${problem ?? `expires in ${Math.floor(daysLeft)} days`}`
    const evidence = { subject, validFrom, validTo }
    // Java ignores the dates in a trust store.
    if (problem !== undefined)
      yield report('config.certificate-expired', role === 'keyStore' ? 'ERROR' : 'LOW', message, evidence)
    else if (daysLeft < EXPIRY_WARNING_DAYS) yield report('config.certificate-expires', 'HIGH', message, evidence)
  }
  if (role !== 'keyStore' || certificates === null) return
  const host = ownHost(member)
  // The peers are assumed to have this member's settings.
  const verifier = { policy: tlsPolicy(member, release, prefix), trusted: null, peer: host ? { host } : undefined }
  const problems = store.sides.flatMap((side) => judgePeer(certificates, side, verifier, now))
  const failure = problems.find(({ answer, fault }) => answer === 'no' && fault !== 'expired')
  const isForOtherHost = host !== null && !matchesHost(certificates[0]!, host)
  const problem = failure ?? (isForOtherHost ? fails('host', `is not valid for ${host}`) : undefined)
  if (problem === undefined) return
  const evidence = { host, names: certificates[0]!.subjectAltName ?? certificates[0]!.subject }
  const message = `the certificate in ${path} ${problem.why}`
  yield report(CODES[problem.fault] ?? 'config.store-unreadable', 'HIGH', message, evidence, problem.remedy)
}

function readJaas(path: string | undefined): readonly [string, JaasFile][] {
  const bytes = path?.startsWith('/') && readBytes(path)
  return Buffer.isBuffer(bytes) ? [[path!, parseJaas(bytes.toString(), true)]] : []
}

export interface CheckedFiles extends Required<Pick<Facts, 'directories' | 'jaas'>> {
  readonly findings: readonly Finding[]
}

export function checkAllFiles(members: readonly Member[], release: Release, now = Date.now()): CheckedFiles {
  const mounts = readMounts()
  const paths = members.flatMap(({ settings }) =>
    ['dataDir', 'dataLogDir'].flatMap((key) => settings.get(key)?.value ?? []),
  )
  return {
    directories: new Map([...new Set(paths)].map((path) => [path, directoryFacts(path, mounts)])),
    jaas: new Map(members.map(jaasPath).flatMap(readJaas)),
    findings: members.flatMap((member) => [
      ...storesOf(member, release).flatMap((store) => [...checkStore(member, store, release, now)]),
      ...permissionFindings(member),
    ]),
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
  const zxidOf = (name: string): bigint | undefined => zxidFromName(name, 'snapshot')
  const snapshots = names.filter((name) => zxidOf(name) !== undefined)
  const [newest] = snapshots.toSorted((a, b) => (zxidOf(a)! < zxidOf(b)! ? 1 : -1))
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
