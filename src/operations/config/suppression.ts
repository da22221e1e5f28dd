/* Findings that the user has accepted with --ignore or with a `# zkops-ignore: CODE -- reason` comment. */

import type { LoadedMember } from '../../config/files/load.ts'
import { readBytes } from '../../config/files/server-view.ts'
import { CONFIG_FINDINGS } from '../../config/findings.ts'
import type { Member } from '../../config/member.ts'
import { suggestionFor } from '../../support/did-you-mean.ts'
import { ZkopsError } from '../../support/errors.ts'
import type { Finding } from '../../support/finding.ts'

export interface FilteredFindings {
  readonly findings: readonly Finding[]
  readonly ignored: readonly Finding[]
}

const COMMENT = /^[ \t]*[#!][ \t]*zkops-ignore\b:?(.*)/

function fullCode(code: string): string {
  return code.startsWith('config.') ? code : `config.${code}`
}

/** Validates the values of --ignore and adds the optional `config.` prefix. Throws `usage`. */
export function ignoredCodes(values: readonly string[]): ReadonlySet<string> {
  const codes = values.map((value) => fullCode(value.trim()))
  const unknown = codes.find((code) => !(code in CONFIG_FINDINGS))
  if (unknown === undefined) return new Set(codes)
  throw new ZkopsError('usage', `invalid --ignore "${unknown}": expected a finding code of config lint`, {
    hint: suggestionFor(unknown, Object.keys(CONFIG_FINDINGS)) ?? 'Run "zkops explain" to list the codes.',
  })
}

/** A comment in any file of a member applies to all files of that member. An unreadable file is never ignored. */
export function suppress(
  all: readonly Finding[],
  loaded: readonly LoadedMember[],
  codes: ReadonlySet<string>,
): FilteredFindings {
  const members = loaded.map(({ member }) => commentsOf(member))
  const owners = new Map<string | undefined, Comments[]>()
  for (const one of members) for (const file of one.files) owners.set(file, [...(owners.get(file) ?? []), one])
  const unreadable = new Set(loaded.flatMap(({ member, problem }) => (problem === null ? [] : [member.file])))
  const isIgnored = ({ code, file = '' }: Finding): boolean =>
    !unreadable.has(file) && (codes.has(code) || (owners.get(file) ?? members).every((one) => one.codes.has(code)))
  const found = [...all, ...members.flatMap(({ invalid }) => invalid)]
  return { findings: found.filter((one) => !isIgnored(one)), ignored: found.filter(isIgnored) }
}

interface Comments {
  readonly files: readonly string[]
  readonly codes: ReadonlySet<string>
  readonly invalid: readonly Finding[]
}

function commentsOf(member: Member): Comments {
  const files = [member.file, ...(member.dynamic === null ? [] : [member.dynamic.file]), ...(member.jvm?.files ?? [])]
  const codes = new Set<string>()
  const invalid: Finding[] = []
  for (const file of files) {
    const bytes = file === member.file ? member.properties.bytes : readBytes(file)
    const text = typeof bytes === 'string' ? '' : Buffer.from(bytes).toString('latin1')
    if (!text.includes('zkops-ignore')) continue
    for (const [i, line] of text.split(/\r\n|\r|\n/).entries()) {
      const list = COMMENT.exec(line)?.[1]?.split('--', 1)[0]
      if (list === undefined) continue
      const names = list.match(/[^\s,]+/g) ?? ['']
      for (const name of names) codes.add(fullCode(name))
      const unknown = names.find((name) => !(fullCode(name) in CONFIG_FINDINGS))
      if (unknown === undefined) continue
      const code = 'config.invalid-suppression'
      const message = `unknown finding code "${unknown}" in a zkops-ignore comment`
      const { remedy } = CONFIG_FINDINGS[code]!
      invalid.push({ code, severity: 'warning', level: 'MEDIUM', message, file, evidence: { line: i + 1 }, remedy })
    }
  }
  return { files, codes, invalid }
}
