/* Parses the YAML of an inventory into plain values and their line numbers. */
import {
  type Document,
  isAlias,
  isMap,
  isScalar,
  isSeq,
  Lexer,
  LineCounter,
  type Node,
  Parser,
  parseDocument,
  visit,
} from 'yaml'

/** Allows ordinary use of anchors, but not a "billion laughs" expansion. */
const MAX_ALIASES = 100
/** An inventory has eight levels. The YAML parser recurses for each, and a stack overflow can end the process. */
const MAX_DEPTH = 100

export type YamlPath = readonly (string | number)[]

export interface YamlText {
  readonly document: Document
  readonly value: unknown
  /** Returns the 1-based line of a field, or of its nearest ancestor that is present in the file. */
  lineOf(path: YamlPath): number
}

export interface YamlError {
  readonly error: string
  readonly line: number | null
}

export function readYaml(source: string): YamlText | YamlError {
  // A carriage return without a line feed also counts as a line break.
  const text = source.replace(/\r(?!\n)/g, '\n')
  if (isTooDeep(text)) return { error: 'the document is nested too deeply', line: null }

  const lineCounter = new LineCounter()
  const lineAt = (offset: number) => lineCounter.linePos(offset).line
  const document = parseDocument(text, {
    lineCounter,
    merge: true,
    prettyErrors: false,
    logLevel: 'error',
    // The library's duplicate check takes quadratic time, so `findDuplicateKeyOffset` replaces it.
    uniqueKeys: false,
  })
  const [error] = document.errors
  if (error !== undefined) return findPasteError(text) ?? { error: firstLine(error), line: lineAt(error.pos[0]) }
  const duplicateOffset = findDuplicateKeyOffset(document)
  if (duplicateOffset !== undefined) return { error: 'Map keys must be unique', line: lineAt(duplicateOffset) }

  keepReleasesAsText(document)
  try {
    const value: unknown = document.toJS({ maxAliasCount: MAX_ALIASES })
    return { document, value, lineOf: (path) => lineAt(findPathOffset(document, path)) }
  } catch (thrown) {
    // Causes: too many aliases, an unresolved alias, or a merge key (<<) whose value is not a mapping.
    return { error: firstLine(thrown as Error), line: null }
  }
}

/** Detects artifacts of pasting from a web page, which the parser's error message does not identify. */
function findPasteError(text: string): YamlError | undefined {
  for (const [i, line] of text.split('\n').entries()) {
    if (line.startsWith('```')) return { error: 'a Markdown code fence is not YAML; remove it', line: i + 1 }
    // A non-breaking space is allowed in a comment or a quoted string, so the search ends at "#" or a quote.
    if (/^[^#"']*\u00a0/.test(line)) {
      return { error: 'a non-breaking space (U+00A0) must be replaced with a space', line: i + 1 }
    }
  }
  return undefined
}

/** YAML reads `zookeeper: 3.10` as the number 3.1, and 4.0 as 4, so such values are replaced with their source text. */
function keepReleasesAsText(document: Document): void {
  visit(document, {
    Pair(_, { key, value }) {
      const isRelease = isScalar(key) && key.value === 'zookeeper' && isScalar(value)
      if (isRelease && /^(\d+\.\d\d|[4-9]\.\d)$/.test(value.source ?? '')) value.value = value.source
    },
  })
}

function isTooDeep(text: string): boolean {
  const parser = new Parser()
  for (const lexeme of new Lexer().lex(text)) {
    // The parser advances only while its tokens are consumed.
    for (const _ of parser.next(lexeme));
    if (parser.stack.length > MAX_DEPTH) return true
  }
  return false
}

/** Returns the offset of a duplicate key, or undefined if there is none. The merge key (<<) may be repeated. */
function findDuplicateKeyOffset(document: Document): number | undefined {
  let duplicateOffset: number | undefined
  visit(document, {
    Map(_, { items }) {
      const seenKeys = new Set<unknown>()
      for (const { key } of items) {
        const name = isScalar(key) ? key.value : key
        if (seenKeys.has(name) && name !== '<<') {
          duplicateOffset = nodeStartOffset(key)
          return visit.BREAK
        }
        seenKeys.add(name)
      }
      return undefined
    },
  })
  return duplicateOffset
}

function firstLine({ message }: Error): string {
  return message.split('\n', 1)[0]!
}

/** The offset in the text of the field at `path`, or of its nearest ancestor that is present. */
function findPathOffset(document: Document, path: YamlPath): number {
  let node: unknown = document.contents
  let offset = nodeStartOffset(node) ?? 0
  for (const step of path) {
    if (isAlias(node)) node = node.resolve(document)
    if (isMap(node)) {
      const pair = node.items.find(({ key }) => isScalar(key) && String(key.value) === String(step))
      if (pair === undefined) break
      offset = nodeStartOffset(pair.key) ?? offset
      node = pair.value
    } else if (isSeq(node)) {
      node = node.items[Number(step)]
      offset = nodeStartOffset(node) ?? offset
    } else {
      break
    }
  }
  return offset
}

function nodeStartOffset(node: unknown): number | undefined {
  return (node as Node | null | undefined)?.range?.[0]
}
