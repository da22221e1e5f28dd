/* The message and the remedy follow from the whole record, in the logs of servers and of clients. */
import { expect, test } from 'vitest'
import { diagnoseFiles, frame, record } from '../../helpers/fixtures/server-logs.ts'

const HANDSHAKE = 'javax.net.ssl.SSLHandshakeException: '
const FOLLOWING = ['Exception when following the leader', 'java.net.SocketTimeoutException: Read timed out']
const NO_LOGIN =
  'java.io.IOException: Could not configure server because SASL configuration did not allow the  ZooKeeper server to authenticate itself properly: javax.security.auth.login.LoginException'
const LISTENING = 'Exception while listening to address zk1/198.51.100.1:3888'

test.each([
  [['Oops', 'java.lang.OutOfMemoryError: Java heap space'], 'out-of-memory', /raise -Xmx/],
  [['Oops', 'java.lang.OutOfMemoryError: unable to create new native thread'], 'thread-limit', /ulimit -u/],
  [['Oops', 'java.lang.OutOfMemoryError: Direct buffer memory'], 'out-of-memory', /MaxDirectMemorySize/],
  [['Oops', 'java.lang.OutOfMemoryError: Metaspace'], 'out-of-memory', /MaxMetaspaceSize/],
  [
    ['maxCnxns is not configured', '#', '# There is insufficient memory for the Java Runtime Environment to continue.'],
    'out-of-memory',
    /lower -Xms/,
  ],
  [
    [LISTENING, 'java.net.BindException: Cannot assign requested address'],
    'bind-failed',
    /198\.51\.100\.1:3888.*quorumListenOnAllIPs/,
  ],
  [[LISTENING, 'java.net.BindException: Address already in use'], 'port-in-use', /election port/],
  [
    [LISTENING, 'java.net.BindException: Die Adresse wird bereits verwendet'],
    'bind-failed',
    /in use.*resolves to this host/,
  ],
  [
    [
      'Unable to start AdminServer, exiting abnormally',
      'java.io.IOException: Failed to bind to /0.0.0.0:8080',
      'Caused by: java.net.BindException: Die Adresse wird bereits verwendet',
    ],
    'bind-failed',
    /AdminServer port \S*8080.*admin\.serverPort/,
  ],
  [[LISTENING, 'java.net.SocketException: Unresolved address'], 'peer-unresolved', /its own address/],
  [
    ['Oops', 'java.io.IOException: Leader failed to initialize any of the following sockets: [zk1:2888]'],
    'bind-failed',
    /quorum port zk1:2888/,
  ],
  [['Oops', `${HANDSHAKE}Failed to verify both host address and host name`], 'tls', /reverse DNS/],
  [['Oops', `${HANDSHAKE}PKIX path building failed`], 'tls', /trust store/],
  [
    ['Oops', `${HANDSHAKE}PKIX path validation failed`, 'Caused by: java.security.cert.CertificateExpiredException: x'],
    'tls',
    /expired/,
  ],
  [['Oops', `${HANDSHAKE}no cipher suites in common`], 'tls', /ssl\.ciphersuites/],
  [['Oops', `${HANDSHAKE}Received fatal alert: bad_certificate`], 'tls', /rejected by the other side/],
  [[...FOLLOWING, frame('server.quorum.Learner.syncWithLeader')], 'sync-timeout', /joining.*MTU.*Raise initLimit/],
  [[...FOLLOWING, frame('server.quorum.Follower.followLeader')], 'sync-timeout', /for the leader.*Raise syncLimit/],
  [
    ['Oops', 'java.lang.InterruptedException: Timeout while waiting for epoch from quorum'],
    'election-loop',
    /waiting for epoch/,
  ],
  [['Oops', `${NO_LOGIN}: Connection refused`], 'sasl', /KDC/],
  [['Oops', NO_LOGIN, frame('server.ServerCnxnFactory.configureSaslLogin')], 'sasl', /KDC/],
  [['Oops', `${NO_LOGIN}: Checksum failed`], 'sasl', /keytab/],
  [['Invalid server id: 193273528320'], 'client-on-election-port', /client.*election port/],
  [['Exception causing close of session 0x0: Len error 1347375956'], 'foreign-protocol', /"POST" \(HTTP\)/],
])('%j is diagnose.%s', async (lines, code, words) => {
  const { findings } = await diagnoseFiles({ 'zk.log': record(0, 1, 'WARN', ...lines) })
  const text = `${findings[0]!.message} ${findings[0]!.remedy}`
  expect(findings.map((finding) => finding.code)).toEqual([`diagnose.${code}`])
  expect(text).toMatch(words)
  expect(text.includes('myid')).toBe(findings[0]!.variant === 'address-not-local')
  if (!lines[1]?.includes('heap')) expect(text).not.toMatch(/aise -Xmx/)
})

