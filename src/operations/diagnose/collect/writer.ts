/* The only code that writes to a bundle. Every method redacts its input, so callers pass collected data unmodified. */

import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { redactFlag, redactLog } from '../../../config/redact-log.ts'
import { withTemporaryErrors } from '../../../io/temporary-directory.ts'
import { bigintAsHex } from '../../../support/bigint.ts'
import { quoted } from '../../../support/shell-words.ts'
import { BUNDLE_MANIFEST } from '../inputs/inputs.ts'
import type { Manifest } from './bundle.ts'
import { redactProperties } from './redact-properties.ts'

/** All `text` arguments have one character per byte (Latin-1). */
export interface BundleWriter {
  text(name: string, text: string): void
  properties(name: string, text: string): void
  javaEnv(name: string, flags: readonly string[]): void
  manifest(manifest: Manifest): void
}

/** These fields hold enum values, which must not be redacted even if they happen to match a password. */
const ENUM_FIELD = /^(?:code|failure|kind|process|setting|severity|state|status)$/

/** `secrets` holds the strings returned by `knownSecrets` for all members. */
export function bundleWriter(directory: string, secrets: readonly string[]): BundleWriter {
  const write = (name: string, text: string, encoding: BufferEncoding): void => {
    const file = join(directory, name)
    withTemporaryErrors(directory, () => {
      mkdirSync(dirname(file), { recursive: true, mode: 0o700 })
      writeFileSync(file, text, { encoding, mode: 0o600 })
    })
  }
  return {
    text: (name, text) => write(name, redactLog(text, secrets), 'latin1'),
    properties: (name, text) => write(name, redactProperties(text), 'latin1'),
    javaEnv: (name, flags) => write(name, javaEnv(flags.map(redactFlag)), 'utf8'),
    manifest(manifest) {
      const flagLists = new Set<unknown>(manifest.members.map(({ jvmFlags }) => jvmFlags))
      function redacted(this: unknown, key: string, value: unknown): unknown {
        if (typeof value !== 'string' || ENUM_FIELD.test(key)) return bigintAsHex(key, value)
        return flagLists.has(this) ? redactFlag(value) : redactLog(value, secrets)
      }
      write(BUNDLE_MANIFEST, `${JSON.stringify(manifest, redacted, 2)}\n`, 'utf8')
    },
  }
}

/** The launcher splits the variable at spaces, so an argument that contains a space is written as a comment. */
function javaEnv(flags: readonly string[]): string {
  const comments = flags.filter((flag) => /\s/.test(flag)).map((flag) => `# ${JSON.stringify(flag)}\n`)
  return `SERVER_JVMFLAGS=${quoted(flags.filter((flag) => !/\s/.test(flag)).join(' '))}\n${comments.join('')}`
}
