import { type KeyRow, keySpecs } from './types.ts'

const PARSER_KEYS = keySpecs('own', 'QuorumPeerConfig.parseProperties', [
  [
    'metricsProvider.className',
    'class',
    'org.apache.zookeeper.metrics.impl.DefaultMetricsProvider',
    '3.6.0',
    'Metrics provider class; must be on the class path.',
  ],
  ['jvm.pause.monitor', 'boolean', 'false', '3.5.10 3.6.0', 'Enables the JVM pause monitor.'],
  ['jvm.pause.info-threshold.ms', 'long ms', '1000', '3.5.10 3.6.0', 'Minimum pause that is logged at INFO level.'],
  ['jvm.pause.warn-threshold.ms', 'long ms', '10000', '3.5.10 3.6.0', 'Minimum pause that is logged at WARN level.'],
  ['jvm.pause.sleep.time.ms', 'long ms', '500', '3.5.10 3.6.0', 'Sampling interval of the pause monitor.'],
])

const PROMETHEUS_ROWS: readonly KeyRow[] = [
  ['httpHost', 'host', '0.0.0.0', '3.8.0', 'Address of the Prometheus endpoint.'],
  [
    'httpPort',
    'port',
    '7000',
    '3.6.0',
    'Port of the Prometheus endpoint. 3.10 requires this port or httpsPort.',
    { defaults: { '3.10': null } },
  ],
  ['httpsPort', 'port', null, '3.10.0', 'HTTPS port of the Prometheus endpoint.'],
  ['exportJvmInfo', 'boolean', 'true', '3.6.0', 'Also exports JVM metrics.'],
  [
    'numWorkerThreads',
    'int',
    '1',
    '3.8.0',
    'Threads that record summaries; in 3.10, threads that serve the endpoint.',
    { defaults: { '3.10': '10' } },
  ],
  ['maxQueueSize', 'int', '1000000', '3.8.0', 'Maximum number of queued metric events.', { until: '3.9' }],
  ['workerShutdownTimeoutMs', 'int ms', '1000', '3.8.0', 'Shutdown timeout for workers.'],
  [
    'prometheusMetricsSummaryRotateIntervalSeconds',
    'int s',
    '60',
    '3.10.0',
    'Interval at which summaries are rotated.',
  ],
  ['ssl.keyStore.location', 'path', null, '3.10.0', 'Key store of the HTTPS endpoint.'],
  ['ssl.keyStore.password', 'password', null, '3.10.0', 'Password of the key store of the HTTPS endpoint.'],
  ['ssl.keyStore.type', 'text', null, '3.10.0', 'Type of the key store of the HTTPS endpoint.'],
  ['ssl.trustStore.location', 'path', null, '3.10.0', 'Trust store of the HTTPS endpoint.'],
  ['ssl.trustStore.password', 'password', null, '3.10.0', 'Password of the trust store of the HTTPS endpoint.'],
  ['ssl.trustStore.type', 'text', null, '3.10.0', 'Type of the trust store of the HTTPS endpoint.'],
  ['ssl.need.client.auth', 'boolean', 'true', '3.10.0', 'Clients of the HTTPS endpoint must present a certificate.'],
  ['ssl.want.client.auth', 'boolean', 'true', '3.10.0', 'The HTTPS endpoint requests a client certificate.'],
  ['ssl.enabledProtocols', 'list', null, '3.10.0', 'Enabled protocols of the HTTPS endpoint.'],
  ['ssl.ciphersuites', 'list', null, '3.10.0', 'Cipher suites of the HTTPS endpoint.'],
]

/** The provider has its own jar. The parser passes it these keys without their prefix. */
const PROMETHEUS = keySpecs('own', 'PrometheusMetricsProvider', PROMETHEUS_ROWS).map((spec) => ({
  ...spec,
  name: `metricsProvider.${spec.name}`,
}))

const PASSED_KEYS = keySpecs('passed', 'FourLetterCommands, JettyAdminServer, ZKAuditProvider, PathStats', [
  [
    '4lw.commands.whitelist',
    'list',
    'srvr',
    '3.4.10 3.5.3',
    'Allowed four-letter commands; * allows all.',
    { defaults: { '3.4': 'all but wchc and wchp' }, implied: '*' },
  ],
  [
    'admin.enableServer',
    'boolean',
    'true',
    '3.5.0',
    'Enables the AdminServer (HTTP). Up to 3.9, only the exact value "false" disables it; 3.10 requires "true".',
    { defaults: { '3.10': 'false' } },
  ],
  ['admin.serverAddress', 'host', '0.0.0.0', '3.5.0', 'Address of the AdminServer.'],
  ['admin.serverPort', 'port', '8080', '3.5.0', 'Port of the AdminServer.'],
  ['admin.commandURL', 'text', '/commands', '3.5.0', 'URL path of AdminServer commands.'],
  ['admin.idleTimeout', 'int ms', '30000', '3.5.0', 'Idle timeout of AdminServer connections.'],
  ['admin.httpVersion', 'int', '11', '3.6.0', 'HTTP version of the AdminServer.'],
  ['admin.portUnification', 'boolean', 'false', '3.6.0', 'The AdminServer accepts both HTTPS and HTTP.'],
  ['admin.forceHttps', 'boolean', 'false', '3.6.3 3.7.1', 'HTTPS-only AdminServer, using the quorum stores.'],
  ['admin.needClientAuth', 'boolean', 'false', '3.9.0', 'AdminServer clients must present a certificate.'],
  ['admin.snapshot.enabled', 'boolean', 'true', '3.9.0', 'Enables the HTTP snapshot command.', { implied: 'false' }],
  ['admin.restore.enabled', 'boolean', 'true', '3.9.0', 'Enables the HTTP restore command.', { implied: 'false' }],
  ['admin.rateLimiterIntervalInMS', 'int ms', '300000', '3.9.0', 'Minimum interval between snapshots or restores.'],
  ['audit.enable', 'boolean', 'false', '3.6.0', 'Enables the audit log.'],
  ['audit.impl.class', 'class', 'org.apache.zookeeper.audit.Slf4jAuditLogger', '3.6.0', 'Audit logger class.'],
  ['messageTracker.Enabled', 'boolean', 'false', '3.6.0', 'Keeps the last messages between servers.'],
  ['messageTracker.BufferSize', 'int', '10', '3.6.0', 'Number of messages that the message tracker keeps.'],
  ['pathStats.enabled', 'boolean', 'false', '3.6.0', 'Counts requests by path.'],
  ['pathStats.slotCapacity', 'int', '60', '3.6.0', 'Number of time slots for path statistics.'],
  ['pathStats.slotDuration', 'int s', '15', '3.6.0', 'Duration of a path statistics slot.'],
  ['pathStats.maxDepth', 'int', '6', '3.6.0', 'Maximum path depth in path statistics.'],
  ['pathStats.initialDelay', 'int s', '5', '3.6.0', 'Delay before path statistics start.'],
  ['pathStats.delay', 'int s', '5', '3.6.0', 'Interval at which path statistics are aggregated.'],
  ['pathStats.topPathMax', 'int', '20', '3.6.0', 'Number of paths reported.'],
  ['pathStats.sampleRate', 'decimal', '0.1', '3.6.0', 'Fraction of requests that is sampled.'],
  ['jmx.log4j.disable', 'boolean', 'false', '3.4.0', 'Disables the log4j beans in JMX.'],
])

export const OBSERVABILITY_KEYS = [...PARSER_KEYS, ...PROMETHEUS, ...PASSED_KEYS]
