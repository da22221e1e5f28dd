/*
 * A JAAS login configuration (sun.security.provider.ConfigFile).
 *
 *   file    = section*
 *   section = name "{" module* "}" ";"
 *   module  = class ("required" | "requisite" | "sufficient" | "optional") (key "=" value)* ";"
 *   value   = word | string in double or single quotes, with the escapes of java.io.StreamTokenizer
 *
 * Comments are those of Java. Unless it is strict, this parser also accepts `#` comments, unquoted paths and numbers, and a
 * missing semicolon next to a closing brace. Errors never quote the input, because any token may be a password.
 */

import { JaasSyntaxError, Tokens } from './jaas-tokens.ts'

export interface JaasModule {
  readonly className: string
  readonly options: ReadonlyMap<string, string>
  readonly line: number
}

export type JaasFile =
  { readonly sections: ReadonlyMap<string, readonly JaasModule[]> } | { readonly error: string; readonly line: number }

export function parseJaas(text: string, isStrict = false): JaasFile {
  try {
    return { sections: readSections(new Tokens(text, isStrict)) }
  } catch (error) {
    if (error instanceof JaasSyntaxError) return { error: error.message, line: error.line }
    throw error
  }
}

function readSections(tokens: Tokens): ReadonlyMap<string, readonly JaasModule[]> {
  const sections = new Map<string, readonly JaasModule[]>()
  while (!tokens.skip('end')) {
    const { text: name, line } = tokens.expect('a section name', 'word', 'string')
    tokens.expect('"{" after the section name', '{')
    const modules: JaasModule[] = []
    while (!tokens.skip('}')) modules.push(readModule(tokens))
    if (!tokens.skip(';') && tokens.isStrict) throw new JaasSyntaxError('expected ";" after the section', line)
    if (sections.has(name)) throw new JaasSyntaxError('a section with this name is already defined', line)
    sections.set(name, modules)
  }
  return sections
}

function readModule(tokens: Tokens): JaasModule {
  const { text: className, line } = tokens.expect('a login module or "}"', 'word', 'string')
  const expectedFlag = 'required, requisite, sufficient or optional after the login module'
  const flag = tokens.expect(expectedFlag, 'word', 'string')
  if (!/^(required|requisite|sufficient|optional)$/i.test(flag.text)) {
    throw new JaasSyntaxError(`expected ${expectedFlag}`, flag.line)
  }
  const options = new Map<string, string>()
  while (!tokens.skip(';')) {
    const endsWithoutSemicolon = !tokens.isStrict && tokens.next.kind === '}'
    if (endsWithoutSemicolon) break
    const key = tokens.expect('an option or ";"', 'word', 'string')
    tokens.expect('"=" after the option name', '=')
    options.set(key.text, tokens.expect('a value after "="', 'word', 'string').text)
  }
  return { className, options, line }
}
