/* Parses and lints the files of a roll for each member's release. Only findings that the change adds are reported. */

import { dirname, isAbsolute, join } from 'node:path'
import type { RollMember } from '../../change/restart/view.ts'
import { DYNAMIC_FILE, keysOf } from '../../config/file-membership.ts'
import { readLauncherEnv } from '../../config/files/launcher-env.ts'
import { buildMember, type LoadedMember, loadMember } from '../../config/files/load.ts'
import { parseProperties } from '../../config/java/properties.ts'
import { type JvmEnv, parseJvmFlags } from '../../config/jvm-env.ts'
import { settingsOf } from '../../config/member.ts'
import { releaseOf } from '../../config/release.ts'
import { rewriteProperties } from '../../config/rewrite.ts'
import type { Verdict } from '../../config/verdict/verdict.ts'
import type { MemberHost } from '../../ensemble/member-host.ts'
import { PLACEHOLDER_ADDRESS } from '../../ensemble/preflight/next-start.ts'
import type { Judgement } from '../../ensemble/verify-executors.ts'
import type { Refusal } from '../../support/change.ts'
import type { Finding } from '../../support/finding.ts'
import { groupBy } from '../../support/group.ts'
import { allVerdicts, ruleFindings } from '../config/lint.ts'
import { changedKeys, type MemberDraft, memberOf, refusal } from './draft.ts'
import { rollFinding } from './findings.ts'
import { configOf, hostOf } from './member-config.ts'
import { releaseFor } from './preflight.ts'
import type { RollEnv } from './work.ts'

interface LintedDrafts extends Judgement {
  /** The codes of the errors that the change removes. Its undo has to accept them. */
  readonly fixed: readonly string[]
}

const REJECTED = 'config.rejected'

export async function lintDrafts(drafts: readonly MemberDraft[], env: RollEnv): Promise<LintedDrafts> {
  const files = await Promise.all(
    drafts.map(async (draft) => {
      const member = memberOf(draft, env)
      return { draft, member, release: releaseFor(member, env), ...(await loadDraft(draft, member, env)) }
    }),
  )

  const old: Finding[] = []
  const now: Finding[] = []
  let rejected: Refusal | null = null
  for (const group of groupBy(files, ({ release }) => release.name).values()) {
    const { release } = group[0]!
    const lint = async (side: 'before' | 'after'): Promise<{ verdicts: Verdict[]; findings: readonly Finding[] }> => {
      const loaded = group.map((file) => file[side])
      const judged = await allVerdicts(loaded, [release], env.signal)
      const verdicts = new Map(loaded.map(({ member }) => [member, judged.get(member)!.get(release.name)!]))
      return { verdicts: [...verdicts.values()], findings: ruleFindings(verdicts, release) }
    }
    const before = await lint('before')
    const after = await lint('after')
    old.push(...before.findings)
    now.push(...after.findings)
    for (const [i, { draft, member }] of group.entries()) {
      rejected ??= rejection(draft, member, before.verdicts[i]!, after.verdicts[i]!, env)
    }
  }

  const changed = new Set(drafts.flatMap(changedKeys))
  const added = difference(now, old, changed)
  const assumed = files
    .filter(({ member }) => releaseOf(member.version ?? '') === undefined)
    .map(({ member: { id, name, version }, release }) => {
      const message = `the release of ${name} is unknown (${version ?? 'not reported'}): its file was checked for ${release.name}`
      return rollFinding('roll.unknown-release', 'warning', message, { member: String(id) })
    })
  return {
    refused: rejected ?? lintRefusal(added, env),
    findings: [...assumed, ...added],
    fixed: errorCodes(difference(old, now, changed)),
  }
}

function rejection(
  draft: MemberDraft,
  member: RollMember,
  before: Verdict,
  after: Verdict,
  { accept }: RollEnv,
): Refusal | null {
  if (after.accepted) return null
  const error = after.serverError ?? ''
  const keys = keysOf(draft.after)
  const namesAddress = ['clientPortAddress', 'secureClientPortAddress'].some(
    (key) => error.split(':')[0] === keys.get(key),
  )
  const servesDespiteError = member.ready && error === before.serverError
  // These verdicts depend on the member's resolver, class path or JVM flags, which zkops may not see.
  const uncertain = namesAddress || error.includes('class was not found') || servesDespiteError
  if (uncertain && accept.includes(REJECTED)) return null
  const override = uncertain ? `. If the file is valid on that host, pass --accept ${REJECTED}` : ''
  return refusal('config', `${member.name} would reject the new ${draft.file}: ${error}${override}`, draft)
}

