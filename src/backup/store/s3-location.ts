import { ZkopsError } from '../../support/errors.ts'

export interface S3Location {
  readonly bucket: string
  /** Empty, or ends with a slash. */
  readonly prefix: string
  /** The normalized URL, without a trailing slash. */
  readonly url: string
}

const BUCKET = /^[A-Za-z0-9][A-Za-z0-9._-]{1,254}$/
/** S3 allows 1,024 bytes per key, and the rest is reserved for the names of objects. */
const MAX_PREFIX_BYTES = 768

export function isS3Url(repo: string): boolean {
  return /^s3:\/\//i.test(repo)
}

/** Parses `s3://bucket/prefix`. Throws `usage`, without repeating credentials that the URL may contain. */
export function parseS3Url(repo: string): S3Location {
  const [bucket = '', ...rest] = repo.slice('s3://'.length).split('/')
  const parts = rest.filter((part) => part !== '')
  const prefix = parts.map((part) => `${part}/`).join('')
  if (!BUCKET.test(bucket)) {
    throw new ZkopsError('usage', 'invalid bucket name in the repository URL: expected s3://bucket/prefix', {
      hint: 'Pass a custom host with --s3-endpoint, and credentials in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.',
    })
  }
  if (parts.some((part) => part === '.' || part === '..' || /\p{Cc}/u.test(part))) {
    throw new ZkopsError('usage', 'invalid prefix in the repository URL: it contains ".", ".." or a control character')
  }
  if (Buffer.byteLength(prefix) > MAX_PREFIX_BYTES) {
    throw new ZkopsError('usage', `the prefix in the repository URL is longer than ${MAX_PREFIX_BYTES} bytes`)
  }
  return { bucket, prefix, url: `s3://${[bucket, ...parts].join('/')}` }
}

/** Throws `usage` unless `endpoint` is an HTTP or HTTPS URL without credentials. */
export function checkEndpoint(endpoint: string): void {
  const url = URL.canParse(endpoint) ? new URL(endpoint) : undefined
  const isHttp = url !== undefined && /^https?:$/.test(url.protocol)
  if (isHttp && url.username === '' && url.password === '') return
  throw new ZkopsError('usage', 'invalid S3 endpoint: expected a URL without credentials, such as https://minio:9000')
}
