import { crc32 } from 'node:zlib'
import { expect, test } from 'vitest'

test('continues across pieces, including an empty one without backing memory', () => {
  const pieces = [Buffer.from('1234'), new Uint8Array(new ArrayBuffer(0)), Buffer.from('56789')]
  expect(pieces.reduce((checksum, piece) => crc32(piece, checksum), 0)).toBe(0xcbf43926)
})
