/* Interprets a JVM command line: properties, memory sizes, and flags that prevent Java from starting. */
import type { Field, SourceLine } from './expansion.ts'
import type { Diagnostic } from './shell.ts'

export interface JvmFlag {
  readonly value: string
  readonly line: number
  /** Present if the flag is set in a file other than the main one. */
  readonly file?: string
}

export interface UnknownFlag extends Diagnostic {
  /** The affected flags start with this text. It is empty when any flag may be affected. */
  readonly prefix: string
}

export const mayBeAnyFlag = ({ prefix }: UnknownFlag): boolean => prefix === ''

export interface RemovedFlag extends SourceLine {
  readonly option: string
  /** The first Java version that is known to reject it. */
  readonly since: number
}

export interface JvmFlags {
  /** `-D` properties by name; the last wins. */
  readonly properties: ReadonlyMap<string, JvmFlag>
  /** Null means unset, invalid or unknown. */
  readonly heapBytes: number | null
  readonly startHeapBytes: number | null
  readonly directBytes: number | null
  /** Every other flag. */
  readonly others: readonly string[]
  readonly unknown: readonly UnknownFlag[]
  /** Reasons why Java does not start. */
  readonly fatal: readonly Diagnostic[]
  /** Options with which newer Java versions do not start. */
  readonly removed: readonly RemovedFlag[]
}

const SIZE_FLAG = /^(?:-Xm[xsn]|-Xss|-XX:(?:MaxDirectMemory|MaxHeap|InitialHeap|MaxMetaspace)Size=)/
const ALIASES: Readonly<Record<string, string>> = { '-XX:MaxHeapSize=': '-Xmx', '-XX:InitialHeapSize=': '-Xms' }
const TAKES_ARGUMENT =
  /^(?:-cp|-classpath|-p|--(?:add-\w+|[\w-]+-path|patch-module|limit-modules|enable-native-access))$/
const MEMORY_FLAGS = ['-Xmx', '-Xms', '-XX:MaxDirectMemorySize=']
/** At least three characters after the dash, but neither a property nor a bare `-XX:`. */
const IDENTIFIABLE_OPTION = /^-(?!D|XX:$).{3}/
/** A carriage return on its own, or after a switch or a number. In other options it becomes a part of the value. */
const BROKEN_BY_CARRIAGE_RETURN = /^(?:-XX:[+-]\w+|-XX:\w+=\d+[kmg]?|-server|-ea)?\r+$/i
const UNITS: Readonly<Record<string, number>> = { '': 1, k: 2 ** 10, m: 2 ** 20, g: 2 ** 30, t: 2 ** 40 }
const MIN_HEAP_BYTES = 2 ** 21

/**
 * Each field is one argument after shell expansion. One that depends on a condition or an unknown value is not
 * `certain`, and only its `prefix` is known: `-Xmx$HEAP` sets the heap, but to an unknown size.
 */
export function interpretFlags(mainFile: string, fields: readonly Field[]): JvmFlags {
  const { fieldsByName, others, unknown, fatal } = classifyFields(fields)

  const properties = new Map<string, JvmFlag>()
  const sizes = new Map<string, number | undefined>()
  for (const [name, field] of fieldsByName) {
    const { text } = field
    if (!field.certain) {
      unknown.push(unknownFlag(field, name))
    } else if (name.startsWith('-D')) {
      properties.set(name.slice('-D'.length, -'='.length), propertyFlag(name, field, mainFile))
    } else if (MEMORY_FLAGS.includes(name)) {
      sizes.set(name, javaSize(text))
    } else {
      others.push(text)
    }
  }

  const heapBytes = sizes.get('-Xmx') ?? null
  const startHeapBytes = sizes.get('-Xms') ?? null
  const directBytes = sizes.get('-XX:MaxDirectMemorySize=') ?? null
  const mayBeOverridden = unknown.some(mayBeAnyFlag)
  if (heapBytes !== null && !mayBeOverridden) fatal.push(...heapErrors(fieldsByName, heapBytes, startHeapBytes))
  return { properties, heapBytes, startHeapBytes, directBytes, others, unknown, fatal, removed: removedFlags(fields) }
}

function propertyFlag(name: string, { text, file, line }: Field, mainFile: string): JvmFlag {
  const value = text.slice(name.length)
  return file === mainFile ? { value, line } : { value, line, file }
}

interface ClassifiedFields {
  /** The last property or size flag of each name. */
  readonly fieldsByName: ReadonlyMap<string, Field>
  readonly others: string[]
  readonly unknown: UnknownFlag[]
  readonly fatal: Diagnostic[]
}

function classifyFields(fields: readonly Field[]): ClassifiedFields {
  const fieldsByName = new Map<string, Field>()
  const others: string[] = []
  const unknown: UnknownFlag[] = []
  const fatal: Diagnostic[] = []
  for (const [i, field] of fields.entries()) {
    const { text, file, line, certain } = field
    const isArgument = TAKES_ARGUMENT.test(fields[i - 1]?.text ?? '')
    const startupError = certain && !isArgument ? rejection(text) : undefined
    if (startupError !== undefined) fatal.push({ file, line, ...startupError })

    const name = nameOf(field)
    if (name !== undefined) fieldsByName.set(name, field)
    else if (isArgument || isOtherOption(field)) others.push(text)
    else if (startupError === undefined) unknown.push(unknownFlag(field, optionPrefix(field)))
  }
  return { fieldsByName, others, unknown, fatal }
}

