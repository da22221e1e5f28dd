import { X509Certificate } from 'node:crypto'

/** Throws for an invalid certificate or invalid validity dates. */
export function readCertificate(encoded: Uint8Array): X509Certificate {
  const certificate = new X509Certificate(encoded)
  const { validFrom, validTo } = certificate
  if ([validFrom, validTo].some((time) => Number.isNaN(Date.parse(time)))) {
    throw new Error('invalid certificate validity dates')
  }
  return certificate
}
