/*
 * Credentials in Pulsar's clusters, policies and dynamic configuration.    Pulsar: ClusterDataImpl, OffloadPoliciesImpl
 */
import { hasInlineCredential, hasText, jsonVerdict, parseSettings, type SettingRule, type Verdict } from './settings.ts'

/** The parameters of the authentication plug-ins that identify a client or name a file. */
const PUBLIC_PARAMETER =
  /(file|path|type|url|domain|service|(key|user|client).?id|^audience|^scope|^saslJaasClientSectionName)$/i

const FILE_URL = /^file:[^,]*$/

const rule: SettingRule = (name, value) => {
  // The keys in these policies are role, topic and subscription names.
  if (name === 'auth_policies') return false
  if (/(authenticationParameters|PluginParams)$/i.test(name)) return hasAuthentication(value)
  return undefined
}

export function pulsarVerdict(text: string): Verdict {
  return jsonVerdict(text, rule)
}

/**
 * The parameters are a token, a file's URL, JSON, or `name:value,…`. A parameter that is not known counts as a
 * credential.
 */
function hasAuthentication(parameters: unknown): boolean {
  if (typeof parameters !== 'string') return hasText(parameters)
  const isSecret = (value: unknown): boolean => hasText(value) && !FILE_URL.test(String(value))
  if (!isSecret(parameters)) return false
  const json = parseSettings(parameters)
  const pairs = json === null ? parameters.split(',').map(splitPair) : Object.entries(json)
  return (
    hasInlineCredential(parameters) || pairs.some(([name, value]) => !PUBLIC_PARAMETER.test(name) && isSecret(value))
  )
}

/** Splits `name:value`. Other text is a value without a name. */
function splitPair(pair: string): readonly [string, unknown] {
  const [, name = '', value = pair] = /^\s*(\w+):(.*)$/s.exec(pair) ?? []
  return [name, value]
}
