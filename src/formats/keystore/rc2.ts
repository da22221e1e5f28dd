/*
 * RC2 decryption in CBC mode (RFC 2268). Java up to 8u301 and openssl 1 encrypt the certificates of PKCS12 stores with
 * it, and Node's OpenSSL no longer provides it.
 */
const PI_TABLE = Buffer.from(
  'd978f9c419ddb5ed28e9fd794aa0d89dc67e37832b76538e624c6488448bfba2179a59f587b34f1361456d8d09817d32bd8f40eb86b77b0bf09521225c6b4e82' +
    '54d66593ce60b21c7356c014a78cf1dc1275ca1f3bbee4d1423dd430a33cb6266fbf0eda4669075727f21d9bbc944303f811c7f690ef3ee706c3d52fc8661ed7' +
    '08e8eade8052eef784aa72ac354d6a2a961ad2715a1549744b9fd05e0418a4ecc2e0416e0f51cbcc2491af50a1f47039997c3a8523b8b47afc02365b25559731' +
    '2d5dfa98e38a92ae05df2910676cbac9d300e6cfe19ea82c6316013f58e289a90d38341bab33ffb0bb480c5fb9b1cd2ec5f3db47e5a59c770aa62068fe7fc1ad',
  'hex',
)
const BLOCK_BYTES = 8
const SHIFTS = [1, 2, 3, 5] as const
/** The size of the expanded key, in bytes and in 16-bit words. */
const KEY_BYTES = 128
const KEY_WORDS = 64
/** A mashing round separates these groups of mixing rounds. */
const MIXING_ROUNDS = [5, 6, 5]

/** Removes the padding. Throws RangeError for invalid padding, which indicates a wrong key. */
export function rc2Decrypt(ciphertext: Uint8Array, key: Uint8Array, iv: Uint8Array): Buffer {
  if (ciphertext.length === 0 || ciphertext.length % BLOCK_BYTES !== 0) {
    throw new RangeError('invalid ciphertext length')
  }
  const keyWords = expandKey(key)
  const plaintext = Buffer.alloc(ciphertext.length)
  for (let at = 0; at < ciphertext.length; at += BLOCK_BYTES) {
    decryptBlock(ciphertext, at, keyWords, plaintext)
    // CBC combines each block with the previous ciphertext block, and the first one with the IV.
    for (let i = 0; i < BLOCK_BYTES; i++) plaintext[at + i]! ^= at === 0 ? iv[i]! : ciphertext[at - BLOCK_BYTES + i]!
  }

  // Every byte of the padding holds the length of the padding.
  const paddingLength = plaintext.at(-1)!
  const paddingBytes = plaintext.subarray(plaintext.length - paddingLength)
  if (paddingLength < 1 || paddingLength > BLOCK_BYTES || paddingBytes.some((byte) => byte !== paddingLength)) {
    throw new RangeError('invalid padding')
  }
  return plaintext.subarray(0, plaintext.length - paddingLength)
}

/** Expands the key to 64 words (RFC 2268, section 2). The effective key length equals the actual length. */
function expandKey(key: Uint8Array): Uint16Array {
  const expandedKey = new Uint8Array(KEY_BYTES)
  expandedKey.set(key)
  for (let i = key.length; i < KEY_BYTES; i++) {
    expandedKey[i] = PI_TABLE[(expandedKey[i - 1]! + expandedKey[i - key.length]!) & 0xff]!
  }
  expandedKey[KEY_BYTES - key.length] = PI_TABLE[expandedKey[KEY_BYTES - key.length]!]!
  for (let i = KEY_BYTES - 1 - key.length; i >= 0; i--) {
    expandedKey[i] = PI_TABLE[expandedKey[i + 1]! ^ expandedKey[i + key.length]!]!
  }
  return Uint16Array.from({ length: KEY_WORDS }, (_, i) => expandedKey[2 * i]! | (expandedKey[2 * i + 1]! << 8))
}

/** The reverse mixing and mashing rounds of RFC 2268, section 4, on the four 16-bit words of a block. */
function decryptBlock(ciphertext: Uint8Array, at: number, keyWords: Uint16Array, plaintext: Buffer): void {
  const state = [0, 2, 4, 6].map((i) => ciphertext[at + i]! | (ciphertext[at + i + 1]! << 8))
  let keyIndex = KEY_WORDS - 1
  const mix = () => {
    for (let i = 3; i >= 0; i--) {
      const shift = SHIFTS[i]!
      const previous = state[(i + 3) & 3]!
      const secondPrevious = state[(i + 2) & 3]!
      const thirdPrevious = state[(i + 1) & 3]!
      const rotated = ((state[i]! >> shift) | (state[i]! << (16 - shift))) & 0xffff
      state[i] = (rotated - keyWords[keyIndex--]! - (previous & secondPrevious) - (~previous & thirdPrevious)) & 0xffff
    }
  }
  const mash = () => {
    for (let i = 3; i >= 0; i--) {
      const previous = state[(i + 3) & 3]!
      state[i] = (state[i]! - keyWords[previous % KEY_WORDS]!) & 0xffff
    }
  }

  for (const rounds of MIXING_ROUNDS) {
    for (let i = 0; i < rounds; i++) mix()
    // The last group uses up the key words, and no mashing round follows it.
    if (keyIndex >= 0) mash()
  }
  for (const [i, word] of state.entries()) plaintext.writeUInt16LE(word, at + 2 * i)
}