/** An uncertain field counts only if its known start is long enough to identify an option. */
function isOtherOption({ certain, text, prefix }: Field): boolean {
  return certain ? text.startsWith('-') : IDENTIFIABLE_OPTION.test(prefix)
}

const optionPrefix = ({ prefix }: Field): string => (prefix.startsWith('-') ? prefix : '')

function heapErrors(
  fieldsByName: ReadonlyMap<string, Field>,
  heapBytes: number,
  startHeapBytes: number | null,
): readonly Diagnostic[] {
  const { file, line, text } = fieldsByName.get('-Xmx')!
  if (heapBytes < MIN_HEAP_BYTES) return [{ file, line, message: `${text} is a heap of only ${heapBytes} bytes` }]
  if (heapBytes < (startHeapBytes ?? 0)) {
    return [{ file, line, message: `${fieldsByName.get('-Xms')!.text} exceeds ${text}` }]
  }
  return []
}

function removedFlags(fields: readonly Field[]): readonly RemovedFlag[] {
  const lastIgnoreSwitch = fields.findLast(({ text }) => /^-XX:[+-]IgnoreUnrecognizedVMOptions$/.test(text))
  const ignoresUnknownOptions = lastIgnoreSwitch?.text.includes('+')
  if (ignoresUnknownOptions) return []
  return fields.flatMap(({ text, file, line, certain }) => {
    const since = certain && text.startsWith('-') ? rejectedSince(text) : undefined
    return since === undefined ? [] : { file, line, option: text, since }
  })
}

/** Returns the part of a property or size flag that precedes its value, such as `-Djute.maxbuffer=` or `-Xmx`. */
function nameOf({ prefix, text }: Field): string | undefined {
  const size = SIZE_FLAG.exec(prefix)?.[0]
  if (size !== undefined) return ALIASES[size] ?? size
  // A fully known `-Dname` without a value is the same as `-Dname=`.
  const knownText = prefix === text ? `${text}=` : prefix
  return /^-D[^=]+=/.exec(knownText)?.[0]
}

function unknownFlag({ file, line }: Field, prefix: string): UnknownFlag {
  const subject = prefix === '' ? 'part of the flags' : prefix.replace(/=$/, '')
  return { file, line, prefix, message: `${subject} depends on a condition, a command or the environment` }
}

/** Returns why Java rejects an argument. A stray word is not quoted, because it may be part of a password. */
function rejection(text: string): Pick<Diagnostic, 'message' | 'isLineEnding'> | undefined {
  const badSize = SIZE_FLAG.test(text) && javaSize(text) === undefined
  if (text.includes('\r') && (badSize || BROKEN_BY_CARRIAGE_RETURN.test(text))) {
    const message = `the argument ${JSON.stringify(text)} contains a carriage return (CRLF line ending)`
    return { message, isLineEnding: true }
  }
  if (badSize) {
    return { message: `invalid size in ${JSON.stringify(text)}: expected an integer with an optional k, m or g suffix` }
  }
  if (/^[-@]/.test(text)) return undefined
  return { message: 'an argument does not start with "-", so Java treats it as the main class' }
}

function javaSize(flag: string): number | undefined {
  const match = /^(\d+|0x[\da-f]+)([kmgt]?)$/i.exec(flag.replace(SIZE_FLAG, ''))
  return match === null ? undefined : Number(match[1]) * UNITS[match[2]!.toLowerCase()]!
}

/** Common options of Java 8, each with the first long-term support version that rejects it. Older ones may only warn. */
const REMOVED: readonly (readonly [java: number, names: RegExp])[] = [
  [11, /^(UseParNewGC|CMSIncremental\w+|UseCMSCompactAtFullCollection|CMSFullGCsBeforeCompaction)$/],
  [11, /^PrintGC(TimeStamps|DateStamps|Cause|Application(Stopped|Concurrent)Time)$/],
  [11, /^Print(TenuringDistribution|HeapAtGC|AdaptiveSizePolicy|ReferenceGC|PromotionFailure|FLSStatistics)$/],
  [11, /^(UseGCLogFileRotation|NumberOfGCLogFiles|GCLogFileSize|ExplicitGCInvokesConcurrentAndUnloadsClasses)$/],
  [11, /^(UseFastAccessorMethods|UseCGroupMemoryLimitForHeap|-Xincgc|-d64)$/],
  [17, /^(UseConcMarkSweepGC|(Use)?CMS\w+|UseParallelOldGC|(Max)?PermSize|AggressiveOpts|PrintSafepointStatistics)$/],
  [21, /^UseBiasedLocking$/],
  [25, /^MaxRAMFraction$/],
]

/** Returns the Java version from which on an option is known to be rejected, or undefined. */
function rejectedSince(option: string): number | undefined {
  const name = /^-XX:[+-]?(\w+)/.exec(option)?.[1] ?? option
  return REMOVED.find(([, names]) => names.test(name))?.[0]
}
