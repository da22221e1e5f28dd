import { expect, test } from 'vitest'
import { SNAPPY_BLOCK_BYTES, SNAPPY_HEADER_BYTES } from '../../../src/formats/compression/snappy.ts'
import { snappySalvage } from '../../../src/formats/compression/snappy-salvage.ts'
import { snappy } from '../../helpers/builders/snapshot.ts'

const CONTENT = Buffer.alloc(2 * SNAPPY_BLOCK_BYTES, 'znode data')
const LONG_DAMAGE = Buffer.alloc(3 << 20, 0xff)

test.each([0, 2, 4, 100])('a block after long damage is salvaged if a read ends %i bytes into it', (bytesRead) => {
  const blocks = snappy(CONTENT).subarray(SNAPPY_HEADER_BYTES)
  const salvage = snappySalvage(Buffer.from('ZKSN'))
  const pieces = [
    ...salvage.push(Buffer.concat([LONG_DAMAGE, blocks.subarray(0, bytesRead)])),
    ...salvage.push(blocks.subarray(bytesRead)),
    ...salvage.end(),
  ]

  expect(pieces.filter(({ kind }) => kind === 'lost')).toEqual([{ kind: 'lost', from: 0, to: LONG_DAMAGE.length }])
  const salvaged = Buffer.concat(pieces.flatMap((piece) => (piece.kind === 'bytes' ? [piece.bytes] : [])))
  expect(salvaged.equals(CONTENT)).toBe(true)
})
