/* Reads and judges a member's key stores and trust stores. Private keys stay on the member's host. */
import { isAbsolute } from 'node:path'
import { examineStore, readLocalStore, unread } from '../../config/files/member-store.ts'
import { pemCertificates, storeOf } from '../../config/files/open-store.ts'
import { certificateBlocks, withoutPaddedBlocks } from '../../config/files/pem-blocks.ts'
import { type Member, settingOf } from '../../config/member.ts'
import type { Release } from '../../config/release.ts'
import {
  type ConfiguredStore,
  configuredStores,
  filesOfStore,
  type StorePrefix,
} from '../../config/security/configured-stores.ts'
import { judgeStore, type MemberStore, type ReadAccess, type StoreEvidence } from '../../config/security/store.ts'
import { type MemberHost, memberHost } from '../../hosts/member-host.ts'
import type { Executor } from '../../net/remote/command.ts'
import { packagedScript } from '../../net/remote/script.ts'
import { isCode, ZkopsError } from '../../support/errors.ts'
import { quoted } from '../../support/shell-words.ts'

/** Null if the member's files are on this machine. */
export function remoteHost(executor: Executor | null, signal: AbortSignal): MemberHost | null {
  return executor?.exec == null ? null : memberHost(executor.exec, executor, signal)
}

const unknown = (why: string): StoreEvidence => ({ outcome: { state: 'unknown', why } })

/** Throws `interrupted`. */
export function readStores(
  config: Member,
  release: Release | undefined,
  host: MemberHost | null,
  prefix?: StorePrefix,
  access?: ReadAccess,
): Promise<readonly MemberStore[]> {
  const read = async (store: ConfiguredStore): Promise<StoreEvidence> => {
    if (!filesOfStore(config, store).every(isAbsolute)) return unknown('its path or passwordPath is relative')
    return host === null ? readLocalStore(config, store) : readRemoteStore(config, store, host)
  }
  const stores = configuredStores(config, release).filter((store) => prefix === undefined || store.prefix === prefix)
  return Promise.all(
    stores.map(async (store) => judgeStore(config, store, await read(store).catch(failedRead), release, access)),
  )
}

function failedRead(error: unknown): StoreEvidence {
  if (!(error instanceof ZkopsError) || error.code === 'interrupted') throw error
  return { ...unknown(`cannot read the file: ${error.message}`), timedOut: isCode(error.cause, 'server.timeout') }
}

async function readRemoteStore(config: Member, store: ConfiguredStore, host: MemberHost): Promise<StoreEvidence> {
  const file = store.location.value
  const setting = (key: string): string => settingOf(config, `${store.name}.${key}`)?.value ?? ''
  // A trust store may be the same file as a key store. It then has a private key, which must stay on the host.
  const holdsKey = configuredStores(config).some(({ role, location }) => role === 'keyStore' && location.value === file)
  const args = [file, setting('passwordPath'), holdsKey ? 'key' : ''].map(quoted).join(' ')
  const { stdout } = await host.run(`set -- ${args}\n${packagedScript('store')}`, `${setting('password')}\n`)

  const text = stdout.toString()
  // The first word says how templates/exec/store.sh has read the store, or why it could not.
  const [answer, detail = ''] = text.split(/\s/, 2)
  if (answer === 'missing') return unread(answer, 'the file', detail)
  if (answer === 'password-file') return unread(answer, `the file named by ${store.name}.passwordPath`, detail)
  if (answer === 'pem') return pemEvidence(text, detail === 'password')
  if (answer === 'keytool') return keytoolEvidence(text)
  if (answer !== 'binary') return unknown('keytool is needed on its host')
  const bytes = await host.read(file)
  const isUnreadable = typeof bytes === 'string'
  return isUnreadable ? unread('missing', 'the file', bytes) : examineStore(bytes, store.role, setting('password'))
}

/** The messages with which the versions of openssl reject the password of a key. */
const WRONG_KEY_PASSWORD = /bad decrypt|wrong password|pbe crypt error|decrypt_d2i.*decode error/

/**
 * Parses what templates/exec/store.sh prints for a PEM file: its certificates, a line `key:LABEL:HEADER` in place of
 * the private key, and the public key that openssl derives from it, or the error of openssl. `padded-key` marks a key
 * that the server ignores because it contains spaces.
 */
function pemEvidence(output: string, hasPassword: boolean): StoreEvidence {
  const text = withoutPaddedBlocks(output)
  const isKeyPadded = /^padded-key/m.test(text)
  const keyLine = isKeyPadded ? null : /^key:(\w*):(\S*)/m.exec(text)
  const outcome = pemCertificates(text, keyLine !== null)
  const file = { outcome, kind: 'PEM', hasPaddedBlock: isKeyPadded || text !== output } as const
  if (keyLine === null || outcome.state !== 'opened') return file
  const evidence = { ...file, pemKey: { label: keyLine[1]!, header: keyLine[2]!, hasPassword } }
  if (WRONG_KEY_PASSWORD.test(text)) {
    return { ...evidence, key: 'locked' }
  }
  if (!text.includes('-----END PUBLIC KEY')) return evidence
  const certificateKey = String(outcome.own[0]?.publicKey.export({ type: 'spki', format: 'pem' }))
  return { ...evidence, key: text.replaceAll('\r', '').includes(certificateKey) ? 'matches' : 'differs' }
}

/**
 * Parses the listing of keytool. A key that can be decrypted is taken to match its certificate, because keytool and
 * openssl refuse to store a key with the certificate of another.
 */
function keytoolEvidence(text: string): StoreEvidence {
  if (text.includes('password was incorrect')) return { outcome: { state: 'password', why: 'incorrect password' } }
  if (/keystore format|EOFException|but is empty/.test(text)) {
    return { outcome: { state: 'damaged', why: 'the store is corrupt' } }
  }
  const kind = /^Keystore type: (\w+)/m.exec(text)?.[1]?.toUpperCase()
  if (kind !== 'JKS' && kind !== 'PKCS12') return unknown('keytool cannot read the file')
  const entries = text.split(/^Alias name: /m).slice(1)
  const chains = entries.filter((entry) => /^Entry type: PrivateKeyEntry/m.test(entry)).map(certificateBlocks)
  // Java trusts the first certificate of every entry, also of one with a private key.
  const trusted = entries.flatMap((entry) => certificateBlocks(entry).slice(0, 1))
  const key = text.includes('Cannot recover key') ? 'locked' : 'matches'
  return { outcome: storeOf(kind, { chains, trusted, others: trusted, keyCount: chains.length }), kind, key }
}
