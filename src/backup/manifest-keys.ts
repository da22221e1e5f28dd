/*
 * Tracks the manifest keys that were seen, and which of them an index replaces. Every archiver pass adds a key that
 * remains until `backup expire` runs, so each key is packed into 16 bytes.
 */

const ARCHIVE_KEY = /^manifests\/(\d{8})T(\d{9})Z-([0-9a-f]{8})([0-9a-f]{8})\.archive\.json$/
const ARCHIVE_SUFFIX = '.archive.json'
const WORDS = 4
const MAX_LOAD_FACTOR = 0.8
/** The flags share a word with the date. */
const USED = 1 << 30
const REPLACED = 1 << 29
const DATE = REPLACED - 1

export class ManifestKeys {
  /** Keys that do not have the standard format, and whether each is replaced. */
  readonly #others = new Map<string, boolean>()
  /** An open-addressed table of the date, the time and the two halves of the id. */
  #slots = new Uint32Array(64 * WORDS)
  #count = 0
  /** Most keys that indexes replace have been deleted, and sort before this one. */
  #oldestArchiveKey = '~'

  add(key: string): void {
    if (key < this.#oldestArchiveKey && key.endsWith(ARCHIVE_SUFFIX)) this.#oldestArchiveKey = key
    if (!parse(key)) {
      this.#others.set(key, this.#others.get(key) ?? false)
      return
    }
    if (!insert(this.#slots, parsed, 0)) return
    this.#count++
    if (this.#count * WORDS > this.#slots.length * MAX_LOAD_FACTOR) this.#grow()
  }

  #grow(): void {
    const old = this.#slots
    this.#slots = new Uint32Array(old.length * 2)
    for (let at = 0; at < old.length; at += WORDS) if (old[at] !== 0) insert(this.#slots, old, at)
  }

  /** Ignores a key that was not added, and returns false for it. */
  replace(key: string): boolean {
    if (key < this.#oldestArchiveKey && key.endsWith(ARCHIVE_SUFFIX)) return false
    if (parse(key)) {
      const at = find(this.#slots, parsed, 0)
      if (this.#slots[at] === 0) return false
      this.#slots[at]! |= REPLACED
      return true
    }
    if (!this.#others.has(key)) return false
    this.#others.set(key, true)
    return true
  }

  isReplaced(key: string): boolean {
    if (!parse(key)) return this.#others.get(key) === true
    return (this.#slots[find(this.#slots, parsed, 0)]! & REPLACED) !== 0
  }

  /** The keys that are not replaced, in ascending order. */
  current(): string[] {
    const keys = [...this.#others].flatMap(([key, isReplaced]) => (isReplaced ? [] : [key]))
    const slots = this.#slots
    const digits = (value: number, length: number, radix = 10): string => value.toString(radix).padStart(length, '0')
    for (let at = 0; at < slots.length; at += WORDS) {
      if ((slots[at]! & (USED | REPLACED)) !== USED) continue
      const id = digits(slots[at + 2]!, 8, 16) + digits(slots[at + 3]!, 8, 16)
      keys.push(`manifests/${digits(slots[at]! & DATE, 8)}T${digits(slots[at + 1]!, 9)}Z-${id}.archive.json`)
    }
    return keys.sort()
  }
}

const parsed = new Uint32Array(WORDS)

/** Fills `parsed`, or returns false if the key does not have the standard format. */
function parse(key: string): boolean {
  const parts = ARCHIVE_KEY.exec(key)
  if (parts === null) return false
  parsed[0] = Number.parseInt(parts[1]!, 10) | USED
  parsed[1] = Number.parseInt(parts[2]!, 10)
  parsed[2] = Number.parseInt(parts[3]!, 16)
  parsed[3] = Number.parseInt(parts[4]!, 16)
  return true
}

/** Returns the offset of the slot that holds the key at `from` in `words`, or of the free slot for that key. */
function find(slots: Uint32Array, words: Uint32Array, from: number): number {
  const mask = slots.length - WORDS
  const hash = Math.imul(words[from + 1]! ^ words[from + 2]! ^ words[from + 3]!, 0x9e3779b1)
  for (let at = (hash >>> 4) & mask; ; at = (at + WORDS) & mask) {
    if (slots[at] === 0) return at
    let same = ((slots[at]! ^ words[from]!) & DATE) === 0
    for (let i = 1; same && i < WORDS; i++) same = slots[at + i] === words[from + i]
    if (same) return at
  }
}

/** Returns false if the key is already in the table. */
function insert(slots: Uint32Array, words: Uint32Array, from: number): boolean {
  const at = find(slots, words, from)
  if (slots[at] !== 0) return false
  for (let i = 0; i < WORDS; i++) slots[at + i] = words[from + i]!
  return true
}
