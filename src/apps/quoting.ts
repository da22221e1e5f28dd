/* Quotes untrusted names in the commands that findings suggest. */

import { quoted } from '../support/shell-words.ts'

/** Printed commands must interpolate znode names and values through a template. */
type Template = (parts: TemplateStringsArray, ...values: readonly string[]) => string

function template(quote: (value: string) => string): Template {
  return (parts, ...values) => parts.reduce((text, part, index) => text + quote(values[index - 1]!) + part)
}

/** Each value becomes one word of a POSIX shell. */
export const shell: Template = template(quoted)

/** Each value becomes a string literal of ClickHouse's SQL. */
export const sql: Template = template((text) => `'${text.replaceAll(/['\\]/g, '\\$&')}'`)
