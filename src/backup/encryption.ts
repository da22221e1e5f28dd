/*
 * Encryption of data objects in the age format. age-encryption stays at 0.3, because 0.4 rejects a mix of classic and
 * post-quantum recipients. A repository's recipients cannot be changed, so one with such a mix would take no more backups.
 */
import type { Decrypter, Encrypter } from 'age-encryption'
import { ZkopsError } from '../support/errors.ts'
import { LIMITS, readTextFile } from '../support/limits.ts'
import { FlagHintError } from './flag-hint-error.ts'

export type Transform = (input: AsyncIterable<Uint8Array>) => AsyncIterable<Uint8Array>

/** Placeholder for the recipients of an encrypted repository whose repository.json is lost. */
export const UNKNOWN_RECIPIENT = 'unknown'

/** A plugin's recipient has the form "age1NAME1…". The key itself never contains the digit 1. */
const NATIVE_RECIPIENT = /^age1(pq1)?[^1]+$/

export const recipientsText = (recipients: readonly string[]): string =>
  recipients.includes(UNKNOWN_RECIPIENT) ? 'the repository' : recipients.join(' or ')

export const identityVariableHint = (recipients: readonly string[]): string =>
  `Set ZKOPS_BACKUP_IDENTITY to the identity file of ${recipientsText(recipients)}.`

/** Throws `usage` for an invalid recipient. */
export async function encryptor(recipients: readonly string[]): Promise<Transform> {
  const age = await import('age-encryption')
  const encrypter: Encrypter = new age.Encrypter()
  for (const [i, recipient] of recipients.entries()) {
    try {
      encrypter.addRecipient(recipient)
    } catch {
      // The value is not shown, because it may be a private key that was passed by mistake.
      throw new ZkopsError('usage', `invalid recipient ${i + 1}: expected an age public key (age1…)`, {
        hint: 'To print the public key of an identity file, run: age-keygen -y FILE',
      })
    }
  }
  return async function* (input) {
    yield* await encrypter.encrypt(ReadableStream.from(input))
  }
}

/** Throws `usage` if every recipient requires an age plugin, because zkops could then not decrypt the backups. */
export function requireDecryptable(recipients: readonly string[]): void {
  if (recipients.length === 0 || recipients.some((recipient) => NATIVE_RECIPIENT.test(recipient))) return
  throw new ZkopsError('usage', 'zkops cannot decrypt for any of the recipients: their identities need an age plugin', {
    hint: 'Add a --recipient that age-keygen has generated (age1… or age1pq1…), and keep its identity offline.',
  })
}

/** Throws `input.identity` unless the file has an identity for one of the recipients. */
export async function decryptor(file: string, recipients: readonly string[]): Promise<Transform> {
  const age = await import('age-encryption')
  const decrypter: Decrypter = new age.Decrypter()
  const identityError = (why: string): ZkopsError =>
    new FlagHintError('input.identity', `cannot decrypt with ${file}: ${why}`, {
      file,
      hint: `Pass the identity file of ${recipientsText(recipients)} to --identity.`,
      hintWithoutFlags: identityVariableHint(recipients),
    })
  const identities = readTextFile(file, LIMITS.configuration).match(/AGE-SECRET-KEY-[0-9A-Z-]+/g) ?? []
  const identityRecipients: string[] = []
  for (const identity of identities) {
    try {
      decrypter.addIdentity(identity)
      identityRecipients.push(await age.identityToRecipient(identity))
    } catch {
      throw identityError('the file contains an invalid identity')
    }
  }
  if (identityRecipients.length === 0) {
    throw identityError('the file contains no unencrypted age identity (AGE-SECRET-KEY-…)')
  }
  if (
    !recipients.includes(UNKNOWN_RECIPIENT) &&
    !identityRecipients.some((recipient) => recipients.includes(recipient))
  ) {
    throw identityError('the identity is for another recipient')
  }
  return async function* (input) {
    yield* await decrypter.decrypt(ReadableStream.from(input))
  }
}
