/* Adds Content-MD5 to uploads. Buckets with Object Lock require a checksum, and every S3 service accepts this one. */
import { createHash } from 'node:crypto'
import type { S3Client } from '@aws-sdk/client-s3'
import { attempt } from '../../support/attempt.ts'

const UPLOADS = new Set(['PutObjectCommand', 'UploadPartCommand'])

export function addContentMd5(client: S3Client): void {
  client.middlewareStack.add(
    (next, { commandName = '' }) =>
      (args) => {
        const { Body } = args.input as { readonly Body?: unknown }
        if (!UPLOADS.has(commandName) || !(Body instanceof Uint8Array)) return next(args)
        const checksum = md5(Body)
        return next({ ...args, input: { ...args.input, ...(checksum === undefined ? {} : { ContentMD5: checksum }) } })
      },
    { step: 'initialize', name: 'contentMd5' },
  )
}

/** Undefined in FIPS mode, which has no MD5. AWS_REQUEST_CHECKSUM_CALCULATION selects another checksum there. */
function md5(bytes: Uint8Array): string | undefined {
  return attempt(() => createHash('md5').update(bytes).digest('base64'))
}
