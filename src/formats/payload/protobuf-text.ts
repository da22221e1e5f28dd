/*
 * The subset of the Protocol Buffers text format that BookKeeper writes.    com.google.protobuf.TextFormat
 *
 *   message => (NAME ':' scalar | NAME ':'? '{' message '}')*
 *   scalar  => a number, the name of an enum value, or a quoted string with C escapes
 */

/** The values of each field. A scalar is a Latin-1 string, so that it has one character for each byte. */
export type TextMessage = ReadonlyMap<string, readonly (string | TextMessage)[]>

const MESSAGE_START = /:?\s*(\{)/.source
const QUOTED_SCALAR = /"([^"\\\n]*(?:\\.[^"\\\n]*)*)"/.source
const BARE_SCALAR = /([\w.+-]+)/.source
const FIELD = String.raw`(\w+)\s*(?:${MESSAGE_START}|:\s*(?:${QUOTED_SCALAR}|${BARE_SCALAR}))`
/** A field, a closing brace, or the end of the text. */
const TOKEN = new RegExp(String.raw`\s*(?:${FIELD}|(\})|$)`, 'y')

const ESCAPE_SEQUENCE = /\\(?:([0-7]{1,3})|x([0-9a-f]{1,2})|(.))/gi
const ESCAPES: Readonly<Record<string, string>> = { a: '\x07', b: '\b', f: '\f', n: '\n', r: '\r', t: '\t', v: '\v' }

/** Returns null for malformed text. */
export function parseTextMessage(bytes: Uint8Array): TextMessage | null {
  const text = Buffer.from(bytes).toString('latin1')
  const messageStack: Map<string, (string | TextMessage)[]>[] = [new Map()]
  TOKEN.lastIndex = 0
  for (let token = TOKEN.exec(text); token !== null; token = TOKEN.exec(text)) {
    const [, name, openingBrace, quotedScalar, bareScalar, closingBrace] = token
    const message = messageStack.at(-1)!
    if (openingBrace !== undefined) {
      const nestedMessage = new Map()
      message.getOrInsertComputed(name!, () => []).push(nestedMessage)
      messageStack.push(nestedMessage)
    } else if (name !== undefined) {
      message.getOrInsertComputed(name, () => []).push(bareScalar ?? unescapeString(quotedScalar!))
    } else if (closingBrace !== undefined && messageStack.length > 1) {
      messageStack.pop()
    } else {
      // This is either the end of the text, where every message must be closed, or a closing brace without a message.
      const isComplete = closingBrace === undefined && messageStack.length === 1
      return isComplete ? message : null
    }
  }
  return null
}

function unescapeString(text: string): string {
  return text.replace(ESCAPE_SEQUENCE, (_, octal?: string, hex?: string, char?: string) => {
    if (octal !== undefined) return String.fromCharCode(Number.parseInt(octal, 8))
    if (hex !== undefined) return String.fromCharCode(Number.parseInt(hex, 16))
    return ESCAPES[char!] ?? char!
  })
}

/**
 * The scalar values of a field. Any field may be repeated, so the result is a list, which is empty for an absent one.
 */
export function bytesField(message: TextMessage, name: string): readonly Buffer[] {
  const scalars = (message.get(name) ?? []).filter((value) => typeof value === 'string')
  return scalars.map((scalar) => Buffer.from(scalar, 'latin1'))
}

export function stringField(message: TextMessage, name: string): readonly string[] {
  return bytesField(message, name).map(String)
}

export function messageField(message: TextMessage, name: string): readonly TextMessage[] {
  return (message.get(name) ?? []).filter((value) => typeof value !== 'string')
}
