/*
 * The CA certificates that are trusted if none is configured. Node ignores the system's by default, and
 * tls.getCACertificates('system') would also trust the files of a directory that OpenSSL does not.
 */
import { readFileSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { attempt } from '../support/errors.ts'
import { namesIn } from '../support/file-status.ts'

/** Debian and Arch; Red Hat; SUSE; Alpine, macOS and the BSDs. */
const BUNDLES = [
  '/etc/ssl/certs/ca-certificates.crt',
  '/etc/pki/tls/certs/ca-bundle.crt',
  '/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem',
  '/etc/ssl/ca-bundle.pem',
  '/etc/ssl/cert.pem',
]
const DIRECTORIES = ['/etc/ssl/certs', '/etc/pki/tls/certs']
/** OpenSSL trusts only the files of a directory that are named by their hash. Others may be a server's own certificate. */
const HASHED_NAME = /^[0-9a-f]{8}\.\d+$/
const CERTIFICATE = /-----BEGIN (TRUSTED )?CERTIFICATE-----[^-]+-----END (TRUSTED )?CERTIFICATE-----/g

let trusted: string[] | undefined

/** Node's own list, NODE_EXTRA_CA_CERTS, and the store that OpenSSL uses, which SSL_CERT_FILE and SSL_CERT_DIR replace. */
export function trustedCas(): string[] {
  if (trusted !== undefined) return trusted
  const { SSL_CERT_FILE, SSL_CERT_DIR, NODE_EXTRA_CA_CERTS } = process.env
  const files = [
    ...(SSL_CERT_FILE ? [SSL_CERT_FILE] : BUNDLES),
    ...(SSL_CERT_DIR ? SSL_CERT_DIR.split(delimiter) : DIRECTORIES).flatMap(hashedFiles),
    ...(NODE_EXTRA_CA_CERTS ? [NODE_EXTRA_CA_CERTS] : []),
  ]
  const all = [...process.getBuiltinModule('node:tls').rootCertificates, ...files.flatMap(certificatesIn)]
  // The sources overlap almost completely, and parsing is slow.
  trusted = [...new Map(all.map((pem) => [pem.replace(/\s/g, ''), pem])).values()]
  return trusted
}

function hashedFiles(directory: string): readonly string[] {
  return namesIn(directory).flatMap((name) => (HASHED_NAME.test(name) ? join(directory, name) : []))
}

function certificatesIn(file: string): readonly string[] {
  return attempt(() => readFileSync(file, 'latin1').match(CERTIFICATE)) ?? []
}