test.each([
  ['ZooKeeperServerMain.runFromConfig', 'error'],
  ['quorum.QuorumPeer.start', 'info'],
])('an AdminServer that cannot start below %s is of severity %s', async (method, severity) => {
  const trace = [
    'org.apache.zookeeper.server.admin.AdminServer$AdminServerException: Problem starting AdminServer on address 0.0.0.0, port 8080',
    frame(`server.${method}`),
    'Caused by: java.net.BindException: Address already in use',
  ]
  expect((await diagnoseFiles({ 'zk.log': trace.join('\n') })).findings).toMatchObject([{ severity }])
})

test.each([
  [200, ['warning diagnose.sasl']],
  [2, ['info diagnose.unknown-warning']],
])('%i connections without a quorum login give %j', async (count, expected) => {
  const warning =
    'Maintaining learner connection despite SASL authentication failure. server addr: /198.51.100.2:40000, quorum.auth.serverRequireSasl: false'
  const log = Array.from({ length: count }, (_, i) => record(i / 4, 1, 'WARN', warning)).join('')
  const { findings } = await diagnoseFiles({ 'zk.log': log })
  expect(findings.map(({ severity, code }) => `${severity} ${code}`)).toEqual(expected)
})

function ofClient(seconds: number, level: string, ...lines: readonly string[]): string {
  return record(seconds, '', level, ...lines).replace(/\[myid:\].*?\] - /, `${level} org.apache.zookeeper.ClientCnxn: `)
}

const CLOSING = 'Session 0x0 for server zk1/198.51.100.1:2181, unexpected error'
const REFUSED = [CLOSING, 'java.net.ConnectException: Connection refused']

test.each([
  [REFUSED, 'client.refused'],
  [[CLOSING, 'java.net.NoRouteToHostException: No route to host'], 'client.unreachable'],
  [[CLOSING, 'java.io.IOException: Packet len5000000 is out of range!'], 'diagnose.oversized-packet'],
  [[CLOSING, `${HANDSHAKE}PKIX path building failed`], 'client.tls'],
  [[CLOSING, 'javax.security.sasl.SaslException: GSS initiate failed'], 'client.sasl'],
  [[CLOSING, 'java.net.UnknownHostException: zk1'], 'client.unresolved'],
  [['Client session timed out, have not heard from server in 4001ms for sessionid 0x10a'], 'client.timeout'],
  [
    ['Failed', 'org.apache.zookeeper.KeeperException$NoAuthException: KeeperErrorCode = NoAuth for /a'],
    'server.no-auth',
  ],
  [['Error while creating ephemeral at /brokers/ids/7, node already exists'], 'client.broker-registered'],
])('a client that logs %j has %s, with the address that it dialed', async (lines, code) => {
  const log =
    ofClient(0, 'INFO', 'Opening socket connection to server zk1/198.51.100.1:2181.') + ofClient(1, 'WARN', ...lines)
  const { cause, findings, servers, clients } = await diagnoseFiles({ 'app.log': log })
  expect([cause, servers, clients[0]!.addresses]).toEqual([code, [], ['zk1/198.51.100.1:2181']])
  expect(findings[0]!.message).toMatch(/^the client of /)
})

test('a client error is related to the servers: their fault, or their port', async () => {
  const client = { 'app.log': ofClient(30, 'WARN', ...REFUSED) }
  const dead = record(
    0,
    1,
    'ERROR',
    'Unexpected exception, exiting abnormally',
    'java.net.BindException: Address in use',
  )
  expect((await diagnoseFiles({ ...client, 'zk.log': dead })).findings).toMatchObject([
    { code: 'diagnose.port-in-use' },
    { code: 'client.refused', consequenceOf: 'diagnose.port-in-use' },
  ])
  const elsewhere = record(0, 1, 'INFO', 'binding to port 0.0.0.0/0.0.0.0:2182')
  expect((await diagnoseFiles({ ...client, 'zk.log': elsewhere })).findings[0]!.message).toContain(
    'port 2182, not 2181',
  )
})

