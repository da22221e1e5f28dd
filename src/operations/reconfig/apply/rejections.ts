/* Translates a server's rejection of a reconfig request into a refusal with a remedy. */

import { type CodeName, ZkopsError } from '../../../support/errors.ts'

/** The meaning of each PrepRequestProcessor error, in the order of the leader's checks. */
const REJECTIONS: Readonly<Record<string, readonly [code: CodeName<'refused'>, message: string, hint: string]>> = {
  'server.reconfig-disabled': [
    'reconfig-disabled',
    'the leader rejects membership changes: it runs without reconfigEnabled=true',
    'To set reconfigEnabled=true on every member, run "zkops reconfig enable".',
  ],
  'server.unimplemented': [
    'standalone',
    'a standalone server does not accept membership changes',
    'To give it a server.N entry and standaloneEnabled=false, run "zkops reconfig enable".',
  ],
  'server.bad-arguments': [
    'bad-arguments',
    'the leader rejected the server entries. Possible causes: a duplicate or missing address, several addresses without multiAddress, groups, or fewer than two voters with standaloneEnabled',
    'Check the entries. Several addresses require -Dzookeeper.multiAddress.enabled=true on every member. Fewer than two voters require standaloneEnabled=false.',
  ],
  'server.marshalling-error': [
    'bad-arguments',
    'the leader could not parse the request',
    'Check the ids and entries: ids must be numbers, and at least one member must be a voter.',
  ],
  'server.new-config-no-quorum': [
    'no-quorum',
    'too few voters of the new membership are connected and in sync',
    'Start or repair the joiners first. To promote an observer, remove it and add it as a participant.',
  ],
  'server.no-auth': [
    'not-authorised',
    'no write access to /zookeeper/config',
    'Log in as a superuser: pass --auth-user super and its password, --jaas for SASL, or a client certificate. The server that zkops connects to checks the login.',
  ],
  'server.session-closed-require-sasl': [
    'not-authorised',
    'the servers require a SASL login',
    'Pass --jaas with a JAAS file that has a Client section.',
  ],
}

export function explainRejection(error: unknown): unknown {
  if (!(error instanceof ZkopsError)) return error
  const rejection = REJECTIONS[error.code]
  if (rejection === undefined) return error
  const [code, what, hint] = rejection
  return new ZkopsError(`refused.${code}`, what, { hint, cause: error })
}
