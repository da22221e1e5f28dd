import { type Advice, refine } from './advice.ts'

export const MISMATCH_ADVICE: readonly Advice[] = refine('diagnose.client-mismatch', [
  {
    variant: 'protocol',
    when: /Unreasonable length/,
    phrase: 'closed connections whose first request is not a ZooKeeper connect request',
    remedy:
      'Find the client in the "Accepted socket connection" lines before the message, and correct its address. A Kafka client, for example, needs the port of a broker. Do not raise jute.maxbuffer.',
  },
  {
    variant: 'reconfig-disabled',
    when: /reconfig feature is disabled/,
    phrase: 'rejected a membership change, because reconfig is disabled',
    remedy: 'If the change is intended, run "zkops reconfig enable" first. Otherwise find the client that requests it.',
  },
  {
    variant: 'feature-probe',
    when: /unknown type (?:22|10[3-7])\b/,
    subject: /unknown type (\d+)/,
    phrase: 'received a request type[ ({})] of a later release, which it lacks',
    remedy: 'zkops tries such a request and then uses older ones. If another client fails, upgrade the servers.',
  },
  {
    variant: 'request-type',
    when: /unknown type/,
    subject: /unknown type (-?\d+)/,
    phrase: 'rejected a request type[ ({})] that its release lacks',
    remedy:
      'Upgrade the servers, or configure the client for their release, such as the 3.4 compatibility mode of Curator 4.',
  },
  {
    variant: 'auth-scheme',
    when: /AuthenticationProvider|authentication provider/,
    subject: /(?:Provider for|for scheme:) (\S+)/,
    phrase: 'has no authentication provider for a scheme[ ({})] that a client uses',
    remedy:
      'Correct the scheme in the ACL or login of the client, or add its provider as authProvider.N on all members.',
  },
])
