/* The checks of config lint that examine this machine. */

import type { Member } from '../../config/member.ts'
import type { Release } from '../../config/release.ts'
import { type Facts, NO_FACTS } from '../../config/rules/rule.ts'
import type { Finding } from '../../support/finding.ts'

export interface CheckOptions {
  readonly checkFiles: boolean
  /** The name or uid of the server's user. */
  readonly user?: string | undefined
  readonly resolve: boolean
  /** The members run on this machine, so its memory, swap and limits are checked. */
  readonly detect: boolean
  readonly signal: AbortSignal
}

/** Runs the checks of --check-files, --resolve and --detect. Their code is loaded on demand. */
export async function runOptionalChecks(
  members: readonly Member[],
  { checkFiles, user, resolve, detect, signal }: CheckOptions,
  release: Release,
): Promise<{ facts: Facts; findings: readonly Finding[] }> {
  const findings: Finding[] = []
  let facts = NO_FACTS
  if (detect) {
    const { hostFacts } = await import('../../config/files/host-facts.ts')
    facts = { ...facts, host: hostFacts() }
  }
  if (checkFiles) {
    const { checkAllFiles } = await import('./check-files.ts')
    const withJava = (member: Member): Member => ({
      ...member,
      java: facts.host?.javaVersion?.(member.jvm?.java ?? undefined),
    })
    const fileChecks = checkAllFiles(members.map(withJava), release, user)
    facts = { ...facts, directories: fileChecks.directories, jaas: fileChecks.jaas }
    findings.push(...fileChecks.findings)
    const { checkDirectories } = await import('./check-directories.ts')
    for (const member of members) {
      findings.push(...(await checkDirectories(member, release, { user, signal })))
      const dataDirFacts = fileChecks.directories.get(member.settings.get('dataDir')?.value ?? '')
      if (dataDirFacts === undefined || dataDirFacts.snapshots + dataDirFacts.logs === 0) continue
      const { checkHeap } = await import('./check-heap.ts')
      findings.push(...(await checkHeap(member, release, signal)))
    }
  }
  if (resolve) {
    const { checkNames } = await import('./check-names.ts')
    const nameChecks = await checkNames(members)
    facts = { ...facts, addresses: nameChecks.addresses }
    findings.push(...nameChecks.findings)
  }
  signal.throwIfAborted()
  return { facts, findings }
}
