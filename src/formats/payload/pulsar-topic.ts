/* The names of Pulsar topics, as ledger metadata and znode paths encode them. */

import { attempt } from '../../support/errors.ts'

export interface CustomMetadataEntry {
  readonly key?: string | undefined
  readonly value?: Uint8Array | undefined
}

/** The keys under which Pulsar names the topic of a ledger. */
const TOPIC_KEYS: readonly unknown[] = ['pulsar/managed-ledger', 'pulsar/compactedTopic', 'pulsar/delayedIndexTopic']

/** The Pulsar topic whose entries, cursor or compacted entries the ledger stores. */
export function topicOfLedger({
  customMetadata = [],
}: {
  readonly customMetadata?: readonly CustomMetadataEntry[]
}): string | null {
  const value = customMetadata.find(({ key }) => TOPIC_KEYS.includes(key))?.value
  return value === undefined ? null : topicName(Buffer.from(value).toString())
}

/** `TENANT/NAMESPACE/persistent/ENCODED_NAME`. Before Pulsar 2.0, a cluster name follows the tenant. */
const MANAGED_LEDGER_NAME = /^((?:[^/]+\/){2,3})persistent\/([^/]+)$/

/** Converts the name of a managed ledger to that of its topic. Returns any other name unchanged. */
export function topicName(managedLedger: string): string {
  const [, namespace, name] = MANAGED_LEDGER_NAME.exec(managedLedger) ?? []
  return name === undefined ? managedLedger : `persistent://${namespace}${urlDecode(name)}`
}

/** Decodes like Java's URLDecoder. Returns a malformed name unchanged. */
export function urlDecode(name: string): string {
  return attempt(() => decodeURIComponent(name.replaceAll('+', ' '))) ?? name
}
