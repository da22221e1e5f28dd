/*
 * Decides whether a client can present an x509 identity. A server accepts any distinguished name in an ACL, but compares
 * it as a string with X500Principal.getName() of the client's certificate (sun.security.x509.AVA.toRFC2253String):
 *
 *   name      = attribute *(("," / "+") attribute)       without spaces, and in the reverse order of the certificate
 *   attribute = keyword "=" (text / hex) / oid "=" hex
 *   hex       = "#" and the DER encoding in lower case
 */

/** The attribute types that Java prints as a keyword, by OID. */
const KEYWORDS: ReadonlyMap<string, string> = new Map([
  ['2.5.4.3', 'CN'],
  ['2.5.4.6', 'C'],
  ['2.5.4.7', 'L'],
  ['2.5.4.8', 'ST'],
  ['2.5.4.9', 'STREET'],
  ['2.5.4.10', 'O'],
  ['2.5.4.11', 'OU'],
  ['0.9.2342.19200300.100.1.1', 'UID'],
  ['0.9.2342.19200300.100.1.25', 'DC'],
])

const EMAIL_OID = '1.2.840.113549.1.9.1'
const IA5_STRING = 0x16
/** The longest value whose length DER encodes in one byte. */
const MAX_SHORT_LENGTH = 127
const OID = /^[0-2](\.(0|[1-9]\d*))+$/
const HEX = /^#([0-9a-f]{2}){2,}$/
/** The DER tags of the string types that Java prints as text. */
const STRING_TAG = /^#(0c|13|14|16|1b|1e)/
/** A space before the type, or next to its equals sign. */
const STRAY_SPACE = /^\s|^[^=]*(\s=|=\s)/
/** A comma or plus sign that is not escaped: an even number of backslashes precedes it. */
const SEPARATOR = /(?<=(?<!\\)(?:\\\\)*)[,+]/
/** Captures a run of escaped bytes in hexadecimal, or one escaped character. */
const ESCAPE_OR_TRAILING_SPACE = /((?:\\[0-9a-f]{2})+)|\\(.)| +$/gis
const EMAIL_KEYWORD = /^e(mail(address)?)?$/i
const SPECIAL_CHARACTER = /[,=+<>#;"\\]/g
const OUTER_BLANKS = /^[ \r]+|[ \r]+$/g

export const SUBJECT_COMMAND = 'openssl x509 -noout -subject -nameopt RFC2253,-esc_msb -in CERTIFICATE'

/** Returns why no certificate has this subject. A name without "=" is left to the server, which may have a custom provider. */
export function subjectFault(name: string): string | undefined {
  if (!name.includes('=')) return undefined
  if (/^subject\s*=/.test(name)) return 'leave out "subject="'
  const attributes = splitAttributes(name)
  const hasSpaces = attributes.some((attribute) => STRAY_SPACE.test(attribute))
  // Removing the spaces may not be enough, so no corrected name is offered.
  if (hasSpaces || name.startsWith('/')) return 'expected RFC 2253 form, such as CN=app,OU=billing,O=Example'
  return attributes.map(attributeFault).find((fault) => fault !== undefined)
}

/**
 * Whether the name ends with its CN, which suggests the order of the certificate instead of the reverse order of RFC
 * 2253. This is only a suspicion, because some certificates do have such a name.
 */
export function looksReversed(name: string): boolean {
  const attributes = splitAttributes(name)
  return attributes.at(-1)!.startsWith('CN=') && !attributes[0]!.startsWith('CN=')
}

const splitAttributes = (name: string): readonly string[] => name.split(SEPARATOR)

/** Returns how to correct an attribute, or undefined if it is written as Java prints it. */
function attributeFault(attribute: string): string | undefined {
  const [, type, value = ''] = /^([^=]+)=(.*)$/s.exec(attribute) ?? []
  if (type === undefined || value.startsWith('"')) {
    return 'expected TYPE=VALUE without quotes, and "\\" before a comma or plus sign in a value'
  }
  const keyword = KEYWORDS.get(type) ?? [...KEYWORDS.values()].find((candidate) => candidate === type.toUpperCase())
  if (keyword === undefined) return nonKeywordFault(type, value)
  if (value.startsWith('#') && STRING_TAG.test(value)) return `write the value of ${keyword} as text`
  const canonicalForm = `${keyword}=${HEX.test(value) ? value : escapeValue(unescapeValue(value))}`
  return canonicalForm === attribute ? undefined : `write ${attribute} as ${canonicalForm}`
}

/** A type without a keyword must be written as OID=#hex. For a short email address, the advice includes that form. */
function nonKeywordFault(type: string, value: string): string | undefined {
  if (OID.test(type) && HEX.test(value)) return undefined
  if (OID.test(type) && HEX.test(value.toLowerCase())) return `write the value of ${type} in lower case`
  const text = Buffer.from(unescapeValue(value))
  const isEmail = type === EMAIL_OID || EMAIL_KEYWORD.test(type)
  if (!isEmail || text.length > MAX_SHORT_LENGTH) {
    return `write ${type} as OID=#hex in lower case, which openssl prints with -nameopt RFC2253,oid,dump_all`
  }
  const encoded = Buffer.concat([Buffer.of(IA5_STRING, text.length), text])
  return `write ${type}=${value} as ${EMAIL_OID}=#${encoded.toString('hex')}`
}

/** Resolves the escapes, and drops unescaped spaces at the end, which do not belong to the value. */
function unescapeValue(value: string): string {
  return value.replace(ESCAPE_OR_TRAILING_SPACE, (_, bytes?: string, character = '') =>
    bytes === undefined ? character : Buffer.from(bytes.replaceAll('\\', ''), 'hex').toString(),
  )
}

function escapeValue(text: string): string {
  return text
    .replace(SPECIAL_CHARACTER, '\\$&')
    .replaceAll('\0', '\\00')
    .replace(OUTER_BLANKS, (blanks) => blanks.replace(/[ \r]/g, '\\$&'))
}
