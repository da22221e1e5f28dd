/* Finds the blocks of a PEM file, each from its BEGIN line to its END line. */

const CERTIFICATE = /^(TRUSTED |X509 )?CERTIFICATE$/

const PEM_DELIMITERS = /^-----.*?-----\s*|-----END .*$/g

export function certificateBlocks(text: string): readonly Buffer[] {
  return [...pemBlocks(text)].filter(({ name }) => CERTIFICATE.test(name)).map(({ pem }) => Buffer.from(pem, 'latin1'))
}

/** Removes the blocks that a server ignores because their Base64 text has spaces. OpenSSL reads most of them. */
export function withoutPaddedBlocks(text: string): string {
  let remainingText = text
  for (const { pem } of pemBlocks(text)) {
    const body = pem.replace(PEM_DELIMITERS, '')
    // The headers of a key with traditional encryption always contain spaces.
    const isPadded = /[ \t]/.test(body) && !pem.includes('Proc-Type:')
    if (isPadded) remainingText = remainingText.replace(pem, '')
  }
  return remainingText
}

/** Stops at the first block that has no END line. */
export function* pemBlocks(text: string): Generator<{ readonly name: string; readonly pem: string }> {
  const begin = /-----BEGIN ([A-Z0-9 ]{1,40})-----/g
  for (let match = begin.exec(text); match !== null; match = begin.exec(text)) {
    const endLine = `-----END ${match[1]}-----`
    const end = text.indexOf(endLine, begin.lastIndex)
    if (end === -1) return
    begin.lastIndex = end + endLine.length
    yield { name: match[1]!, pem: text.slice(match.index, begin.lastIndex) }
  }
}
