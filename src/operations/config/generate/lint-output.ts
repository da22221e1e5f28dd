/* Lints generated files in memory, before they are written. Nothing on this machine affects the result. */

import { join } from 'node:path'
import { keysOf } from '../../../config/file-membership.ts'
import { buildMember } from '../../../config/files/load.ts'
import { parseProperties } from '../../../config/java/properties.ts'
import { parseJvmEnv, propertyValues } from '../../../config/jvm-env.ts'
import { type Member, settingsOf } from '../../../config/member.ts'
import type { ValueInputs } from '../../../config/profiles/generated-value.ts'
import type { Release } from '../../../config/release.ts'
import { NO_FACTS, zonesOf } from '../../../config/rules/rule.ts'
import { verdictInMemory } from '../../../config/verdict/memory-view.ts'
import type { Verdict } from '../../../config/verdict/verdict.ts'
import type { Refusal } from '../../../support/change.ts'
import { type Finding, groupCommonFindings } from '../../../support/finding.ts'
import { ruleFindings } from '../lint-findings.ts'
import type { NewFile } from './files.ts'

/** At error severity, these findings mean that a server cannot start. */
const FATAL_CODES = [
  'generate.heap-short',
  'config.rejected',
  'config.jvm-flag-invalid',
  'config.unknown-class',
  'config.shared-port',
  'config.jute-maxbuffer-large',
]
/** A third-party provider may be on the server's class path. A misspelled bundled one is config.unknown-class. */
const CUSTOM_PROVIDER = 'metrics provider class was not found'

/** Returns the warnings and errors that the profile does not accept. `java` is the members' major version, if known. */
export function lintOutput(
  files: readonly NewFile[],
  output: string,
  { members, release, profile, hasPurgeJob }: ValueInputs,
  java: number | undefined,
): readonly Finding[] {
  const contents = new Map(files.map(({ name, text }) => [join(output, name), text]))
  const verdicts = new Map(members.map(({ id }) => memberVerdict(id, join(output, String(id)), contents, release)))
  const acceptedCodes = new Set(profile.accepts.map(({ code }) => code))
  if (hasPurgeJob) acceptedCodes.add('config.no-autopurge')
  const findings = ruleFindings(verdicts, release, { ...NO_FACTS, zones: zonesOf(members), java })
    // No login has been tried on a new ensemble, so a likely failure is a warning.
    .map(
      (finding): Finding =>
        finding.code === 'config.sasl-login' ? { ...finding, severity: 'warning', level: 'MEDIUM' } : finding,
    )
    .filter(({ code, severity }) => severity !== 'info' && !acceptedCodes.has(code))
  return groupCommonFindings(findings, members.length).map((group) => {
    if (group.length === 1) return group[0]!
    // A finding that the members have in common is reported once, without a location.
    const { file: _file, member: _member, ...commonFinding } = group[0]!
    return commonFinding
  })
}

export function startRefusal(findings: readonly Finding[], needsTls: boolean): Refusal | undefined {
  const fatalFinding = findings.find(({ code, severity, evidence }) => {
    if (code === 'config.tls-incomplete') return needsTls
    return severity === 'error' && FATAL_CODES.includes(code) && evidence?.serverError !== CUSTOM_PROVIDER
  })
  if (fatalFinding === undefined) return undefined
  return { code: fatalFinding.code, why: fatalFinding.message, counterexample: fatalFinding.evidence ?? null }
}

function memberVerdict(
  id: bigint,
  directory: string,
  contents: ReadonlyMap<string, string>,
  release: Release,
): readonly [Member, Verdict] {
  const file = join(directory, 'zoo.cfg')
  const dynamicFile = `${file}.dynamic`
  const envFile = join(directory, 'java.env')
  const zooCfg = Buffer.from(contents.get(file)!)
  const bytes = Buffer.from(contents.get(dynamicFile) ?? '')
  const path = keysOf(zooCfg).get('dynamicConfigFile')
  const dynamic =
    path === undefined ? null : { file: dynamicFile, settings: settingsOf(dynamicFile, parseProperties(bytes)) }
  const jvm = parseJvmEnv(envFile, contents.get(envFile)!)
  const member = buildMember(file, parseProperties(zooCfg), jvm, dynamic, id)
  const files = { path: file, zooCfg, dynamic: path === undefined ? null : { path, bytes }, myid: String(id) }
  return [member, verdictInMemory({ ...files, flags: propertyValues(jvm) }, release)]
}
