/* The ciphers of PEM keys that Java still reads, but that OpenSSL 3 and therefore Node no longer provide. */
import { attemptUnless } from '../../support/errors.ts'
import { PBES2 } from './decrypt.ts'
import { oidOf, partsOf, readAll } from './der.ts'

/** Maps OIDs to the names that the openssl command uses. */
const LEGACY_CIPHERS: Readonly<Record<string, string>> = {
  '1.2.840.113549.1.5.1': 'PBE-MD2-DES',
  '1.2.840.113549.1.5.3': 'PBE-MD5-DES',
  '1.2.840.113549.1.5.4': 'PBE-MD2-RC2-64',
  '1.2.840.113549.1.5.6': 'PBE-MD5-RC2-64',
  '1.2.840.113549.1.5.10': 'PBE-SHA1-DES',
  '1.2.840.113549.1.5.11': 'PBE-SHA1-RC2-64',
  '1.2.840.113549.1.12.1.1': 'PBE-SHA1-RC4-128',
  '1.2.840.113549.1.12.1.2': 'PBE-SHA1-RC4-40',
  '1.2.840.113549.1.12.1.5': 'PBE-SHA1-RC2-128',
  '1.2.840.113549.1.12.1.6': 'PBE-SHA1-RC2-40',
  '1.3.14.3.2.7': 'DES-CBC',
  '1.2.840.113549.3.2': 'RC2-CBC',
}

/** A key in OpenSSL's traditional format names its cipher in a header. A PKCS8 key has an OID instead. */
const CIPHER_HEADER = /^DEK-Info: ([\w-]+),/m
const SUPPORTED_CIPHER = /^(AES|DES-EDE|CAMELLIA|ARIA)/
const PEM_BOUNDARY = /-----.*/g

/** Returns the name of the cipher if the key in this PEM block is encrypted with a legacy one. */
export function legacyCipherOf(pem: string): string | undefined {
  const headerCipher = CIPHER_HEADER.exec(pem)?.[1]
  if (headerCipher !== undefined) return SUPPORTED_CIPHER.test(headerCipher) ? undefined : headerCipher
  return attemptUnless(RangeError, () => {
    const [encryptedKey] = readAll(Buffer.from(pem.replace(PEM_BOUNDARY, ''), 'base64'))
    const [algorithm] = partsOf(encryptedKey)
    const [id, parameters] = partsOf(algorithm)
    if (oidOf(id) !== PBES2) return LEGACY_CIPHERS[oidOf(id)]
    const [, encryption] = partsOf(parameters)
    const [cipherId] = partsOf(encryption)
    return LEGACY_CIPHERS[oidOf(cipherId)]
  })
}
