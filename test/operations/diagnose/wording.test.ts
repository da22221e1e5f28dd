/* A diagnosis names what it examined, and the right record and server. */
import { expect, test } from 'vitest'
import { noCauseText } from '../../../src/render/diagnose/summary.ts'
import { diagnoseFiles, record } from '../../helpers/fixtures/server-logs.ts'

test('the headline says so if nothing was examined', async () => {
  const result = await diagnoseFiles({ 'zk.log': record(0, 1, 'INFO', 'Learner received UPTODATE message') })
  expect(noCauseText(result)).toBe('The evidence shows no cause (1 server log).')
  expect(noCauseText({ ...result, logs: [], servers: [] })).toMatch(/^Nothing was examined/)
})

test.each(['Z', '+00:00'])('an exception belongs to the Spring Boot record above it (zone %s)', async (zone) => {
  const log = [
    `2026-01-01T10:00:00.001${zone}  INFO 1 --- [main] org.apache.zookeeper.ZooKeeper   : Initiating client connection, connectString=zk1:2181`,
    `2026-01-01T10:00:01.001${zone}  WARN 1 --- [SendThread(zk1:2181)] org.apache.zookeeper.ClientCnxn  : Session 0x0 for server zk1/10.0.0.1:2181, Closing socket connection.`,
    'java.net.ConnectException: Connection refused',
    '\tat org.apache.zookeeper.ClientCnxnSocketNIO.doTransport(ClientCnxnSocketNIO.java:344)\n',
  ]
  const { findings } = await diagnoseFiles({ 'app.log': log.join('\n') })
  expect(findings).toMatchObject([
    { code: 'client.refused', time: '2026-01-01T10:00:01.001Z', excerpt: expect.stringMatching(/^Session 0x0/) },
  ])
})

test('a server without a known id is named after its host in the journal', async () => {
  const log = [
    'Jan 01 10:00:00 zk1 zkServer.sh[11]: 2026-01-01 10:00:00,001 [myid:] - INFO  [main:o.a.z.s.q.QuorumPeerConfig@177] - Reading configuration from: /conf/zoo.cfg',
    'Jan 01 10:00:09 zk1 systemd[1]: zookeeper.service: Main process exited, code=dumped, status=6/ABRT\n',
  ]
  const { servers } = await diagnoseFiles({ 'journal.log': log.join('\n') })
  expect(servers).toMatchObject([{ name: 'the server on zk1 (zkServer.sh)' }])
})
