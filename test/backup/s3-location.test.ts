import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { checkEndpoint, parseS3Url } from '../../src/backup/store/s3-location.ts'

test.each([
  ['s3://bucket', '', 's3://bucket'],
  ['s3://bucket/', '', 's3://bucket'],
  ['S3://bucket//a/b c/', 'a/b c/', 's3://bucket/a/b c'],
])('%s', (text, prefix, url) => {
  expect(parseS3Url(text)).toEqual({ bucket: 'bucket', prefix, url })
})

test.each(['s3://', 's3:///a', 's3://key:secret@bucket/a', 's3://bucket/../a', `s3://bucket/${'a'.repeat(800)}`])(
  'invalid URL %# is refused, and the error does not echo it',
  (text) => {
    expect(() => parseS3Url(text)).toThrow(/^(?!.*secret).*repository URL/)
  },
)

test.each(['minio:9000', 'ftp://minio', 'https://key:secret@minio', ''])('endpoint %j is refused', (endpoint) => {
  expect(() => checkEndpoint(endpoint)).toThrow('invalid S3 endpoint')
})

test('any text is refused, or normalized to an equivalent URL', async () => {
  await fc.assert(
    fc.property(fc.string(), (text) => {
      let parsed: ReturnType<typeof parseS3Url>
      try {
        parsed = parseS3Url(`s3://bucket/${text}`)
      } catch (error) {
        expect(error).toMatchObject({ code: 'usage' })
        return
      }
      expect(parseS3Url(parsed.url)).toEqual(parsed)
    }),
    { seed: 1, numRuns: 300 },
  )
})
