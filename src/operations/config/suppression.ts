/* Findings that the user has accepted with --ignore or with a `# zkops-ignore: CODE -- reason` comment. */

import type { LoadedMember } from '../../config/files/load.ts'
import { isProblem } from '../../config/files/problem.ts'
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

const IGNORE_COMMENT = /^[ \t]*[#!][ \t]*zkops-ignore\b:?(.*)/

function withConfigPrefix(code: string): string {
  return code.startsWith('config.') ? code : `config.${code}`
}

/** Validates the values of --ignore and adds the optional `config.` prefix. Throws `usage`. */
export function ignoredCodes(values: readonly string[]): ReadonlySet<string> {
  const codes = values.map((value) => withConfigPrefix(value.trim()))
  const unknownCode = codes.find((code) => !(code in CONFIG_FINDINGS))
  if (unknownCode === undefined) return new Set(codes)
  throw new ZkopsError('usage', `invalid --ignore "${unknownCode}": expected a finding code of config lint`, {
    hint: suggestionFor(unknownCode, Object.keys(CONFIG_FINDINGS)) ?? 'Run "zkops explain" to list the codes.',
  })
}

/**
 * Separates the ignored findings from the others. `codes` are those of --ignore. A comment in any file of a member
 * applies to all files of that member. Findings about an unreadable file are never ignored.
 */
export function suppress(
  lintFindings: readonly Finding[],
  configs: readonly LoadedMember[],
  codes: ReadonlySet<string>,
): FilteredFindings {
  const memberComments = configs.map(({ member }) => readComments(member))
  const commentsByFile = new Map<string | undefined, Comments[]>()
  for (const comments of memberComments) {
    for (const file of comments.files) commentsByFile.getOrInsertComputed(file, () => []).push(comments)
  }

  const unreadableFiles = new Set(configs.flatMap(({ member, problem }) => (problem === null ? [] : [member.file])))
  const isIgnored = ({ code, file = '' }: Finding): boolean => {
    if (unreadableFiles.has(file)) return false
    if (codes.has(code)) return true
    // Every member that uses the file must accept the finding. A finding without a known file concerns all members.
    const relevantComments = commentsByFile.get(file) ?? memberComments
    return relevantComments.every((comments) => comments.codes.has(code))
  }
  const allFindings = [...lintFindings, ...memberComments.flatMap(({ invalid }) => invalid)]
  return { findings: allFindings.filter((finding) => !isIgnored(finding)), ignored: allFindings.filter(isIgnored) }
}

/** The zkops-ignore comments in all files of one member. */
interface Comments {
  readonly files: readonly string[]
  readonly codes: ReadonlySet<string>
  readonly invalid: readonly Finding[]
}

function readComments(member: Member): Comments {
  const files = [member.file, ...(member.dynamic === null ? [] : [member.dynamic.file]), ...(member.jvm?.files ?? [])]
  const codes = new Set<string>()
  const invalid: Finding[] = []
  for (const file of files) {
    const bytes = file === member.file ? member.properties.bytes : readBytes(file)
    if (isProblem(bytes)) continue
    for (const { names, line } of parseIgnoreComments(bytes)) {
      for (const name of names) codes.add(withConfigPrefix(name))
      const unknownCode = names.find((name) => !(withConfigPrefix(name) in CONFIG_FINDINGS))
      if (unknownCode === undefined) continue
      const code = 'config.invalid-suppression'
      const message = `unknown finding code "${unknownCode}" in a zkops-ignore comment`
      const { remedy } = CONFIG_FINDINGS[code]!
      invalid.push({ code, severity: 'warning', level: 'MEDIUM', message, file, evidence: { line }, remedy })
    }
  }
  return { files, codes, invalid }
}

/** A comment without a code yields an empty name, so that it is reported as invalid. */
function* parseIgnoreComments(
  bytes: Uint8Array,
): Generator<{ readonly names: readonly string[]; readonly line: number }> {
  const text = Buffer.from(bytes).toString('latin1')
  if (!text.includes('zkops-ignore')) return
  for (const [i, line] of text.split(/\r\n|\r|\n/).entries()) {
    const codeList = IGNORE_COMMENT.exec(line)?.[1]?.split('--', 1)[0]
    if (codeList !== undefined) yield { names: codeList.match(/[^\s,]+/g) ?? [''], line: i + 1 }
  }
}
