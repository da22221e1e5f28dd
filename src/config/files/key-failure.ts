/* Determines why a PEM private key cannot be opened: a legacy cipher, a wrong password or damage. */

import { createPrivateKey } from 'node:crypto'
import { legacyCipherOf } from '../../formats/keystore/legacy-cipher.ts'

export interface StoreFailure {
  readonly state: 'password' | 'damaged' | 'unknown'
  readonly why: string
  /** A remedy. The caller appends the path of the store. */
  readonly hint?: string
}

const CONVERT_KEY =
  'Encrypt the key with AES, and replace the key in a copy of the store with the output of: openssl pkcs8 -topk8 -v2 aes-256-cbc -provider legacy -provider default -in'

const PASSWORD_ERROR = /decrypt|passphrase|password/i
const PROBE_PASSWORDS = ['probe 1', 'probe 2', 'probe 3']

/** Returns undefined if the password opens the key. */
export function keyFailure(key: string, password: string): StoreFailure | undefined {
  const error = keyError(key, password)
  if (error === undefined) return undefined

  const cipher = legacyCipherOf(key)
  if (cipher !== undefined) {
    const why = `the private key is encrypted with the legacy cipher ${cipher}, which Node.js does not support`
    return { state: 'unknown', why, hint: CONVERT_KEY }
  }
  // One in 256 wrong passwords gives the same error as a damaged key. A damaged key gives it for every password,
  // so a few more passwords tell the two apart.
  const isWrongPassword =
    PASSWORD_ERROR.test(error) || PROBE_PASSWORDS.some((probe) => PASSWORD_ERROR.test(keyError(key, probe) ?? ''))
  if (isWrongPassword) return { state: 'password', why: 'incorrect password for the private key' }
  return { state: 'damaged', why: error }
}

function keyError(key: string, passphrase: string): string | undefined {
  try {
    createPrivateKey({ key, passphrase })
    return undefined
  } catch (error) {
    return (error as Error).message
  }
}
