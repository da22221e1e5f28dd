/* Credentials in settings: a value under a name such as `password`, or one inside a URL or connection string. */
import { isRecord } from '../../../support/is-record.ts'
import { isCredentialName, SECRET_PARAMETER } from '../../../support/secrets.ts'
import { parseJson } from '../json.ts'

/** Whether a value contains a credential; `unparsable` if it does not have its application's format. */
export type Verdict = boolean | 'unparsable'

const BLANK_OR_VARIABLE = /^\s*(\$\{[^:}]*:?\}\s*)?$/

/** False for blank text and for a reference to a variable without a default, such as `${db.password}`. */
export function hasLiteralValue(text: string): boolean {
  return !BLANK_OR_VARIABLE.test(text)
}

/** What precedes the password in `scheme://user:password@`, and in Oracle's `jdbc:oracle:thin:user/password@`. */
const URL_USER = /:\/\/[^\s/@:"'<]{0,200}:/
const ORACLE_USER = /:(?:thin|oci8?):[^\s/@:"'<]{1,200}\//
/** Both of these patterns capture the password. */
const USER_INFO = new RegExp(String.raw`(?:${URL_USER.source}|${ORACLE_USER.source})([^\s/@"'<]{1,500})@`, 'g')
const PARAMETER = new RegExp(String.raw`${SECRET_PARAMETER}=["']?([^\s;&"'<]*)`, 'gi')

/** Such as `mysql://user:PASSWORD@host` and `…;password=PASSWORD`. */
export function hasInlineCredential(text: string): boolean {
  return [USER_INFO, PARAMETER].some((pattern) =>
    [...text.matchAll(pattern)].some((match) => hasLiteralValue(match[1]!)),
  )
}

/** Returns null unless the text is a JSON object. */
export function parseSettings(text: string): Readonly<Record<string, unknown>> | null {
  const value = parseJson(text)?.value
  return isRecord(value) ? value : null
}

/** Whether a JSON value contains a string that is not blank. */
export function hasText(value: unknown): boolean {
  if (typeof value === 'string') return hasLiteralValue(value)
  return typeof value === 'object' && value !== null && Object.values(value).some(hasText)
}

/** An application-specific rule for one setting. If it returns undefined, the general rules apply. */
export type SettingRule = (name: string, value: unknown) => boolean | undefined

export function hasCredential(settings: unknown, rule?: SettingRule): boolean {
  if (typeof settings === 'string') return hasInlineCredential(settings)
  if (typeof settings !== 'object' || settings === null) return false
  return Object.entries(settings).some(([name, value]) => {
    const ruleVerdict = rule?.(name, value)
    if (ruleVerdict !== undefined) return ruleVerdict
    return isCredentialName(name) ? hasText(value) : hasCredential(value, rule)
  })
}

export function jsonVerdict(text: string, rule?: SettingRule): Verdict {
  const settings = parseSettings(text)
  return settings === null ? 'unparsable' : hasCredential(settings, rule)
}
