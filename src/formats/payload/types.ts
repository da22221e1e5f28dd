import type { Count, Hex64, Int, IsoTime } from '../../support/json-types.ts'

/**
 * The detected format of a payload, printable as JSON. All integers above 2^53 are decimal strings, because JSON
 * readers would round them.
 * @title decoded
 * @description The format that --decode detected. JSON integers beyond 2^53 are decimal strings.
 */
export type Decoded =
  | { readonly kind: 'json'; readonly value: unknown }
  | { readonly kind: 'text'; readonly value: string }
  | CompressedPayload
  | { readonly kind: 'java-serialized'; readonly class: string | null }
  | {
      readonly kind: 'protobuf'
      readonly magic: 'PBUF'
      /** @description The last writer, as identified by HBase. */
      readonly writer: string | null
      /** @description The name of the message, if the path identifies it. */
      readonly message?: string
      /** @description The fields of the message: by name if it is known, otherwise by field number. */
      readonly value?: MessageFields
    }
  | {
      /** @description A protobuf message without a magic number, identified by the path. */
      readonly kind: 'message'
      readonly message: string
      readonly value: MessageFields
      readonly writer?: string | null
    }
  | { readonly kind: 'curator-queue'; readonly items: readonly Decoded[] }
  | { readonly kind: 'int32'; readonly value: Int; readonly guess?: Guess }
  | {
      readonly kind: 'int64'
      readonly value: ExactInteger
      readonly guess?: Guess
      /** @description The value read as milliseconds since 1970, if that is between 2000 and 2100. */
      readonly time?: IsoTime
    }
  | {
      readonly kind: 'zookeeper-config'
      readonly members: readonly ConfigMember[]
      /** `0x…`; null when the text has none. */
      readonly version: Hex64 | null
    }
  | { readonly kind: 'quota'; readonly limits: QuotaValues }
  | { readonly kind: 'quota'; readonly usage: QuotaValues }
  | { readonly kind: 'binary' }

export type MessageFields = Readonly<Record<string, unknown>>

/** @description Only the length of the data suggests this format. */
type Guess = true

export type PayloadCompression = 'gzip' | 'zlib' | 'snappy'

/** The decompressed value, or the error for data that starts with the format's magic number. */
export type CompressedPayload =
  | {
      readonly kind: PayloadCompression
      /** @description Size of the decompressed data from which value was decoded. */
      readonly bytes: Count
      /** @description The data exceeds the decompression limit of 16 MiB. */
      readonly truncated?: true
      readonly value: Decoded
    }
  | { readonly kind: PayloadCompression; readonly error: string }

/** @pattern ^-?[0-9]+$ */
type DecimalDigits = string

/** @description A decimal string if the value is beyond 2^53. */
export type ExactInteger = Int | DecimalDigits

/** @description -1 means no limit. */
export type QuotaValues = Readonly<Record<string, ExactInteger>>

export interface ConfigAddress {
  readonly host: string
  readonly quorumPort: Int
  readonly electionPort: Int
}

export interface ConfigMember extends ConfigAddress {
  readonly id: Int
  readonly role: 'participant' | 'observer'
  readonly clientAddress: string | null
  readonly clientPort: Int | null
  /** @description All addresses, if there are several. host and the ports are those of the first. */
  readonly addresses?: readonly ConfigAddress[]
  /** Present only if the configuration has groups. */
  readonly group?: Int
  readonly weight?: Int
}
