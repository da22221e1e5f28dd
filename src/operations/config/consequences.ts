/* One cause gives one finding: a finding that follows from another one in the same file is merged into it. */
import { byLevel } from '../../config/rules/rule.ts'
import type { Finding } from '../../support/finding.ts'
import { groupDefinedBy } from '../../support/group.ts'

type Explains = (cause: Finding, effect: Finding) => boolean

const anyOf =
  (...codes: readonly string[]): Explains =>
  (_, effect) =>
    codes.includes(effect.code)

/** The key is unset, and its default is reported, because the line that was meant to set it has no effect. */
const explainsUnsetKey: Explains = (cause, effect) =>
  effect.key !== undefined && effect.key === cause.evidence?.didYouMean && effect.evidence?.line === undefined

const CAUSES: Readonly<Record<string, Explains>> = {
  'config.admin-exposed': anyOf('config.admin-restore'),
  'config.skip-acl': anyOf('config.open-reconfig'),
  'config.tick-time': anyOf('config.sync-too-short', 'config.sync-too-long'),
  'config.server-lists-differ': anyOf('config.mixed-addresses'),
  'config.comment-in-value': (cause, effect) =>
    effect.key === cause.key && ['config.wrong-value', 'config.literal'].includes(effect.code),
  'config.unknown-key': explainsUnsetKey,
  'config.ineffective-key': explainsUnsetKey,
}

/** A cause takes the level of its worst consequence, so merging never changes the exit code. */
export function mergeConsequences(findings: readonly Finding[]): readonly Finding[] {
  const causesByFile = groupDefinedBy(findings, ({ code, file = '' }) => (code in CAUSES ? file : undefined))
  const rootCause = (effect: Finding): Finding | undefined => {
    const cause = causesByFile
      .get(effect.file ?? '')
      ?.find((candidate) => candidate !== effect && CAUSES[candidate.code]!(candidate, effect))
    if (cause === undefined) return undefined
    return rootCause(cause) ?? cause
  }
  const effectsByCause = groupDefinedBy(findings, rootCause)
  const mergedEffects = new Set([...effectsByCause.values()].flat())
  return findings
    .filter((finding) => !mergedEffects.has(finding))
    .map((finding) => withEffects(finding, effectsByCause.get(finding)))
}

function withEffects(cause: Finding, effects: readonly Finding[] | undefined): Finding {
  if (effects === undefined) return cause
  const evidence = { ...cause.evidence, consequences: [...new Set(effects.map(({ code }) => code))] }
  const worst = [cause, ...effects].toSorted(byLevel)[0]!
  if (worst === cause) return { ...cause, evidence }
  const { severity, level, message } = worst
  return { ...cause, severity, level: level!, message: `${cause.message} (${message})`, evidence }
}
