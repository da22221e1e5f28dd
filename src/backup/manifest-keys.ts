/*
 * Tracks the manifest keys that were seen, and which of them an index replaces. Every archiver pass adds a key that
 * remains until `backup expire` runs, so each key is packed into 16 bytes.
 */

const ARCHIVE_KEY = /^manifests\/(\d{8})T(\d{9})Z-([0-9a-f]{8})([0-9a-f]{8})\.archive\.json$/
const ARCHIVE_SUFFIX = '.archive.json'
/** The 32-bit words of a slot. The first has the date and the flags, and is 0 in a free slot. */
const WORDS_PER_SLOT = 4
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
  #slots = new Uint32Array(INITIAL_SLOTS * WORDS_PER_SLOT)
  #count = 0
  /** Most keys that an index replaces have been deleted and sort before this one, so `replace` skips them unparsed. */
  #oldestArchiveKey = AFTER_ALL_KEYS

  add(key: string): void {
    if (key < this.#oldestArchiveKey && key.endsWith(ARCHIVE_SUFFIX)) this.#oldestArchiveKey = key
    if (!fillParsedKey(key)) {
      this.#unpackedKeys.set(key, this.#unpackedKeys.get(key) ?? false)
      return
    }
    if (!insertIfAbsent(this.#slots, parsedKey, 0)) return
    this.#count++
    if (this.#count * WORDS_PER_SLOT > this.#slots.length * MAX_LOAD_FACTOR) this.#grow()
  }

  #grow(): void {
    const oldSlots = this.#slots
    this.#slots = new Uint32Array(oldSlots.length * 2)
    for (let at = 0; at < oldSlots.length; at += WORDS_PER_SLOT) {
      if (oldSlots[at] !== 0) insertIfAbsent(this.#slots, oldSlots, at)
    }
  }

  /** Marks a key as replaced by an index. Returns false, and records nothing, if the key was never added. */
  replace(key: string): boolean {
    if (key < this.#oldestArchiveKey && key.endsWith(ARCHIVE_SUFFIX)) return false
    if (fillParsedKey(key)) {
      const at = findSlot(this.#slots, parsedKey, 0)
      if (this.#slots[at] === 0) return false
      this.#slots[at]! |= REPLACED
      return true
    }
    if (!this.#unpackedKeys.has(key)) return false
    this.#unpackedKeys.set(key, true)
    return true
  }

  isReplaced(key: string): boolean {
    if (!fillParsedKey(key)) return this.#unpackedKeys.get(key) === true
    return (this.#slots[findSlot(this.#slots, parsedKey, 0)]! & REPLACED) !== 0
  }

  /** The keys that are not replaced, in ascending order. */
  current(): string[] {
    const keys = [...this.#unpackedKeys].filter(([, isReplaced]) => !isReplaced).map(([key]) => key)
    const slots = this.#slots
    for (let at = 0; at < slots.length; at += WORDS_PER_SLOT) {
      if ((slots[at]! & (USED | REPLACED)) === USED) keys.push(unpackKey(slots, at))
    }
    return keys.sort()
  }
}

/** Restores the text of a key, with the field widths of `ARCHIVE_KEY`. */
function unpackKey(slots: Uint32Array, at: number): string {
  const date = String(slots[at]! & DATE_MASK).padStart(8, '0')
  const time = String(slots[at + TIME_WORD]).padStart(9, '0')
  const idHigh = slots[at + ID_HIGH_WORD]!.toString(16).padStart(8, '0')
  const idLow = slots[at + ID_LOW_WORD]!.toString(16).padStart(8, '0')
  return `manifests/${date}T${time}Z-${idHigh}${idLow}${ARCHIVE_SUFFIX}`
}

/** Reused for every key, to avoid an allocation. */
const parsedKey = new Uint32Array(WORDS_PER_SLOT)

/** Fills `parsedKey`, or returns false if the key does not have the standard format. */
function fillParsedKey(key: string): boolean {
  const parts = ARCHIVE_KEY.exec(key)
  if (parts === null) return false
  parsedKey[0] = Number.parseInt(parts[1]!, 10) | USED
  parsedKey[TIME_WORD] = Number.parseInt(parts[2]!, 10)
  parsedKey[ID_HIGH_WORD] = Number.parseInt(parts[3]!, 16)
  parsedKey[ID_LOW_WORD] = Number.parseInt(parts[4]!, 16)
  return true
}

/** Returns the offset of the slot that holds the key at `keyOffset` in `keyWords`, or of the free slot for that key. */
function findSlot(slots: Uint32Array, keyWords: Uint32Array, keyOffset: number): number {
  // The length is a power of two, so this mask both wraps an offset and aligns it to a slot.
  const mask = slots.length - WORDS_PER_SLOT
  // This is Knuth's multiplicative hash, whose lowest bits are dropped because they are mixed least.
  const hash = Math.imul(
    keyWords[keyOffset + TIME_WORD]! ^ keyWords[keyOffset + ID_HIGH_WORD]! ^ keyWords[keyOffset + ID_LOW_WORD]!,
    0x9e3779b1,
  )
  for (let at = (hash >>> 4) & mask; ; at = (at + WORDS_PER_SLOT) & mask) {
    if (slots[at] === 0) return at
    let isSameKey = (slots[at]! & DATE_MASK) === (keyWords[keyOffset]! & DATE_MASK)
    for (let i = 1; isSameKey && i < WORDS_PER_SLOT; i++) isSameKey = slots[at + i] === keyWords[keyOffset + i]
    if (isSameKey) return at
  }
}

/** Returns false if the key is already in the table. */
function insertIfAbsent(slots: Uint32Array, keyWords: Uint32Array, keyOffset: number): boolean {
  const at = findSlot(slots, keyWords, keyOffset)
  if (slots[at] !== 0) return false
  for (let i = 0; i < WORDS_PER_SLOT; i++) slots[at + i] = keyWords[keyOffset + i]!
  return true
}
