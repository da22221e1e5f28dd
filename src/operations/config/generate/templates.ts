/* Loads templates. The user's files in ~/.config/zkops/templates override the package's templates/ directory. */

import { existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { createWriteChange, diffOf, draftOf, type PlannedFiles } from '../../../change/files/write.ts'
import { ZkopsError } from '../../../support/errors.ts'
import { LIMITS, readTextFile } from '../../../support/limits.ts'
import { packageRoot } from '../../../support/package-root.ts'
import { renderTemplate } from '../../../support/template.ts'
import { homeDirectory } from '../../../support/user.ts'

/** The directory of the user's templates: `zkops/templates` in XDG_CONFIG_HOME. */
function userTemplates(): string {
  return join(process.env.XDG_CONFIG_HOME || join(homeDirectory(), '.config'), 'zkops/templates')
}

export const EXTRAS = ['compose', 'kubernetes', 'prometheus', 'nagios', 'cron', 'timer'] as const
/** The purposes of the scheduled jobs, for --jobs. */
export const JOB_KINDS = ['backup', 'health', 'purge'] as const
/** The template directories that config generate reads. */
const KINDS = ['config', 'profiles', 'container', ...EXTRAS]

export interface Template {
  /** The path relative to the templates directory. */
  readonly name: string
  readonly file: string
  /** True if a user-provided file overrides the packaged template. */
  readonly own: boolean
}

export interface TemplatesResult {
  readonly userFolder: string
  readonly templates: readonly Template[]
}

export function listTemplates(): TemplatesResult {
  const userDirectory = userTemplates()
  const names = KINDS.flatMap((kind) => templateNames(kind).map((name) => `${kind}/${name}`))
  const templates = names.map((name) => {
    const file = templateFile(name)!
    return { name, file, own: file.startsWith(userDirectory) }
  })
  return { userFolder: userDirectory, templates }
}

/** Copies the active templates to a directory for editing. Throws `input.*`. */
export function planEject(output: string): PlannedFiles {
  const { templates } = listTemplates()
  const drafts = templates.flatMap(
    ({ name, file }) => draftOf(join(output, name), readTextFile(file, LIMITS.template)) ?? [],
  )
  const base = { templates: templates.map(({ name }) => name) }
  return { change: createWriteChange('config templates', drafts, base, output, []), diffs: drafts.flatMap(diffOf) }
}

const templateRoots = () => [userTemplates(), join(packageRoot(), 'templates')]

/** Resolves a template name such as `config/java.env` to its file, or to undefined if there is none. */
export function templateFile(name: string): string | undefined {
  return templateRoots()
    .map((directory) => join(directory, name))
    .find((file) => existsSync(file))
}

export function templateNames(directory: string): readonly string[] {
  const names = templateRoots().flatMap((root) => {
    const path = join(root, directory)
    return existsSync(path) ? readdirSync(path) : []
  })
  return [...new Set(names)].sort()
}

/** Matches a text placeholder that is a complete, unquoted YAML value. */
const TEXT_SCALAR = /(?<=: |- |\[)\{\{\s*(name|host|sum)\s*\}\}(?=\]|$| #)/gm
/** Matches text that YAML 1.1 may read as a boolean, null, number or date. */
const AMBIGUOUS_SCALAR = /^(y|n|yes|no|on|off|true|false|null|[\d.-].*)$/i

/** Quoting here instead of in the templates also protects ejected copies. */
function quoteScalars(template: string, values: Readonly<Record<string, string | number>>): string {
  return template.replace(TEXT_SCALAR, (placeholder, name: string) =>
    AMBIGUOUS_SCALAR.test(String(values[name])) ? `"${placeholder}"` : placeholder,
  )
}

/** In one release, install.sh had this comment in place of the line that installs the unit. */
const LOST_UNIT = /^# This file allows one start without data\. The server removes it\.\n(?=systemctl daemon-reload$)/m

/** Repairs copies that were ejected from that release, unless the user has already fixed them. */
function withUnitInstalled(template: string): string {
  if (template.includes('/systemd/')) return template
  return template.replace(LOST_UNIT, "install -m 644 '{{unit}}' /etc/systemd/system\n")
}

function prepareTemplate(name: string, template: string, values: Readonly<Record<string, string | number>>): string {
  if (name === 'config/install.sh') return withUnitInstalled(template)
  return /\.ya?ml$/.test(name) ? quoteScalars(template, values) : template
}

/** A template that an earlier release ejected lacks the placeholders that were added since. Throws `input.*`. */
export function hasPlaceholder(name: string, placeholder: string): boolean {
  return verbatim(name).includes(`{{${placeholder}}}`)
}

/** For a file without placeholders, in which braces belong to another program. Throws `input.*`. */
export function verbatim(name: string): string {
  return readTextFile(templateFile(name)!, LIMITS.template)
}

/** Throws `input.*` when a template cannot be read or its placeholders do not match the values. */
export function rendered(name: string, values: Readonly<Record<string, string | number>>): string {
  const file = templateFile(name) ?? join(packageRoot(), 'templates', name)
  const text = readTextFile(file, LIMITS.template)
  try {
    const allowUnused = file.startsWith(userTemplates())
    return renderTemplate(prepareTemplate(name, text, values), values, allowUnused)
  } catch (error) {
    throw new ZkopsError('input.malformed', `${file}: ${(error as Error).message}`, {
      file,
      hint: 'Compare the template with the bundled one of the same name, or remove it to use the bundled one.',
    })
  }
}
