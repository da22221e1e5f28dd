import { didYouMean } from '../../support/did-you-mean.ts'
import { aliasOf, isKnownKey, KEYS, keySpec } from '../keys/table.ts'
import { memberRule } from './rule.ts'

/** Limits the spelling suggestions. A file with more unknown keys than this is not a configuration. */
const MAX_SUGGESTIONS = 100

const NAMES = KEYS.map(({ name }) => name)

export const rule = memberRule(
  {
    id: 'L-S02',
    code: 'config.unknown-key',
    level: 'MEDIUM',
    summary: 'No server reads this key.',
    cause:
      'The key is misspelled, has the wrong case (keys are case-sensitive), or belongs to other software. The server still starts, and the key becomes an unused system property.',
    evidence: 'The key, and the nearest one that exists.',
    remedy: 'Correct or remove the key.',
    source: 'QuorumPeerConfig.parseProperties',
  },
  function* (member) {
    let remainingSuggestions = MAX_SUGGESTIONS
    for (const setting of member.settings.values()) {
      const { key } = setting
      if (keySpec(key) !== undefined || aliasOf(key) !== undefined || key.startsWith('zookeeper.')) continue
      if (/^(server\.|group|weight)/.test(key)) continue
      if (/^servers?\.?\d+$/i.test(key)) {
        const id = key.replace(/\D/g, '')
        const message = `${key} is not read as a member: expected server.${id}`
        yield {
          setting,
          message,
          level: 'HIGH',
          remedy: `Rename the key to server.${id}.`,
          evidence: { didYouMean: `server.${id}` },
        }
        continue
      }
      // Providers define their own keys, but TLS keys are still checked for typos.
      if (isKnownKey(key) && !key.startsWith('ssl.')) continue
      const suggestion = remainingSuggestions-- > 0 ? didYouMean(key, NAMES) : undefined
      if (suggestion === undefined && isKnownKey(key)) continue
      const hint = suggestion === undefined ? '' : `; did you mean ${suggestion}?`
      const remedy = suggestion === undefined ? undefined : `Rename the key to ${suggestion}, or remove the line.`
      yield { setting, message: `no server reads ${key}${hint}`, remedy, evidence: { didYouMean: suggestion ?? null } }
    }
  },
)
