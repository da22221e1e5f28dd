/*
 * Tracks the manifest keys that were seen, and which of them an index replaces. Every archiver pass adds a key that
 * remains until `backup expire` runs, so each key is packed into 16 bytes.
 */

const ARCHIVE_KEY = /^manifests\/(\d{8})T(\d{9})Z-([0-9a-f]{8})([0-9a-f]{8})\.archive\.json$/
const ARCHIVE_SUFFIX = '.archive.json'
/** The 32-bit words of a slot. The first has the date and the flags, and is 0 in a free slot. */
const WORDS = 4
const TIME_WORD = 1
const ID_HIGH_WORD = 2
const ID_LOW_WORD = 3
const INITIAL_SLOTS = 64
const AFTER_ALL_KEYS = '~'
const MAX_LOAD_FACTOR = 0.8
/** The flags share a word with the date. */
const USED = 1 << 30
const REPLACED = 1 << 29
const DATE_MASK = REPLACED - 1

export class ManifestKeys {
  /** Keys that do not have the standard format, and whether each is replaced. */
  readonly #unpackedKeys = new Map<string, boolean>()
  /** An open-addressed table of the date, the time and the two halves of the id. */
  #slots = new Uint32Array(INITIAL_SLOTS * WORDS)
  #count = 0
  /** Most keys that indexes replace have been deleted, and sort before this one. */
  #oldestArchiveKey = AFTER_ALL_KEYS

  add(key: string): void {
    if (key < this.#oldestArchiveKey && key.endsWith(ARCHIVE_SUFFIX)) this.#oldestArchiveKey = key
    if (!parse(key)) {
      this.#unpackedKeys.set(key, this.#unpackedKeys.get(key) ?? false)
      return
    }
    if (!insert(this.#slots, parsedKey, 0)) return
    this.#count++
    if (this.#count * WORDS > this.#slots.length * MAX_LOAD_FACTOR) this.#grow()
  }

  #grow(): void {
    const oldSlots = this.#slots
    this.#slots = new Uint32Array(oldSlots.length * 2)
    for (let at = 0; at < oldSlots.length; at += WORDS) if (oldSlots[at] !== 0) insert(this.#slots, oldSlots, at)
  }

  /** Ignores a key that was not added, and returns false for it. */
  replace(key: string): boolean {
    if (key < this.#oldestArchiveKey && key.endsWith(ARCHIVE_SUFFIX)) return false
    if (parse(key)) {
      const at = find(this.#slots, parsedKey, 0)
      if (this.#slots[at] === 0) return false
      this.#slots[at]! |= REPLACED
      return true
    }
    if (!this.#unpackedKeys.has(key)) return false
    this.#unpackedKeys.set(key, true)
    return true
  }

  isReplaced(key: string): boolean {
    if (!parse(key)) return this.#unpackedKeys.get(key) === true
    return (this.#slots[find(this.#slots, parsedKey, 0)]! & REPLACED) !== 0
  }

  /** The keys that are not replaced, in ascending order. */
  current(): string[] {
    const keys = [...this.#unpackedKeys].filter(([, isReplaced]) => !isReplaced).map(([key]) => key)
    const slots = this.#slots
    for (let at = 0; at < slots.length; at += WORDS) {
      if ((slots[at]! & (USED | REPLACED)) === USED) keys.push(keyAt(slots, at))
    }
    return keys.sort()
  }
}

/** Restores the text of a key, with the field widths of `ARCHIVE_KEY`. */
function keyAt(slots: Uint32Array, at: number): string {
  const date = String(slots[at]! & DATE_MASK).padStart(8, '0')
  const time = String(slots[at + TIME_WORD]).padStart(9, '0')
  const idHigh = slots[at + ID_HIGH_WORD]!.toString(16).padStart(8, '0')
  const idLow = slots[at + ID_LOW_WORD]!.toString(16).padStart(8, '0')
  return `manifests/${date}T${time}Z-${idHigh}${idLow}${ARCHIVE_SUFFIX}`
}

/** Reused for every key, to avoid an allocation. */
const parsedKey = new Uint32Array(WORDS)

/** Fills `parsedKey`, or returns false if the key does not have the standard format. */
function parse(key: string): boolean {
  const parts = ARCHIVE_KEY.exec(key)
  if (parts === null) return false
  parsedKey[0] = Number.parseInt(parts[1]!, 10) | USED
  parsedKey[TIME_WORD] = Number.parseInt(parts[2]!, 10)
  parsedKey[ID_HIGH_WORD] = Number.parseInt(parts[3]!, 16)
  parsedKey[ID_LOW_WORD] = Number.parseInt(parts[4]!, 16)
  return true
}

/** Returns the offset of the slot that holds the key at `from` in `words`, or of the free slot for that key. */
function find(slots: Uint32Array, words: Uint32Array, from: number): number {
  // The length is a power of two, so this mask both wraps an offset and aligns it to a slot.
  const mask = slots.length - WORDS
  // This is Knuth's multiplicative hash, whose lowest bits are dropped because they are mixed least.
  const hash = Math.imul(
    words[from + TIME_WORD]! ^ words[from + ID_HIGH_WORD]! ^ words[from + ID_LOW_WORD]!,
    0x9e3779b1,
  )
  for (let at = (hash >>> 4) & mask; ; at = (at + WORDS) & mask) {
    if (slots[at] === 0) return at
    let isSameKey = (slots[at]! & DATE_MASK) === (words[from]! & DATE_MASK)
    for (let i = 1; isSameKey && i < WORDS; i++) isSameKey = slots[at + i] === words[from + i]
    if (isSameKey) return at
  }
}

/** Returns false if the key is already in the table. */
function insert(slots: Uint32Array, words: Uint32Array, from: number): boolean {
  const at = find(slots, words, from)
  if (slots[at] !== 0) return false
  for (let i = 0; i < WORDS; i++) slots[at + i] = words[from + i]!
  return true
}
