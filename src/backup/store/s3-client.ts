/* Configures the AWS SDK. Credentials come from its standard chain: environment, profile, then instance role. */

import { createHash } from 'node:crypto'
import { systemContext } from '../../net/tls-options.ts'
import { attempt, ZkopsError } from '../../support/errors.ts'
import { S3Client } from './aws-sdk.ts'
import { checkEndpoint } from './s3-location.ts'

export interface S3Settings {
  readonly endpoint?: string | undefined
  readonly region?: string | undefined
}

/** S3 redirects requests from this region to the bucket's region, and most compatible services accept it. */
const DEFAULT_REGION = 'us-east-1'
const CONNECT_TIMEOUT_MS = 10_000
const IDLE_TIMEOUT_MS = 60_000

/** Throws `usage` for an invalid endpoint. */
export async function createS3Client(settings: S3Settings): Promise<S3Client> {
  const { env } = process
  // The SDK warns that its later versions need a newer Node.js. Cron would mail that on every run, so it is disabled.
  env.AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED ??= 'true'
  const endpoint = settings.endpoint ?? (env.AWS_ENDPOINT_URL_S3 || env.AWS_ENDPOINT_URL || undefined)
  if (endpoint !== undefined) checkEndpoint(endpoint)

  const addressingStyle = env.ZKOPS_S3_ADDRESSING_STYLE || 'path'
  if (addressingStyle !== 'path' && addressingStyle !== 'virtual') {
    throw new ZkopsError('usage', `invalid ZKOPS_S3_ADDRESSING_STYLE "${addressingStyle}": expected path or virtual`)
  }

  const tlsOptions = endpoint?.startsWith('http:') ? {} : { httpsAgent: { secureContext: systemContext() } }
  const client = new S3Client({
    // Custom services rarely have a DNS name for each bucket, but some support only virtual-hosted addressing.
    ...(endpoint === undefined ? {} : { endpoint, forcePathStyle: addressingStyle !== 'virtual' }),
    region: settings.region ?? (env.AWS_REGION || env.AWS_DEFAULT_REGION || (await readProfileRegion())),
    followRegionRedirects: true,
    // Some compatible services reject the checksums that the SDK adds by default, so they are sent only on request.
    ...(env.AWS_REQUEST_CHECKSUM_CALCULATION ? {} : { requestChecksumCalculation: 'WHEN_REQUIRED' }),
    responseChecksumValidation: 'WHEN_REQUIRED',
    requestHandler: { connectionTimeout: CONNECT_TIMEOUT_MS, socketTimeout: IDLE_TIMEOUT_MS, ...tlsOptions },
  })
  addContentMd5(client)
  return client
}

/** Returns the region that the SDK resolves for a client without settings, or the default region if it finds none. */
async function readProfileRegion(): Promise<string> {
  const client = new S3Client({})
  try {
    return await client.config.region()
  } catch {
    return DEFAULT_REGION
  } finally {
    client.destroy()
  }
}

const UPLOAD_COMMANDS = new Set(['PutObjectCommand', 'UploadPartCommand'])

/** Adds Content-MD5 to uploads. Buckets with Object Lock require a checksum, and every S3 service accepts this one. */
function addContentMd5(client: S3Client): void {
  client.middlewareStack.add(
    (next, { commandName = '' }) =>
      (args) => {
        const { Body } = args.input as { readonly Body?: unknown }
        if (!UPLOAD_COMMANDS.has(commandName) || !(Body instanceof Uint8Array)) return next(args)
        const checksum = md5(Body)
        if (checksum === undefined) return next(args)
        return next({ ...args, input: { ...args.input, ContentMD5: checksum } })
      },
    { step: 'initialize', name: 'contentMd5' },
  )
}

/** Undefined in FIPS mode, which has no MD5. AWS_REQUEST_CHECKSUM_CALCULATION selects another checksum there. */
function md5(bytes: Uint8Array): string | undefined {
  return attempt(() => createHash('md5').update(bytes).digest('base64'))
}
