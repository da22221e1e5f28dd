/* The certificates in a member's quorum key store and trust store on disk. Private keys stay on the member's host. */
import type { X509Certificate } from 'node:crypto'
import { dirname, isAbsolute } from 'node:path'
import { type MemberStore, type StorePrefix, type StoreRole, storesOf } from '../../config/files/member-store.ts'
import { issuerChain, openStore } from '../../config/files/open-store.ts'
import { type Member, settingOf } from '../../config/member.ts'
import { quoted } from '../../support/shell-words.ts'
import type { MemberHost } from '../member-host.ts'

export type QuorumStore =
  /** The chain that a key store presents, or the certificates that a trust store trusts. */
  | { readonly state: 'read'; readonly file: string; readonly certificates: readonly X509Certificate[] }
  /** A server cannot load an `unusable` store. */
  | { readonly state: 'unusable' | 'unknown'; readonly why: string }

const [MISSING, UNREADABLE, BINARY, NO_KEYTOOL] = [3, 4, 5, 6]

/** `host` is null if the files are on this machine. The prefix `ssl.` selects the client stores. Throws as `MemberHost.run` does. */
export async function readQuorumStore(
  config: Member,
  role: StoreRole,
  host: MemberHost | null,
  prefix: StorePrefix = 'ssl.quorum.',
): Promise<QuorumStore> {
  const setting = (key: string): string | undefined => settingOf(config, prefix + key)?.value
  const file = setting(`${role}.location`)
  if (file === undefined || !isAbsolute(file) || setting('context.supplier.class') !== undefined) {
    return { state: 'unknown', why: `zoo.cfg has no absolute ${prefix}${role}.location` }
  }
  if (host === null) {
    return storeOf(file, role, storesOf(config).find((one) => one.prefix === prefix && one.role === role)!.outcome)
  }
  const pem = await host.run(pemScript(file))
  if (pem.exitCode === MISSING) return { state: 'unusable', why: `${file} does not exist` }
  if (pem.exitCode === 0) return listedStore(file, role, [certificatesIn(pem.stdout.toString())], [])
  if (pem.exitCode !== BINARY) return { state: 'unknown', why: `cannot read ${file}` }

  const passwordFile = setting(`${role}.passwordPath`)
  const password = setting(`${role}.password`) ?? ''
  if (passwordFile === undefined && file !== setting('keyStore.location')) {
    const bytes = await host.read(file)
    return typeof bytes === 'string'
      ? { state: 'unknown', why: `cannot read ${file}` }
      : storeOf(file, role, openStore(bytes, password))
  }
  const listing = await host.run(keytoolScript(file, passwordFile), `${password}\n`)
  const text = listing.stdout.toString()
  if (text.includes('password was incorrect')) return { state: 'unusable', why: `${file}: incorrect password` }
  if (listing.exitCode !== 0) {
    return {
      state: 'unknown',
      why: `keytool ${listing.exitCode === NO_KEYTOOL ? 'is needed to' : 'cannot'} read ${file}`,
    }
  }
  const entries = text.split(/^Alias name: /m).slice(1)
  const isKey = (entry: string): boolean => /^Entry type: PrivateKeyEntry/m.test(entry)
  const chains = entries.filter(isKey).map(certificatesIn)
  const trusted = entries.flatMap((entry) => certificatesIn(entry).slice(0, 1))
  return listedStore(file, role, chains, trusted)
}

/** A file counts as missing only if its directory exists: the path may be in a container that `exec` does not enter. */
const pemScript = (file: string): string => `f=${quoted(file)}
if [ ! -e "$f" ] && [ -d ${quoted(dirname(file))} ] && [ -x ${quoted(dirname(file))} ]; then exit ${MISSING}; fi
[ -f "$f" ] && [ -r "$f" ] || exit ${UNREADABLE}
grep -q -e "-----BEGIN " "$f" || exit ${BINARY}
tr -d "\\r" <"$f" | awk '/-----BEGIN /{ p = /^ *-----BEGIN CERTIFICATE----- *$/ } p { print } /-----END /{ p = 0 }'`

/** The password is passed on standard input, so that it does not appear in the process list. */
const keytoolScript = (file: string, passwordFile: string | undefined): string => `
k=$(command -v keytool) || k=$(dirname "$(readlink -f "$(command -v java || echo "$JAVA_HOME/bin/java")")")/keytool
[ -x "$k" ] || exit ${NO_KEYTOOL}
cat ${passwordFile === undefined ? '' : quoted(passwordFile)} |
  "$k" -J-Duser.language=en -J-Xmx64m -J-XX:TieredStopAtLevel=1 -list -rfc -keystore ${quoted(file)} 2>&1`

function certificatesIn(text: string): readonly X509Certificate[] {
  const opened = openStore(Buffer.from(text), '')
  return opened.state === 'opened' ? opened.certificates : []
}

/** With several keys, the handshake decides which one is presented. */
function listedStore(
  file: string,
  role: StoreRole,
  chains: readonly (readonly X509Certificate[])[],
  trusted: readonly X509Certificate[],
): QuorumStore {
  if (role === 'keyStore' && chains.length > 1) return { state: 'unknown', why: `${file} has several keys` }
  const certificates = role === 'keyStore' ? issuerChain(chains[0] ?? []) : trusted.length > 0 ? trusted : chains.flat()
  if (certificates.length === 0) return { state: 'unknown', why: `no certificate could be read from ${file}` }
  return { state: 'read', file, certificates }
}

function storeOf(file: string, role: StoreRole, outcome: MemberStore['outcome']): QuorumStore {
  if (outcome.state === 'opened') return listedStore(file, role, [outcome.own], outcome.trusted)
  const unusable = outcome.state === 'password' || outcome.state === 'damaged' || outcome.why.endsWith('(missing)')
  return { state: unusable ? 'unusable' : 'unknown', why: `${file}: ${outcome.why}` }
}
