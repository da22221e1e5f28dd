/* An object store in an S3 bucket. */

import { setMaxListeners } from 'node:events'
import { Readable } from 'node:stream'
import { ZkopsError } from '../../support/errors.ts'
import {
  AbortMultipartUploadCommand,
  DeleteObjectCommand,
  GetObjectCommand,
  ListMultipartUploadsCommand,
  ListObjectsV2Command,
  ListPartsCommand,
  type MultipartUpload,
  PutObjectCommand,
  type S3Client,
  Upload,
} from './aws-sdk.ts'
import { getBytes, type ObjectBody, type ObjectEntry, type ObjectStore } from './object-store.ts'
import { createS3Client, type S3Settings } from './s3-client.ts'
import { HTTP_STATUS, httpStatus, type S3Verb, s3Error } from './s3-errors.ts'
import type { S3Location } from './s3-location.ts'

/** With S3's limit of 10,000 parts, the maximum object size is 78 GiB. */
const PART_BYTES = 8 << 20
const CONCURRENT_PARTS = 2
const CLEANUP_UNAVAILABLE_STATUSES: readonly number[] = [
  HTTP_STATUS.forbidden,
  HTTP_STATUS.notFound,
  HTTP_STATUS.notImplemented,
]

export async function openS3Store(
  s3Location: S3Location,
  settings: S3Settings,
  signal?: AbortSignal,
): Promise<ObjectStore> {
  // Every concurrent request listens to the signal, so the store uses a copy without a listener limit.
  const storeSignal = AbortSignal.any(signal === undefined ? [] : [signal])
  setMaxListeners(0, storeSignal)
  return new S3Store(await createS3Client(settings), s3Location, storeSignal)
}

class S3Store implements ObjectStore {
  readonly location: string
  readonly #client: S3Client
  readonly #s3Location: S3Location
  readonly #options: { readonly abortSignal: AbortSignal }

  constructor(client: S3Client, s3Location: S3Location, signal: AbortSignal) {
    this.location = s3Location.url
    this.#client = client
    this.#s3Location = s3Location
    this.#options = { abortSignal: signal }
  }