/** Returns the findings that are not in `others`. A finding that several members share is listed once. */
function difference(
  findings: readonly Finding[],
  others: readonly Finding[],
  changed: ReadonlySet<string>,
): readonly Finding[] {
  const identity = ({ code, severity, member, key = '', message }: Finding) =>
    JSON.stringify([code, severity, member, key, changed.has(key) ? message : ''])
  const known = new Set(others.map(identity))
  const added = findings.filter((finding) => !known.has(identity(finding)))
  return [...groupBy(added, ({ code, message }) => `${code} ${message}`).values()].map((same) => {
    const first = same[0]!
    const members = same.map(({ member }) => member).join(', ')
    return same.length === 1 ? first : { ...first, message: `${first.message} (servers ${members})` }
  })
}

const errorCodes = (findings: readonly Finding[]): readonly string[] => [
  ...new Set(findings.flatMap(({ code, severity }) => (severity === 'error' ? [code] : []))),
]

export const acceptFlags = (codes: readonly string[]): string => codes.map((code) => ` --accept ${code}`).join('')

function lintRefusal(added: readonly Finding[], { accept }: RollEnv): Refusal | null {
  const codes = errorCodes(added).filter((code) => !accept.includes(code))
  if (codes.length === 0) return null
  const why = `the new settings add lint errors. Correct them, or pass${acceptFlags(codes)}`
  return { code: 'refused.lint', why, counterexample: null }
}

const METRICS_CLASS = 'metricsProvider.className'

/** Loads a zoo.cfg as the member's server would see it, with the files and JVM flags of the member's host. */
async function loadDraft(
  draft: MemberDraft,
  member: RollMember,
  env: RollEnv,
): Promise<{ readonly before: LoadedMember; readonly after: LoadedMember }> {
  const { file, id } = draft
  const host = hostOf(member, env)
  const { isLocal } = await configOf(member, env)
  const inFiles = isLocal ? readLauncherEnv(dirname(file)) : await remoteEnv(host, dirname(file))
  const dynamicFile = keysOf(draft.after).get(DYNAMIC_FILE)
  const read = dynamicFile !== undefined && isAbsolute(dynamicFile) ? await host.read(dynamicFile) : 'denied'
  // The live membership stands in for a dynamic file that only the server can locate or read.
  const content = read === 'denied' ? Buffer.from(env.observer.first.membership?.text ?? '') : read
  const dynamic = content === 'missing' ? content : parseProperties(content)
  const entries = dynamicFile === undefined || dynamic === 'missing' ? [] : settingsOf(dynamicFile, dynamic)
  // Names that a remote member already uses need not resolve on this machine.
  const values = [...keysOf(draft.before).values(), ...entries.map(({ value }) => value)]
  const usedNames = new Set(isLocal ? [] : values.flatMap((value) => value.split(/[:;|]/)))

  const load = (side: 'before' | 'after'): LoadedMember => {
    const bytes = draft[side]
    const passed = draft.jvmFlags?.[side].filter((flag) => flag.startsWith('-') && flag !== '-cp')
    const jvm = passed === undefined ? inFiles : parseJvmFlags('the JVM flags', passed)
    const loaded = loadMember(file, withDefaultMetricsProvider(bytes, draft.before), undefined, jvm)
    const { properties, settings } = loaded.member
    const usesDynamic = dynamicFile !== undefined && settings.has(DYNAMIC_FILE)
    return {
      ...loaded,
      member: buildMember(file, properties, jvm, usesDynamic ? { file: dynamicFile, settings: entries } : null, id),
      view: {
        ...loaded.view,
        properties(path) {
          if (path === file) return properties
          return path === dynamicFile ? dynamic : 'missing'
        },
        myid: () => ({ line: String(id) }),
        lookup: (name) => (usedNames.has(name) ? { address: PLACEHOLDER_ADDRESS } : loaded.view.lookup(name)),
        writable: () => true,
      },
    }
  }
  return { before: load('before'), after: load('after') }
}

/** A third-party metrics provider that the member already uses is on its class path. */
function withDefaultMetricsProvider(bytes: Uint8Array, before: Uint8Array): Uint8Array {
  const name = keysOf(bytes).get(METRICS_CLASS)
  if (name === undefined || name.startsWith('org.apache.zookeeper.') || name !== keysOf(before).get(METRICS_CLASS)) {
    return bytes
  }
  const builtIn = 'org.apache.zookeeper.metrics.impl.DefaultMetricsProvider'
  return rewriteProperties(parseProperties(bytes), new Map([[METRICS_CLASS, builtIn]]))
}

async function remoteEnv(host: MemberHost, confDir: string): Promise<JvmEnv | null> {
  const read = async (name: string) => {
    const file = join(confDir, name)
    const bytes = await host.read(file)
    if (bytes === 'missing') return []
    return [{ file, text: bytes === 'denied' ? null : bytes.toString() }]
  }
  const files = (await Promise.all(['environment', 'zookeeper-env.sh', 'java.env'].map(read))).flat()
  return readLauncherEnv(confDir, (path) => files.filter(({ file }) => file === path))
}
