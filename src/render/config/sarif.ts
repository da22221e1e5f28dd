import type { LintResult } from '../../operations/config/lint.ts'
import type { Explanation } from '../../operations/meta/explain.ts'
import { type Finding, groupCommonFindings } from '../../support/finding.ts'
import { jsonText } from '../common/json.ts'

/** Formats findings as SARIF 2.1.0, which code review tools show as line annotations. */
export function sarifText(result: LintResult, explanations: readonly Explanation[], version: string): string {
  const codes = [...new Set(result.findings.map(({ code }) => code))]
  const rules = codes.map((id) => {
    const explanation = explanations.find(({ code }) => code === id)
    if (explanation === undefined) return { id }
    const { summary, cause, remedy } = explanation
    return { id, shortDescription: { text: summary }, fullDescription: { text: cause }, help: { text: remedy } }
  })
  const driver = { name: 'zkops', version, rules }
  const results = groupCommonFindings(result.findings, result.files.length).map((group) => sarifResult(group, codes))
  return jsonText({
    $schema: 'https://json.schemastore.org/sarif-2.1.0.json',
    version: '2.1.0',
    runs: [{ tool: { driver }, results }],
  })
}

function sarifLocation({ file, evidence }: Finding): object {
  const region = typeof evidence?.line === 'number' ? { region: { startLine: evidence.line } } : {}
  return { physicalLocation: { artifactLocation: { uri: encodeURI(file ?? '') }, ...region } }
}

function sarifResult(group: readonly Finding[], codes: readonly string[]) {
  const { code, severity, message, file, remedy } = group[0]!
  return {
    ruleId: code,
    ruleIndex: codes.indexOf(code),
    level: severity === 'info' ? 'note' : severity,
    message: { text: remedy === undefined ? message : `${message}. ${remedy}` },
    ...(file === undefined ? {} : { locations: group.map(sarifLocation) }),
  }
}
