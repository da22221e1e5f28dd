/* Temporary data directories, and the doctor and its repairs run in this process. */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished } from 'vitest'
import { OP } from '../../../src/formats/txnlog/ops.ts'
import type { Txn } from '../../../src/formats/txnlog/types.ts'
import { type DoctorOptions, type DoctorResult, diagnose } from '../../../src/operations/data/doctor/doctor.ts'
import { planRepair } from '../../../src/operations/data/repair/repair.ts'
import type { Finding } from '../../../src/support/finding.ts'
import { noProgress } from '../../../src/support/progress.ts'
import { log, OPEN_ACL, text, txn } from '../builders/log.ts'
import { BASE, snapshot } from '../builders/snapshot.ts'
import { DamagedDirectory } from '../damage/damaged-directory.ts'
import { copyMerged } from '../oracles/server-start.ts'

/** The fixtures contain TTL znodes. */
export const EXTENDED_TYPES = '-Dzookeeper.extendedTypesEnabled=true'

export function temporaryDirectory(): string {
  const dir = mkdtempSync(join(tmpdir(), 'zkops-diagnosis-'))
  onTestFinished(() => rmSync(dir, { recursive: true }))
  return join(dir, 'data')
}

export function copyOf(fixture: string): DamagedDirectory {
  return new DamagedDirectory(copyMerged(fixture, temporaryDirectory()))
}

/** A directory with an empty snapshot.0 and one log for each list of transactions. */
export function withLogs(...logs: readonly (readonly Txn[])[]): DamagedDirectory {
  const directory = new DamagedDirectory(temporaryDirectory())
  mkdirSync(directory.version2, { recursive: true })
  directory.write('snapshot.0', snapshot(BASE, { blocks: { digest: null, lastZxid: null } }))
  for (const txns of logs) directory.write(`log.${txns[0]!.header.zxid.toString(16)}`, log(txns))
  return directory
}

/** A session, opened at zxid 1, that creates these ephemeral znodes. */
export function sessionOwning(paths: readonly string[]): readonly Txn[] {
  const common = { kind: 'create', data: null, acl: OPEN_ACL, ephemeral: true } as const
  return [
    txn(1n, OP.createSession, { kind: 'createSession', timeoutMs: 1000 }),
    ...paths.map((path, i) => txn(BigInt(i + 2), OP.create, { ...common, path: text(path), parentCversion: i + 1 })),
  ]
}

export function optionsFor(dir: string, options: Partial<DoctorOptions>): DoctorOptions {
  const signal = new AbortController().signal
  return { dir, server: '3.8.6', jvmFlags: [EXTENDED_TYPES], peers: [], signal, progress: noProgress, ...options }
}

export function doctor(dir: string, options: Partial<DoctorOptions> = {}): Promise<DoctorResult> {
  return diagnose(optionsFor(dir, options))
}

/** Applies the first remedy, which must lose nothing. */
export async function repair(dir: string, options: Partial<DoctorOptions> = {}): Promise<void> {
  const { change } = await planRepair({ ...optionsFor(dir, options), acceptLoss: false })
  expect(change.refused).toBeNull()
  await change.apply()
}

export function withCode({ findings }: { readonly findings: readonly Finding[] }, code: string): readonly Finding[] {
  return findings.filter((finding) => finding.code === code)
}

/** The JVM flag that the first remedy adds. */
export function advisedFlag({ remedies }: DoctorResult): string {
  return /--jvm-flag='?([^\s']+)'?$/.exec(remedies[0]!.command)![1]!
}
