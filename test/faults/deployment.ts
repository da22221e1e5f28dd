/* Ensembles for the generated tests, with or without quorum TLS. */

import type { CertificateDefect, OpensslCa } from '../helpers/certificates/quorum-tls.ts'
import { deployEnsemble, type EnsembleOptions, type HostEnsemble } from '../helpers/hosts/ensemble.ts'
import type { Host } from '../helpers/hosts/host.ts'
import { until } from '../helpers/hosts/until.ts'

/**
 * A server reloads its key store when the link is renewed, but not when the file behind it changes. A test can thus set
 * the certificate in memory and the one on disk separately, while established connections stay open.
 */
const [LINK, KEY_STORE, TRUST_STORE] = ['/etc/zookeeper-tls/key.pem', '/etc/keys/key.pem', '/etc/keys/ca.pem']
const RENEW_LINK = `mkdir -p /etc/zookeeper-tls && ln -sfn ${KEY_STORE} ${LINK}`

const QUORUM_TLS = {
  sslQuorum: true,
  sslQuorumReloadCertFiles: true,
  'ssl.quorum.keyStore.location': LINK,
  'ssl.quorum.trustStore.location': TRUST_STORE,
}

/** With an authority, the members use quorum TLS. */
export function deploy(options: EnsembleOptions, authority: OpensslCa | undefined): Promise<HostEnsemble> {
  if (authority === undefined) return deployEnsemble(options)
  const { properties } = options
  return deployEnsemble({
    ...options,
    properties: (id) => ({ ...QUORUM_TLS, ...(typeof properties === 'function' ? properties(id) : properties) }),
    async prepare(host) {
      await host.write(TRUST_STORE, authority.trustStore)
      await storeCertificate(host, authority)
      await host.must(RENEW_LINK)
      await options.prepare?.(host)
    },
  })
}

/** Replaces the certificate on disk only. */
export function storeCertificate(host: Host, authority: OpensslCa, flaw?: CertificateDefect): Promise<void> {
  return host.write(KEY_STORE, authority.issue(host.name, { address: host.address, flaw }))
}

/** Replaces the certificate on disk and, if the server runs, in its memory. */
export async function loadCertificate(host: Host, authority: OpensslCa, flaw?: CertificateDefect): Promise<void> {
  await storeCertificate(host, authority, flaw)
  await host.must(RENEW_LINK)
  const served = `openssl s_client -connect ${host.name}:3888 -cert ${LINK} </dev/null 2>/dev/null | openssl x509`
  const loaded = `! systemctl -q is-active zookeeper || [ "$(${served})" = "$(openssl x509 <${LINK})" ]`
  await until(`${host.name} presents its new certificate`, async () => (await host.run(loaded)).exitCode === 0)
}
