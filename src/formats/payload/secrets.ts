/*
 * Znodes in which known applications keep secrets. Locations are matched as path substrings, so that any chroot is
 * covered. A value without a credential is not a secret, and an unparsable value is treated as one.
 */

import { decodeLedger, hasLedgerMagic, readLedger } from './bookkeeper.ts'
import { ddlVerdict, definitionVerdict } from './credentials/clickhouse.ts'
import type { Verdict } from './credentials/settings.ts'
import { DDL_SECRET, LEDGER_SECRET, LOCATIONS } from './secret-locations.ts'
import { isDdlEntry, isSecretPath } from './secret-path.ts'
import type { Decoded } from './types.ts'

const LEDGER_PATH = /\/(\d{2,4}\/\d{4}\/L\d{4}|ledgers\/L\d{10})$/
const BLANK_OR_EMPTY_OBJECT = /^\s*(\{\s*\}\s*)?$/

/** Describes the secret that a znode contains, if it is a known one. */
export function secretIn(path: Uint8Array | null, data: Uint8Array | null | undefined): string | undefined {
  if (path === null || !data?.length || !isSecretPath(path, 0, path.length)) return undefined
  if (hasLedgerMagic(data)) {
    return describeSecret(LEDGER_SECRET, ledgerVerdict(data))
  }
  const pathText = Buffer.from(path).toString()
  const text = Buffer.from(data).toString()
  if (BLANK_OR_EMPTY_OBJECT.test(text)) return undefined
  if (LEDGER_PATH.test(pathText)) return describeSecret(LEDGER_SECRET, 'unparsable')
  if (isDdlEntry(path, 0, path.length)) return describeSecret(DDL_SECRET, ddlVerdict(text, pathText))
  for (const [part, description, classify] of LOCATIONS) {
    if (!pathText.includes(part)) continue
    if (classify === undefined) return description
    const verdict = classify(text, pathText, data)
    if (verdict !== false) return describeSecret(description, verdict)
  }
  return pathText.endsWith('.sql') ? describeSecret(DDL_SECRET, definitionVerdict(text)) : undefined
}

function ledgerVerdict(data: Uint8Array): Verdict {
  const ledger = decodeLedger(data)
  if (ledger === null) return 'unparsable'
  return Boolean(ledger.password?.length)
}

function describeSecret(description: string, verdict: Verdict): string | undefined {
  if (verdict === 'unparsable') return `an unparsable value that may hold ${description}`
  return verdict ? description : undefined
}

/** The non-secret fields of a value, for formats that store the credential in a separate field. */
export function publicFields(data: Uint8Array | null): Decoded | null {
  return data === null ? null : readLedger(data, 'redacted')
}
