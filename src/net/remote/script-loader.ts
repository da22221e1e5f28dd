/*
 * The ways in which a script reaches the shell on a member: as its argument, on its standard input, or compressed
 * inside its argument. The last two need a "loader", a short piece of shell code that obtains the script and runs it.
 */

import { gzipSync } from 'node:zlib'

export type Transport = 'argument' | 'stdin' | 'compressed'

/**
 * Returns the shell code that obtains and runs the program, and its standard input. The code reads the text into `$_p`,
 * and evaluates it only if both its first and its last line arrived. Otherwise it prints a `resend` section, which
 * tells `runScript` the transport to try next. `mark` is the random token of this run, which the frame stores in
 * `$mark`.
 */
export function loader(program: string, transport: Transport, mark: string): { code: string; input?: string } {
  if (transport === 'argument') return { code: program }
  // The guard stops any other shell that reads the text, and the last line shows that all of it arrived.
  const text = `[ "$mark" = ${mark} ] || exit 0\n${program}\n#${mark}`
  const redirection = transport === 'stdin' ? ' </dev/null' : ''
  const run = (otherwise: string): string =>
    `case $_p in "[ "*"#$mark") eval "$_p"${redirection} ;; *) ${otherwise} ;; esac`
  if (transport === 'compressed') {
    // A URL needs three bytes for each slash and plus sign.
    const encoded = gzipSync(text, { level: 9 }).toString('base64').replaceAll('/', '_').replaceAll('+', '.')
    const decompress = `_p=$(echo ${encoded} | tr _. /+ | base64 -d | gzip -dc)`
    return { code: `${decompress}; ${run('section resend argument')}` }
  }
  // Some executors never signal the end of the input, so only the known length is read.
  const read = `_p=; [ -t 0 ] || _p=$(head -c ${Buffer.byteLength(text)})`
  const resend = 'section resend "$({ command -v base64 && command -v gzip; } >/dev/null && echo compressed)"'
  return { code: `${read}; ${run(resend)}`, input: text }
}
