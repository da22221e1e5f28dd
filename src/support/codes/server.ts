/* Errors from servers and from connections to them. */
import { errorCatalogue } from '../finding.ts'

const SHARED = {
  evidence: 'The message names the server or request. If the error ends the command, the exit code is 4.',
  source: 'zkops help live; KeeperException.Code',
}

const keeperError = (summary: string) => ({
  summary,
  cause: 'The server or the client library returned this ZooKeeper error code.',
  remedy: 'Check the server log and "zkops ensemble status". Check whether a change took effect before you retry.',
})

export const SERVER_ERRORS = errorCatalogue(SHARED, {
  server: {
    summary: 'A server is unreachable or rejected a request.',
    cause: 'The server is down, is not serving, or returned an error.',
    remedy: 'Check the members with "zkops ensemble status".',
  },
  'server.answer': {
    summary: 'The response of a server is invalid or unexpected.',
    cause: 'The port belongs to another service, the response is too large, or the server has no such data.',
    remedy: 'Check that the address is the client port or AdminServer port of a ZooKeeper server.',
  },
  'server.auth-failed': {
    summary: 'Authentication failed.',
    cause: 'The server rejected the credentials, or does not support the scheme.',
    remedy: 'Check the file given as --jaas, or --auth-user, --auth-scheme and the password.',
  },
  'server.bad-arguments': {
    summary: 'The request has invalid arguments.',
    cause: 'A path, version or server entry is invalid. Since 3.8.8 and 3.9.7, a multiRead may also exceed a limit.',
    remedy:
      'Correct the value that the message names. Split a multiRead, or raise multiRead.maxOps (default: 1000) or multiRead.maxResponseBytes (default: 64 MiB).',
  },
  'server.bad-version': {
    summary: 'The version of the znode does not match.',
    cause: 'Another client changed the znode or the membership after it was read.',
    remedy: 'Check the current state, and retry.',
  },
  'server.closed': {
    summary: 'The server did not grant a session.',
    cause: 'It answered the connection request without a valid session.',
    remedy: 'Check the server with "zkops ensemble status", and retry.',
  },
  'server.connection-loss': {
    summary: 'The connection was lost during a request.',
    cause: 'The server stopped, an election began, or the network failed.',
    remedy: 'Check whether the request took effect before you retry.',
  },
  'server.data-inconsistency': {
    summary: 'The server returned inconsistent data.',
    cause: 'A read returned a value other than the one written, or the server reported an inconsistency.',
    remedy: 'Check the server logs, and run "zkops health check".',
  },
  'server.error': {
    summary: 'The request failed with an unknown error.',
    cause: 'The client library returned an error code that zkops does not know.',
    remedy: 'Check the server log for the failed request.',
  },
  'server.marshalling-error': {
    summary: 'A request or response could not be encoded or decoded.',
    cause: 'Its content is malformed, or exceeds a size limit.',
    remedy: 'Check the arguments of the request, and the server log.',
  },
  'server.new-config-no-quorum': {
    summary: 'The new membership would have no quorum.',
    cause: 'Too few of its voters are connected and in sync with the leader.',
    remedy: 'Start or repair the joiners, and retry.',
  },
  'server.no-auth': {
    summary: 'Access is denied.',
    cause: 'The ACL of the znode, or the AdminServer, does not permit the operation for this session.',
    remedy: 'Log in as a user who has the permission: with --auth-user, --jaas or a client certificate.',
  },
  'server.no-node': {
    summary: 'The znode does not exist.',
    cause: 'The znode or its parent was never created, or another client deleted it.',
    remedy: 'Check the path with "zkops znode ls".',
  },
  'server.no-port': {
    summary: 'The client port or AdminServer port of a member is unknown.',
    cause: 'Neither its server.N entry nor the inventory specifies the port.',
    remedy: 'Add the port to the server.N entry, zkops.yaml or --connect.',
  },
  'server.node-exists': {
    summary: 'The znode already exists.',
    cause: 'Another client or an earlier run created it.',
    remedy: 'Inspect the znode, and retry when it is no longer in use.',
  },
  'server.not-allowed': {
    summary: 'The server does not provide the requested information.',
    cause: 'The four-letter command is not whitelisted, and no other source is available.',
    remedy: 'Add srvr, mntr and conf to 4lw.commands.whitelist.',
  },
  'server.not-empty': {
    summary: 'The znode has children.',
    cause: 'ZooKeeper deletes only znodes without children.',
    remedy: 'List the children with "zkops znode ls".',
  },
  'server.not-read-only': {
    summary: 'The server is in read-only mode.',
    cause: 'It has lost contact with a quorum, and rejects writes.',
    remedy: 'Restore quorum, or connect to another member.',
  },
  'server.other': {
    summary: 'The address belongs to another server than expected.',
    cause: 'An address is wrong, or several members share a host and a default port.',
    remedy: 'Correct the ids and ports in zkops.yaml or --connect.',
  },
  'server.outcome-unknown': {
    summary: 'A write was sent, but no reply arrived.',
    cause: 'The connection was lost or timed out. The server may or may not have applied the write.',
    remedy: 'Read the znode to see whether the write was applied. zkops does not send it again by itself.',
  },
  'server.quota-exceeded': {
    summary: 'The request exceeds a hard quota.',
    cause: 'The subtree has reached its limit of znodes or bytes.',
    remedy: 'Raise the quota, or delete data in the subtree.',
  },
  'server.reconfig-disabled': {
    summary: 'Dynamic reconfiguration is disabled.',
    cause: 'The leader runs without reconfigEnabled=true.',
    remedy: 'Run "zkops reconfig enable".',
  },
  'server.reconfig-in-progress': {
    summary: 'Another membership change is in progress.',
    cause: 'The leader has proposed a change that is not yet committed.',
    remedy: 'Wait and retry. If the error persists, start the members of the proposed configuration.',
  },
  'server.refused': {
    summary: 'The server is unreachable.',
    cause: 'It is not running, the address is wrong, or the connection was refused or reset.',
    remedy: 'Check the host and client port, and run "zkops ensemble status".',
  },
  'server.s3': {
    summary: 'The S3 service is unreachable or failed.',
    cause: 'The endpoint is wrong, the connection was lost, or the service returned a server error.',
    remedy: 'Check the endpoint and the service, and retry. Objects that were stored earlier are not affected.',
  },
  'server.reply-too-large': {
    summary: 'A reply exceeds the size limit.',
    cause: 'A child list or value is larger than ZKOPS_REPLY_LIMIT (default: 256MiB).',
    remedy: 'Set ZKOPS_REPLY_LIMIT to a larger size. The reply is held in memory.',
  },
  'server.session-closed-require-sasl': {
    summary: 'The server requires authentication.',
    cause: 'It closes sessions that do not authenticate with a required scheme, usually SASL.',
    remedy:
      'Log in with a scheme from enforce.auth.schemes: --auth-user for digest, --jaas for SASL, or a client certificate for x509.',
  },
  'server.session-expired': {
    summary: 'The session expired.',
    cause: 'The ensemble received no heartbeat within the session timeout.',
    remedy: 'Check the network and the ensemble, and retry.',
  },
  'server.slow': {
    summary: 'The server has not answered yet.',
    cause: 'Its response was still pending when the sample was reported.',
    remedy: 'Wait for the next sample. If this persists, check the server for overload or long GC pauses.',
  },
  'server.start-failed': {
    summary: 'A sandbox server did not start.',
    cause: 'Its process exited, or did not begin serving in time.',
    remedy: 'Fix the cause that the hint quotes from the server log.',
  },
  'server.throttled': {
    summary: 'The server dropped the request.',
    cause: 'It is overloaded, and throttles requests that have waited too long.',
    remedy: 'Connect to another member, or retry when the load is lower. Reads were already repeated one at a time.',
  },
  'server.timeout': {
    summary: 'A server or remote command did not respond in time.',
    cause:
      'The server is overloaded, starting or without quorum, or a firewall drops the packets. If the connection is relayed through exec, the timeout is attributed to the server only if the relay confirms one more second of silence. If the relay does not answer within 4 seconds, the state of the member is unknown.',
    remedy: 'Run "zkops ensemble status". If the server is only slow, increase the timeout.',
  },
  'server.tls': {
    summary: 'The TLS connection failed.',
    cause: 'A certificate was rejected, or only one side uses TLS on this port.',
    remedy:
      'Check the port, --client-config, --tls-ca, --tls-cert, --tls-key and --tls-servername, or "tls" in zkops.yaml.',
  },
  'server.unimplemented': {
    summary: 'The server does not support the operation.',
    cause: 'Its release is too old, or it runs standalone.',
    remedy: 'Upgrade the server. For membership changes on a standalone server, run "zkops reconfig enable".',
  },
  'server.unresolvable': {
    summary: 'The server address cannot be resolved.',
    cause: 'The host name is unknown to DNS, or the connection string is invalid.',
    remedy: 'Check the host name and the name resolution on this machine.',
  },
  'server.api-error': keeperError('The request failed with a generic API error.'),
  'server.closing': keeperError('The session was closing.'),
  'server.ephemeral-on-local-session': keeperError('A local session cannot create ephemeral znodes.'),
  'server.invalid-acl': keeperError('The ACL in the request is invalid.'),
  'server.invalid-callback': keeperError('The callback of the request is invalid.'),
  'server.invalid-state': keeperError('The session has expired or failed to authenticate.'),
  'server.no-children-for-ephemerals': keeperError('An ephemeral znode cannot have children.'),
  'server.no-watcher': keeperError('The watch does not exist.'),
  'server.nothing': keeperError('The client had no response to process.'),
  'server.operation-timeout': keeperError('The operation timed out.'),
  'server.request-timeout': keeperError('The request was not completed in time.'),
  'server.runtime-inconsistency': keeperError('A runtime inconsistency was detected.'),
  'server.session-moved': keeperError('The session moved to another server.'),
  'server.system-error': keeperError('The request failed with a system error.'),
  'server.unknown-session': keeperError('The server does not know the session.'),
})