  async put(key: string, body: ObjectBody): Promise<void> {
    if (!(body instanceof Uint8Array)) return this.#putStream(key, body)
    const command = new PutObjectCommand({ ...this.#object(key), Body: body })
    await this.#request('write', key, this.#client.send(command, this.#options))
  }

  /** An error of `body` is thrown unchanged, so that it is not reported as a failure of S3. */
  async #putStream(key: string, body: AsyncIterable<Uint8Array>): Promise<void> {
    let sourceFailure: { readonly error: unknown } | undefined
    const { abortSignal } = this.#options
    // The upload keeps chunks until a part is full, and the source may reuse its buffers, so each chunk is copied.
    async function* copyChunks(): AsyncGenerator<Buffer> {
      try {
        for await (const chunk of body) {
          abortSignal.throwIfAborted()
          yield Buffer.from(chunk)
        }
      } catch (error) {
        // A failed upload destroys the stream, which also throws here. That error is not a failure of the source.
        if (!Body.destroyed) sourceFailure = { error }
        throw error
      }
    }
    const Body: Readable = Readable.from(copyChunks(), { objectMode: false })
    const params = { ...this.#object(key), Body }
    try {
      await new Upload({ client: this.#client, params, partSize: PART_BYTES, queueSize: CONCURRENT_PARTS }).done()
    } catch (error) {
      throw sourceFailure === undefined ? this.#error(error, 'write', key) : sourceFailure.error
    } finally {
      Body.destroy()
    }
  }

  /** Writes the object unless the key exists. Returns whether this call has written it. */
  async putIfAbsent(key: string, body: Uint8Array): Promise<boolean> {
    try {
      await this.#client.send(
        new PutObjectCommand({ ...this.#object(key), Body: body, IfNoneMatch: '*' }),
        this.#options,
      )
      return true
    } catch (error) {
      const status = httpStatus(error)
      const isConflict = status === HTTP_STATUS.conflict || status === HTTP_STATUS.preconditionFailed
      if (!isConflict && status !== HTTP_STATUS.notImplemented) throw this.#error(error, 'write', key)

      const storedBytes = await getBytes(this, key, body.length)
      // The SDK repeats a request whose reply was lost, and the repetition then conflicts with the first write. An
      // equal object after several attempts therefore counts as written by this call.
      const { attempts = 1 } = (error as { $metadata: { attempts?: number } }).$metadata
      if (storedBytes !== undefined) return attempts > 1 && storedBytes.equals(body)
      if (isConflict) return false
    }
    // The service has no conditional writes, so the check and the write are two steps.
    await this.put(key, body)
    return true
  }

  async get(key: string): Promise<AsyncIterable<Uint8Array> | undefined> {
    try {
      const { Body } = await this.#client.send(new GetObjectCommand(this.#object(key)), this.#options)
      return this.#chunks(Body as Readable, key)
    } catch (error) {
      if ((error as Error).name === 'NoSuchKey') return undefined
      throw this.#error(error, 'read', key)
    }
  }

  async *list(prefix: string): AsyncIterable<ObjectEntry> {
    const { Bucket, Key: Prefix } = this.#object(prefix)
    let token: string | undefined
    do {
      const command = new ListObjectsV2Command({ Bucket, Prefix, ContinuationToken: token })
      const page = await this.#request('list', prefix, this.#client.send(command, this.#options))
      for (const { Key = '', Size = 0, LastModified } of page.Contents ?? []) {
        // Consoles represent a directory as an empty object whose key ends with a slash.
        if (Key.endsWith('/')) continue
        yield {
          key: Key.slice(this.#s3Location.prefix.length),
          size: Size,
          modifiedMs: LastModified?.getTime() ?? Date.now(),
        }
      }
      const hasNewToken = Boolean(page.NextContinuationToken) && page.NextContinuationToken !== token
      if (page.IsTruncated && !hasNewToken) {
        const message = `cannot list ${this.location}/${prefix}: the listing is truncated, and has no new continuation token`
        throw new ZkopsError('input.s3', message, { hint: 'Use a service that supports ListObjectsV2.' })
      }
      token = page.IsTruncated ? page.NextContinuationToken : undefined
    } while (token !== undefined)
  }

  async delete(key: string): Promise<void> {
    await this.#request('delete', key, this.#client.send(new DeleteObjectCommand(this.#object(key)), this.#options))
  }

  /**
   * Aborts the multipart uploads that have been idle since `beforeMs`, up to 1,000 per call. If the service denies or
   * lacks these requests, the uploads are left for a lifecycle rule to remove.
   */
  async discardIncomplete(beforeMs: number): Promise<void> {
    const { Bucket, Key: Prefix } = this.#object('')
    try {
      const { Uploads = [] } = await this.#client.send(
        new ListMultipartUploadsCommand({ Bucket, Prefix }),
        this.#options,
      )
      for (const upload of Uploads) await this.#discard(upload, beforeMs)
    } catch (error) {
      if (!CLEANUP_UNAVAILABLE_STATUSES.includes(httpStatus(error) ?? 0)) throw this.#error(error, 'list', '')
    }
  }

  close(): void {
    this.#client.destroy()
  }

  /** Aborts an upload, but only if its start and all its parts are known to be older than `beforeMs`. */
  async #discard({ Key, UploadId, Initiated }: MultipartUpload, beforeMs: number): Promise<void> {
    if (Initiated === undefined || Initiated.getTime() >= beforeMs) return
    const upload = { Bucket: this.#s3Location.bucket, Key, UploadId }
    const { Parts = [] } = await this.#client.send(new ListPartsCommand(upload), this.#options)
    const mayBeActive = Parts.some(
      ({ LastModified }) => LastModified === undefined || LastModified.getTime() >= beforeMs,
    )
    if (mayBeActive) return
    await this.#client.send(new AbortMultipartUploadCommand(upload), this.#options)
  }

  async *#chunks(body: Readable, key: string): AsyncIterable<Uint8Array> {
    try {
      yield* body
    } catch (error) {
      throw this.#error(error, 'read', key)
    }
  }

  /** The request parameters that address the object with this key. */
  #object(key: string): { readonly Bucket: string; readonly Key: string } {
    return { Bucket: this.#s3Location.bucket, Key: this.#s3Location.prefix + key }
  }

  #request<T>(verb: S3Verb, key: string, reply: Promise<T>): Promise<T> {
    return reply.catch((error) => Promise.reject(this.#error(error, verb, key)))
  }

  /** Converts a failure of the SDK to the error to throw. After an abort, that is the reason for the abort. */
  #error(error: unknown, verb: S3Verb, key: string): unknown {
    const { abortSignal } = this.#options
    return abortSignal.aborted ? abortSignal.reason : s3Error(error, verb, `${this.location}/${key}`)
  }
}
