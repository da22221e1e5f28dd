import { findMismatches } from './differing.ts'
import { ensembleRule } from './rule.ts'

/** tickTime, reconfigEnabled and jute.maxbuffer have separate rules. */
const SHARED_KEYS = [
  ...['initLimit', 'syncLimit', 'minSessionTimeout', 'maxSessionTimeout', 'maxClientCnxns', 'globalOutstandingLimit'],
  ...['standaloneEnabled', 'sslQuorum', 'portUnification', 'quorum.auth.enableSasl', 'quorum.auth.learnerRequireSasl'],
  ...['quorum.auth.serverRequireSasl', 'ssl.quorum.protocol', 'ssl.quorum.hostnameVerification', 'ssl.clientAuth'],
  ...['skipACL', 'digest.enabled', 'forceSync', 'snapCount', 'preAllocSize', 'multiAddress.enabled', 'fips-mode'],
  ...['extendedTypesEnabled', 'enforce.auth.enabled', 'enforce.auth.schemes', 'enforceQuota', 'electionAlg'],
  ...['DigestAuthenticationProvider.superDigest', 'DigestAuthenticationProvider.digestAlg', 'ensembleAuthName'],
  ...['serverCnxnFactory', 'localSessionsEnabled', 'jute.maxbuffer.extrasize', '4lw.commands.whitelist'],
]

export const rule = ensembleRule(
  {
    id: 'E6',
    code: 'config.members-differ',
    level: 'MEDIUM',
    summary: 'A setting that should be the same on all members differs.',
    cause:
      'Only some of the files were changed. Behavior then depends on which member leads or which member a client connects to.',
    evidence: 'The value on each member.',
    remedy: 'Use the same value on every member; change one member at a time.',
    source: "Administrator's Guide: Configuration Parameters; zkops help reconfig",
  },
  function* ({ members, release }) {
    for (const key of SHARED_KEYS) yield* findMismatches(members, key, release)
  },
)