test('a client that reconnects at once has no fault, and the other errors of its application are only counted', async () => {
  const connected = ofClient(2, 'INFO', 'Session establishment complete on server zk2/198.51.100.2:2181')
  const other = '2026-01-01 00:00:03,000 ERROR shop.Cart: Failed\njava.lang.OutOfMemoryError: Java heap space\n'
  const result = await diagnoseFiles({ 'app.log': ofClient(1, 'WARN', ...REFUSED) + connected + other })
  expect([result.cause, result.servers, result.unexplained.errors]).toEqual([null, [], 1])
})

test.each([
  ['WARNING kazoo.client Connection dropped: socket connection error: Connection refused', 'client.refused'],
  [
    '2026-01-01 00:00:00,000:7(0x7f):ZOO_ERROR@handle_socket_error_msg@1: Socket [198.51.100.1:2181] zk retcode=-4, errno=111(Connection refused)',
    'client.refused',
  ],
  [
    ofClient(0, 'WARN', "SASL configuration failed: No JAAS configuration section named 'Client'") +
      ofClient(0, 'ERROR', '[ZooKeeperClient] Auth failed.') +
      ofClient(1, 'INFO', 'Unable to read additional data from server sessionid 0x0'),
    'client.closed',
  ],
])('the client log %j has only the fault %s', async (log, code) => {
  const { findings } = await diagnoseFiles({ 'app.log': log })
  expect(findings.filter(({ severity }) => severity !== 'info').map((finding) => finding.code)).toEqual([code])
})

test.each([
  [
    'a trace that is cut off',
    record(
      0,
      1,
      'ERROR',
      'Unexpected exception, exiting abnormally',
      'java.io.EOFException',
      frame('server.persistence.FileHeader.deserialize'),
    ),
    'log.empty',
  ],
  ['a trace with empty lines', record(0, 1, 'WARN', ...FOLLOWING).replaceAll('\n', '\n\n'), 'diagnose.sync-timeout'],
  [
    'a fragment with an early attempt to reach the leader',
    record(0, 1, 'WARN', 'Unexpected exception, tries=2, connecting to /198.51.100.2:2888', REFUSED[1]!),
    'diagnose.election-loop',
  ],
  [
    'the errors of an entry point beside another container',
    "app-1  | ready\nzk-1  | cp: cannot stat '/conf/zoo.cfg': No such file or directory\n",
    'diagnose.start-failed',
  ],
])('%s still gives the cause', async (_, log, cause) => {
  expect((await diagnoseFiles({ 'zk.log': log })).cause).toBe(cause)
})

test('the reason that a client logs precedes the rejection that the server logs', async () => {
  const { findings } = await diagnoseFiles({
    'zk.log': record(0, 1, 'WARN', 'Exception caught', `${HANDSHAKE}Received fatal alert: certificate_unknown`),
    'app.log': ofClient(0, 'WARN', CLOSING, `${HANDSHAKE}validity check failed`),
  })
  expect(findings).toMatchObject([{ code: 'client.tls', variant: 'expired' }, { consequenceOf: 'client.tls' }])
})

test("the threads of Kafka's controller are not the ZooKeeper client", async () => {
  const broker = `[2026-01-01 00:00:01,000] WARN [RequestSendThread controllerId=1] Connection failed (kafka.controller.RequestSendThread)\n${REFUSED[1]}\n`
  const log = ofClient(0, 'INFO', 'Session establishment complete on server zk2/198.51.100.2:2181') + broker
  expect((await diagnoseFiles({ 'server.log': log })).cause).toBeNull()
})

test('a member without a snapshot is advised to resync', async () => {
  const failed = record(
    1,
    1,
    'ERROR',
    'Unable to load database on disk',
    'java.io.IOException: No snapshot found, but there are log entries',
  )
  const { findings } = await diagnoseFiles({ 'zk.log': record(0, 1, 'INFO', 'Starting quorum peer') + failed })
  expect(findings[0]!.remedy).toMatch(/^If the other members have a quorum, resync/)
})

test('a missing JAAS section may be a file that the server cannot read', async () => {
  const exception = "java.io.IOException: No JAAS configuration section named 'Server' was found in '/etc/zk.jaas'."
  const log = record(0, 1, 'ERROR', 'Unexpected exception, exiting abnormally', exception)
  const [finding] = (await diagnoseFiles({ 'zk1.log': log })).findings
  expect(finding).toMatchObject({
    code: 'diagnose.sasl',
    message: expect.stringContaining('could not load its section of the JAAS file'),
    remedy: expect.stringContaining("the server's user can read it"),
  })
})
