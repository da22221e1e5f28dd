import { ADDRESS } from '../address.ts'
import { type Advice, refine } from './advice.ts'

const LISTEN_ADDRESS = new RegExp(
  String.raw`(?:to address|for address|bind to|sockets: \[|on address|ListenerHandler-|any longer:) ?(?:port )?(${ADDRESS}|\d{2,5}\b)`,
)

const PORTS: readonly (readonly [name: string, when: RegExp, setting: string])[] = [
  ['AdminServer', /AdminServer/, 'admin.serverPort (8080 by default), or set admin.enableServer=false'],
  ['metrics', /MetricsProvider/, 'metricsProvider.httpPort'],
  ['JMX', /jmxremote|sun\.rmi|sun\.management|jmx/, 'the JMX port'],
  ['election', /QuorumCnxManager|while listening/, 'the server.N entry on all members'],
  ['quorum', /quorum\.Leader|Couldn't bind to/, 'the server.N entry on all members'],
  ['client', /ServerCnxnFactory/, 'clientPort, which must differ from the ports in the server.N entry'],
]

export const BIND_ADVICE: readonly Advice[] = [
  ...refine(
    'diagnose.port-in-use',
    PORTS.map(([name, when, setting]) => ({
      variant: `${name.toLowerCase()}-port`,
      when,
      phrase: `found its ${name} port[ {}] in use`,
      remedy: `Find the process with "ss -ltnp"; it may be an earlier server that is still running. If it is another program, free the port, or change ${setting}.`,
    })),
  ),
  ...refine(
    ['diagnose.bind-failed', 'diagnose.peer-unresolved'],
    [
      {
        variant: 'own-name',
        when: /^(?=.*(?:while listening|t bind to))[\s\S]*(?:Unresolved address|UnknownHost)/,
        phrase: 'could not resolve its own address[ {}] to listen on it',
        remedy:
          'Fix the server.N entry or the DNS record, or set quorumListenOnAllIPs=true. In Kubernetes, set publishNotReadyAddresses on the headless service.',
      },
    ],
  ),
  ...refine('diagnose.bind-failed', [
    {
      variant: 'client-address-not-local',
      when: /Cannot assign requested address[\s\S]*(?:ServerCnxnFactory|AdminServer|jetty)/,
      phrase: 'could not listen for clients, because the address[ {}] is not on its host',
      remedy: 'Correct clientPortAddress, admin.serverAddress, or the client address in the server.N entry.',
    },
    {
      variant: 'address-not-local',
      when: /Cannot assign requested address/,
      phrase: 'could not listen on its own address[ {}], which is not on its host',
      remedy:
        'First check that myid has the N of the server.N entry for this host. Then compare that entry and its DNS record with "ip address". For a public, NAT or service address, set quorumListenOnAllIPs=true. Otherwise correct the entry or the record.',
    },
    {
      variant: 'port-denied',
      when: /Permission denied|Operation not permitted/,
      phrase: 'was not permitted to listen on a port[ ({})]',
      remedy: 'Use a port above 1023, or grant CAP_NET_BIND_SERVICE. For other ports, check the SELinux policy.',
    },
    // The system error message may be localized, but the port can still be identified.
    ...PORTS.filter(([name]) => name !== 'quorum' && name !== 'election').map(([name, when, setting]) => ({
      variant: `${name.toLowerCase()}-port`,
      when,
      phrase: `could not listen on its ${name} port[ {}]`,
      remedy: `Check whether the port is in use ("ss -ltnp"), and whether its address is on this host ("ip address"). If it is in use, change ${setting}.`,
    })),
    ...(['quorum', 'election'] as const).map((port) => ({
      variant: `${port}-port`,
      when: port === 'quorum' ? /Leader/ : /[Ll]isten/,
      phrase: `could not listen on its ${port} port[ {}]`,
      remedy:
        'Check whether the port is in use ("ss -ltnp"), and whether the address in the server.N entry resolves to this host. Behind NAT or a service, set quorumListenOnAllIPs=true.',
    })),
  ]),
].map((advice) => ({ ...advice, subject: LISTEN_ADDRESS }))
