/* Credentials in Solr's security.json, solr.xml and config sets. */
import { isCredentialName } from '../../../support/secrets.ts'
import {
  hasCredential,
  hasInlineCredential,
  hasLiteralValue,
  hasText,
  jsonVerdict,
  parseSettings,
  type SettingRule,
  type Verdict,
} from './settings.ts'

/** The top-level sections of security.json. The section with the empty name holds the version. */
const KNOWN_SECTIONS: readonly string[] = ['authentication', 'authorization', 'auditlogging', '']

/** Returns true for a credential, false for a harmless setting, and undefined to apply the general rules. */
const securityRule: SettingRule = (name, value) => {
  // The keys of this object are user names, so they must not be mistaken for the names of credentials.
  if (name === 'user-role') return false
  // These are the symmetric key and the private exponent of a JSON Web Key.
  return name === 'k' || name === 'd' ? hasText(value) : undefined
}

/** Whether security.json contains a credential. Text in an unknown section makes it `unparsable`. */
export function securityVerdict(text: string): Verdict {
  const settings = parseSettings(text)
  if (settings === null) return 'unparsable'
  if (hasCredential(settings, securityRule)) return true
  const hasUnknownSection = Object.entries(settings).some(
    ([name, value]) => !KNOWN_SECTIONS.includes(name) && hasText(value),
  )
  return hasUnknownSection ? 'unparsable' : false
}

/** Each pattern captures a name and a value. An element's value is its CDATA or, in a third group, its text. */
const XML_SETTINGS: readonly RegExp[] = [
  // NAME="VALUE" and NAME='VALUE'
  /\s([\w.:-]+)\s*=\s*"([^"]*)/g,
  /\s([\w.:-]+)\s*=\s*'([^']*)/g,
  // <NAME>VALUE
  /<([\w.:-]+)(?:\s[^<>]*)?(?<!\/)>\s*(?:<!\[CDATA\[(.*?)(?:\]\]>|$)|([^<]*))/gs,
  // <str name="NAME">VALUE
  /\sname\s*=\s*["']([^"'<>]*)["'][^<>]*(?<!\/)>\s*(?:<!\[CDATA\[(.*?)(?:\]\]>|$)|([^<]*))/gs,
  // <property name="NAME" value="VALUE"
  /\sname\s*=\s*["']([^"'<>]*)["']\s+value\s*=\s*["']([^"']*)/g,
]
const PROPERTY = /^[ \t#]*([\w.-]+)[ \t]*[=:](.*)$/gm
const CONFIG_EXTENSION = /\.(xml|json|properties)(?![\w./-])/i
/** The byte order mark of UTF-16 is decoded as two replacement characters. */
const XML_DOCUMENT = /^\uFFFD{0,2}<.*>$/s

/**
 * Whether an XML, JSON or properties file contains a credential. Comments are searched too, because a password that was
 * commented out is still readable.
 */
export function configVerdict(text: string, path: string): Verdict {
  const [, extension] = CONFIG_EXTENSION.exec(path) ?? []
  if (extension === undefined) return false
  if (extension.toLowerCase() === 'properties') return hasSecretSetting(text, [PROPERTY])
  // A config set can contain any JSON, such as a list of stop words, so the text is wrapped in an object.
  if (extension.toLowerCase() === 'json') return jsonVerdict(`{"":${text}}`, managedResourceRule)
  // Removing the zero bytes turns UTF-16 markup into ASCII.
  const xml = text.replaceAll('\0', '').trim()
  if (hasSecretSetting(xml, XML_SETTINGS)) return true
  return XML_DOCUMENT.test(xml) ? false : 'unparsable'
}

/** The keys of managed synonyms are ordinary words, so they are exempt. The general rules apply to everything else. */
const managedResourceRule: SettingRule = (name) => (name === 'managedMap' ? false : undefined)

function hasSecretSetting(text: string, patterns: readonly RegExp[]): boolean {
  const isSecret = ([, name, value, elementText]: RegExpMatchArray): boolean =>
    isCredentialName(name!) && hasLiteralValue(value ?? elementText ?? '')
  return patterns.some((pattern) => [...text.matchAll(pattern)].some(isSecret)) || hasInlineCredential(text)
}
