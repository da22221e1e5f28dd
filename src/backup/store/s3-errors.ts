/* Translates failures of the AWS SDK into errors that name the object and the cause. */
import { ZkopsError } from '../../support/errors.ts'

interface SdkError extends Error {
  readonly code?: string
  readonly $metadata?: { readonly httpStatusCode?: number }
}

export type S3Verb = 'read' | 'list' | 'write' | 'delete'

const CREDENTIALS_HINT = 'Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or select a profile with AWS_PROFILE.'
const PERMISSIONS_HINT = 'Check the credentials, the region, and the permissions on the bucket (zkops help backup).'
const STORAGE_FULL = /StorageFull|QuotaExceeded|InsufficientStorage/

export const HTTP_STATUS = {
  forbidden: 403,
  notFound: 404,
  requestTimeout: 408,
  conflict: 409,
  preconditionFailed: 412,
  tooManyRequests: 429,
  notImplemented: 501,
  insufficientStorage: 507,
} as const

export function httpStatus(error: unknown): number | undefined {
  return (error as SdkError | null)?.$metadata?.httpStatusCode
}

/** `url` is the object or prefix. A ZkopsError, such as one thrown by an uploaded stream, is returned unchanged. */
export function s3Error(error: unknown, verb: S3Verb, url: string): unknown {
  if (!(error instanceof Error) || error instanceof ZkopsError) return error
  const { name, code, message } = error as SdkError
  const status = httpStatus(error)
  const failed = `cannot ${verb} ${url}`
  const details = (hint: string): { hint: string; cause: unknown } => ({ hint, cause: error })
  if (name === 'CredentialsProviderError') {
    return new ZkopsError('input.s3', `${failed}: no usable AWS credentials were found`, details(CREDENTIALS_HINT))
  }
  if (name === 'NoSuchBucket') {
    const hint = 'Check the bucket name and the endpoint, or create the bucket.'
    return new ZkopsError('input.s3', `${failed}: the bucket does not exist`, details(hint))
  }
  if (name === 'InvalidObjectState') {
    const hint =
      'Restore the object from its storage class, and remove the lifecycle rule that archives current versions.'
    return new ZkopsError('input.s3', `${failed}: the object is in an archive storage class`, details(hint))
  }

  const reason = (status === undefined ? message || code || name : `${name}: ${message}`).split('\n', 1)[0]
  if (status === HTTP_STATUS.insufficientStorage || STORAGE_FULL.test(name)) {
    const hint = 'No stored backup is affected. Add storage or run "zkops backup expire", then retry.'
    return new ZkopsError('stopped.output', `${failed}: the storage is full (${name})`, details(hint))
  }
  if (status !== undefined && isPermanent(status)) {
    return new ZkopsError('input.s3', `${failed}: ${reason} (HTTP ${status})`, details(PERMISSIONS_HINT))
  }
  const hint = 'Check the endpoint and that the service is running, then retry. No stored backup is affected.'
  return new ZkopsError('server.s3', `${failed}: ${reason}`, details(hint))
}

/** Whether a status is a redirect or a client error that a retry would not change. */
function isPermanent(status: number): boolean {
  if (status === HTTP_STATUS.requestTimeout || status === HTTP_STATUS.tooManyRequests) return false
  return status >= 300 && status < 500
}
