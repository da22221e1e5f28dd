/* What is fuzzed: readers of bytes and text that somebody else wrote, with inputs to begin with. */

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gunzipSync, gzipSync } from 'node:zlib'
import { isInProgress, progressOf } from '../../src/change/ensemble/journal.ts'
import { readJournal } from '../../src/change/ensemble/read-journal.ts'
import { listBundles } from '../../src/change/files/read-bundles.ts'
import { staleOutsideTarget } from '../../src/change/files/undo-bundle.ts'
import { bundleState, findChangedSibling } from '../../src/change/files/undo-state.ts'
import { jaasLogin } from '../../src/config/client/jaas-login.ts'
import { parseClientConfig } from '../../src/config/client/properties.ts'
import { openKey } from '../../src/config/files/open-key.ts'
import { openStore } from '../../src/config/files/open-store.ts'
import { formatConfig } from '../../src/config/format.ts'
import { inventoryProblems } from '../../src/config/inventory/check.ts'
import { inventoryEnsemble, type RawEnsemble } from '../../src/config/inventory/inventory.ts'
import { schemaProblems } from '../../src/config/inventory/schema-problems.ts'
import { readYaml } from '../../src/config/inventory/yaml.ts'
import { lastEntries, parseProperties } from '../../src/config/java/properties.ts'
import { javaTrim } from '../../src/config/java/values.ts'
import { parseJvmEnv } from '../../src/config/jvm-env.ts'
import { releaseOf } from '../../src/config/release.ts'
import { redactConfigLines } from '../../src/config/shown-lines.ts'
import { verdictInMemory } from '../../src/config/verdict/memory-view.ts'
import { readHealthState } from '../../src/ensemble/state/state.ts'
import { parseAuditLine } from '../../src/formats/audit/line.ts'
import { adler32 } from '../../src/formats/checksum/adler32.ts'
import { gunzip } from '../../src/formats/compression/gunzip.ts'
import { snappyDecoder } from '../../src/formats/compression/snappy.ts'
import { snappySalvage } from '../../src/formats/compression/snappy-salvage.ts'
import { createKernel } from '../../src/formats/kernel/create.ts'
import type { Kernel } from '../../src/formats/kernel/kernel.ts'
import { decodePayload } from '../../src/formats/payload/decode.ts'
import { parseJson } from '../../src/formats/payload/json.ts'
import { createSnapshotKernel } from '../../src/formats/snapshot/kernel/create.ts'
import type { SnapshotKernel } from '../../src/formats/snapshot/kernel/kernel.ts'
import { nodeAt } from '../../src/formats/snapshot/node.ts'
import { surveySnapshot } from '../../src/formats/snapshot/salvage/survey.ts'
import { scanSnapshot } from '../../src/formats/snapshot/scan.ts'
import { decodeTxn } from '../../src/formats/txnlog/decode.ts'
import { endFindings } from '../../src/formats/txnlog/end-findings.ts'
import { DEFAULT_JUTE_MAXBUFFER, payloadLimit, scanLog } from '../../src/formats/txnlog/scan.ts'
import { surveyLog } from '../../src/formats/txnlog/survey.ts'
import { parseBody, parseText } from '../../src/net/observe/connections.ts'
import { dumpOfBody, dumpOfText } from '../../src/net/observe/ephemerals.ts'
import { metricsFrom, mntrEntries, serverStatsMetrics, srvrFields, srvrMetrics } from '../../src/net/observe/keys.ts'
import { membershipOfConf, membershipOfVotingView, settingsOfConf } from '../../src/net/observe/membership.ts'
import { summaryOfText, watchesOfText } from '../../src/net/observe/watches.ts'
import { readPlan } from '../../src/operations/quorum/read-plan.ts'
import { readSavedPlan } from '../../src/operations/reconfig/plan/saved-plan.ts'
import { isKind } from '../../src/support/errors.ts'
import { encodeTxn } from '../helpers/builders/encode.ts'
import { readBytes, usedBytes } from '../helpers/builders/log.ts'
import { snappy } from '../helpers/builders/snapshot.ts'
import { CONNECT_REPLY, REPLIES, readReplies, replyFrame } from '../helpers/builders/wire-replies.ts'
import { createKeytoolCa, STORE_PASSWORD } from '../helpers/certificates/keytool.ts'
import { checksumOffsets } from '../helpers/damage/damaged-directory.ts'
import { plainKernel } from '../helpers/oracles/kernels/log.ts'
import { plainSnapshotKernel } from '../helpers/oracles/kernels/snapshot.ts'

export interface Target {
  seeds(): readonly Uint8Array[]
  /** Puts checksums right, so that what lies behind them is reached. */
  repair?(input: Buffer): Buffer
  read(input: Uint8Array): unknown
}

const LIMIT = payloadLimit(DEFAULT_JUTE_MAXBUFFER)
const text = (input: Uint8Array) => Buffer.from(input).toString()
const texts = (...all: readonly string[]) => all.map((one) => Buffer.from(one))
const folder = mkdtempSync(join(tmpdir(), 'zkops-fuzz-files-'))
process.on('exit', () => rmSync(folder, { recursive: true }))

function orInputError(read: () => unknown): void {
  try {
    read()
  } catch (error) {
    if (!isKind(error, 'input')) throw error
  }
}

/** Files of real servers whose names fit. */
function fixtures(name: RegExp): readonly Buffer[] {
  const files = readdirSync('test/fixtures', { recursive: true, encoding: 'utf8' }).filter((file) => name.test(file))
  return files.sort().map((file) => readFileSync(join('test/fixtures', file)))
}

/** Undefined when zlib does not take it. */
function unpacked(input: Uint8Array): Buffer | undefined {
  try {
    return gunzipSync(input)
  } catch {
    return undefined
  }
}

/** What comes out of a generator, and what it returns. */
async function all<T, R>(parts: AsyncGenerator<T, R>, look: (part: T) => void): Promise<R> {
  for (;;) {
    const { done, value } = await parts.next()
    if (done) return value
    look(value)
  }
}

async function readLog(kernel: Kernel, input: Uint8Array) {
  let records = 0
  const end = await all(scanLog(kernel, readBytes(input), { limit: LIMIT }), ({ bytes, table, count }) => {
    for (let row = 0; row < count; row++) {
      const payload = bytes.subarray(table[2 * row]! + 12, table[2 * row]! + 12 + table[2 * row + 1]!)
      const txn = decodeTxn(payload)
      const written = encodeTxn(txn)
      if (Buffer.compare(written, payload) === 0) continue
      // true and the empty list have several forms
      assert.deepEqual([written.length, decodeTxn(written)], [payload.length, txn])
    }
    records += count
  })
  const at = { file: 'log.1', isLast: true, lastZxid: null, juteMaxbuffer: DEFAULT_JUTE_MAXBUFFER }
  return { records, end, findings: endFindings(end, at) }
}

async function readSnapshot(kernel: SnapshotKernel, input: Uint8Array) {
  const nodes: unknown[] = []
  const end = await all(scanSnapshot(kernel, readBytes(input), { limit: LIMIT, digest: true }), (part) => {
    if (part.kind !== 'nodes') return
    for (let row = 0; row < part.count; row++) nodes.push(nodeAt(part, row).stat)
  })
  return { nodes, end }
}

const [log, plainLog] = [createKernel(), plainKernel()]
const [snapshot, plainSnapshot] = [createSnapshotKernel(), plainSnapshotKernel()]
const RELEASES = ['3.4.14', '3.6.4', '3.9.5'].map((name) => releaseOf(name)!)

export const TARGETS: Readonly<Record<string, Target>> = {
  log: {
    seeds: () => fixtures(/\/log\.[0-9a-f]+$/).map((bytes) => bytes.subarray(0, usedBytes(bytes))),
    repair(input) {
      for (let at = 16; at + 13 < input.length;) {
        const end = at + 12 + input.readInt32BE(at + 8)
        if (end <= at + 12 || end > input.length) break
        input.writeUInt32BE(adler32(input, 1, at + 12, end), at + 4)
        at = end + 1
      }
      return input
    },
    async read(input) {
      assert.deepEqual(await readLog(log, input), await readLog(plainLog, input))
      let at = 0
      await all(surveyLog(plainLog, readBytes(input), LIMIT), (part) => {
        if (part.kind === 'records') return
        assert(part.offset >= at, 'a survey goes back')
        at = part.offset
      })
    },
  },
  snapshot: {
    seeds: () => fixtures(/\/snapshot\.[0-9a-f]+$/),
    repair(input) {
      for (const at of checksumOffsets(input)) input.writeUInt32BE(adler32(input, 1, 0, at), at + 4)
      return input
    },
    async read(input) {
      assert.deepEqual(await readSnapshot(snapshot, input), await readSnapshot(plainSnapshot, input))
      const options = { limit: LIMIT, trusted: false, maxEpoch: 10, lastZxid: null, breaks: [] }
      await surveySnapshot(plainSnapshot, readBytes(input), options)
    },
  },
  gzip: {
    seeds: () => [
      ...fixtures(/\.gz$/).slice(0, 8),
      gzipSync('a'.repeat(500), { level: 1 }),
      gzipSync('abc', { level: 0 }),
    ],
    read(input) {
      const unpacking = gunzip()
      const pieces: Uint8Array[] = []
      let left: Uint8Array | null = input
      for (let step = unpacking.next(null); !step.done;) {
        if (step.value !== null) pieces.push(step.value)
        step = unpacking.next(step.value === null ? left : null)
        if (step.value === null) left = null
      }
      const expected = unpacked(input)
      if (expected !== undefined) assert(Buffer.concat(pieces).equals(expected), 'zlib unpacks it otherwise')
    },
  },
  snappy: {
    seeds: () => [...fixtures(/\.snappy$/), snappy(Buffer.from('abcdefgh'.repeat(9000)))],
    read(input) {
      const salvage = snappySalvage(Buffer.from('ZKSN'))
      for (const part of [salvage.push(input), salvage.end()]) for (const _ of part);
      const decoder = snappyDecoder()
      for (const _ of decoder.push(input));
      decoder.end()
    },
  },
  payload: {
    seeds: () => [
      ...texts('{"a":[1,2.5,12345678901234567890]}', 'server.1=zk1:2888:3888:participant;0.0.0.0:2181\nversion=1f'),
      ...texts('count=1,bytes=-1=;byteHardLimit=5', '\xac\xed\0\x05sr\0\x01a', 'PBUF\n\x05hbase', '\0\0\0\x01'),
      ...[gzipSync('{"a":1}'), snappy(Buffer.from('{"a":1}')), Buffer.from('\xff\x06\0\0sNaPpY', 'latin1')],
    ],
    read(input) {
      for (const path of ['/a', '/zookeeper/config', '/zookeeper/quota/a/zookeeper_limits'])
        JSON.stringify(decodePayload(Buffer.from(path), input))
    },
  },
  store: {
    seeds() {
      const authority = createKeytoolCa(folder)
      const own = authority.issue('zk')
      // without a MAC and encryption damage reaches the bags
      const bare = ['pkcs12', '-export', '-in', own.pem, '-nomac', '-passout', `pass:${STORE_PASSWORD}`]
      const ciphers = ['NONE', 'AES-256-CBC', 'PBE-SHA1-3DES']
      return [
        ...[own, authority.trust].flatMap(Object.values).map((file) => readFileSync(file)),
        ...ciphers.map((cipher) => execFileSync('openssl', [...bare, '-noiter', '-certpbe', cipher])),
      ]
    },
    read: (input) => [openStore(input, STORE_PASSWORD), openKey(input, STORE_PASSWORD, null)],
  },
  jaas: {
    seeds: () =>
      texts(
        '// comment\nKafkaClient { a.B optional; };\nClient {\n a.DigestLoginModule required /* x */ username=ops password="a\\"b\\101";\n};\n',
        `Client { a.Krb5LoginModule required useKeyTab=true keyTab='\${user.home}/a' principal="a@B" useTicketCache=true; };`,
      ),
    read: (input) =>
      orInputError(() =>
        jaasLogin(text(input), { file: 'f', section: 'Client', properties: new Map([['user.home', '/h']]) }),
      ),
  },
  properties: {
    seeds: () =>
      texts(
        'zookeeper.client.secure=true\nzookeeper.ssl.keyStore.location=a\nzookeeper.ssl.keyStore.password=\\u00e4\n',
        'zookeeper.ssl.client.enable=true\nzookeeper.ssl.enabled.protocols=TLSv1.2,TLSv1.3\nzookeeper.server.principal=a/b@C\n',
      ),
    read: (input) =>
      orInputError(() => parseClientConfig(input, { file: 'f', resolvePath: String, readPassword: String })),
  },
  config: {
    seeds: () =>
      texts(
        'tickTime=2000\ninitLimit=10\nsyncLimit = 5\ndataDir=/d\nclientPort:2181\nserver.1=a:1:2:participant;[::1]:3|b:1:2\n',
        'group.1=1:2\nweight.1=2\n# a\\\n!b\nkey\\=x\\u0041=\\t\\\n  more\nssl.keyStore.password=x\nserver.2=c:1:2:observer\r\n',
        'export SERVER_JVMFLAGS="-Xmx1g -Da.b=c $X" \\\n -XX:MaxDirectMemorySize=5m # z\nJVMFLAGS=-Dx\n',
      ),
    read(input) {
      const properties = parseProperties(input)
      redactConfigLines(text(input).split('\n'))
      parseJvmEnv('java.env', text(input))
      const files = {
        path: 'zoo.cfg',
        zooCfg: input,
        dynamic: { path: 'd', bytes: input },
        myid: '1',
        flags: new Map(),
      }
      for (const release of RELEASES) verdictInMemory(files, release)
      if (properties.error !== null) return
      const said = (bytes: Uint8Array) =>
        [...lastEntries(parseProperties(bytes)).values()].map(({ key, value }) => [javaTrim(key), javaTrim(value)])
      assert.deepEqual(said(formatConfig(properties)), said(input))
    },
  },
  inventory: {
    seeds: () =>
      texts(
        'default: a\nensembles:\n  a: &x\n    connect: h:1,[::1]:2\n    auth: {user: u, passwordEnv: P}\n  b:\n    <<: *x\n    timeout: 5s\n',
        'ensembles:\n  a:\n    servers:\n      - {id: 1, host: h, ports: {client: 1, admin: null}, addresses: [h:1:2]}\n    restart: {here: "x {id}"}\n',
        '%YAML 1.2\n---\na: !!set {b, c}\n? - |\n  d\n: >-\n  "e"\n...\n',
      ),
    read(input) {
      const yaml = readYaml(text(input))
      if ('error' in yaml) return
      const problems = inventoryProblems('f', yaml.value, schemaProblems(yaml.value), yaml.lineOf)
      if (problems.some(({ finding }) => finding.severity === 'error')) return
      const { ensembles } = yaml.value as { ensembles: Record<string, RawEnsemble> }
      for (const [name, raw] of Object.entries(ensembles)) inventoryEnsemble(name, raw)
    },
  },
  replies: {
    seeds: () => REPLIES.map((_, xid) => Buffer.concat([CONNECT_REPLY, replyFrame(xid), replyFrame(xid)])),
    read(input) {
      assert.deepEqual(
        readReplies(input, () => 1 + (input.length % 13)),
        readReplies(input, () => input.length),
      )
    },
  },
  answers: {
    seeds: () =>
      texts(
        'Zookeeper version: 3.9.5-x, built on 1\nLatency min/avg/max: 0/0.5/3\nZxid: 0x1\nMode: leader\nNode count: 5\n',
        'zk_version\t3.9.5\nzk_server_state\tleader\nzk_p99_x\t1.5\nzk_fsynctime{quantile="0.5"}\t1\nzk_a_count\t1\n',
        'clientPort=1\nserverId=1\nmembership: \nserver.1=a:1:2:participant;0.0.0.0:3\ngroup.1=1\nversion=1f',
        ' /10.0.0.7:53002[1](queued=0,recved=5,sent=5,sid=0x1,lop=PING,est=1,to=1,lzxid=0x1,avglat=0,maxlat=3)\n',
        '2 connections watching 1 paths\nTotal watches:2',
        '/a\n\t0x1\n',
        'SessionTracker dump:\nSession Sets (3)/(1):\n1 expire at x:\n\t0x1\nephemeral nodes dump:\nSessions with Ephemerals (1):\n0x1:\n\t/a\n',
        '{"1":{"server_addresses":["a:1"],"election_addresses":["a:2"],"client_address":"","learner_type":"PARTICIPANT"}}',
        '{"connections":[{"remote_socket_address":"a/1.1.1.1:1","session_id":5,"established":1}],"secure_connections":[]}',
        '{"expiry_time_to_session_ids":{"1":[1]},"session_id_to_ephemeral_paths":{"1":["/a"]}}',
      ),
    read(input) {
      const answer = text(input)
      const fields = srvrFields(answer)
      if (fields !== undefined) srvrMetrics(fields)
      metricsFrom(mntrEntries(answer))
      membershipOfConf(answer)
      settingsOfConf(answer)
      summaryOfText(answer)
      watchesOfText(answer, () => {})
      dumpOfText(answer)
      for (const _ of parseText({ text: answer, secure: false, localPort: 1 }));
      for (const line of answer.split('\n')) parseAuditLine(line)
      const body = parseJson(answer)?.value as Readonly<Record<string, unknown>> | null | undefined
      if (typeof body !== 'object' || body === null) return
      membershipOfVotingView(body)
      serverStatsMetrics(body, body.a)
      dumpOfBody(body)
      for (const _ of parseBody(body));
    },
  },
  state: {
    seeds: () =>
      texts(
        '{"zkopsJournal":1,"id":"i","kind":"roll","ensemble":"e","members":["a:1"],"startedAt":"t","by":{"user":"u","host":"h","pid":1,"startedAt":"1"},"plan":{"steps":[]},"data":{}}\n{"at":"t","event":"begin","step":1,"detail":""}\n{"at":"t","event":"resume","by":{"user":"u","host":"h","pid":1,"startedAt":"1"}}\n{"at":"t","event":"end","outcome":"done","detail":""}\n',
        '{"form":1,"target":"e","at":"2026-01-01T00:00:00Z","members":{"1":{"metrics":{},"highestZxid":null,"grown":{"a":[{"since":"2026-01-01","by":1}]}}},"places":{},"breaches":{"a":{"since":"2026-01-01","runs":1}},"leaderChanges":[]}',
        '{"zkopsUndo":3,"root":"/r","kind":"k","time":"t","entries":[{"target":"a","old":{"kind":"file","bytes":1,"sha256":"x","name":"old-1-a"},"fresh":null}],"folders":[{"folder":"","mtimeMs":1,"others":[]}]}',
        '{"zkopsPlan":1,"wanted":{},"accept":[],"plan":{"id":"x","kind":"k","base":{"version":"0x1","memberships":[["1"],["1","2"]]},"steps":[{"n":1}]}}',
        'now 1,2,3\ndown 3\nreconfig server.1=a:1:2;3 2 3\nrestart 1 2\n[["1","2"],["1"]]\n',
      ),
    async read(input) {
      const bundle = join(folder, 'zkops-undo/2026')
      mkdirSync(bundle, { recursive: true })
      const file = join(bundle, 'bundle.json')
      writeFileSync(file, input)
      const known = async (work: () => Promise<unknown>) => {
        try {
          await work()
        } catch (error) {
          if (!String((error as { code?: unknown }).code).startsWith('input.')) throw error
        }
      }
      await known(async () => {
        const journal = await readJournal(file)
        progressOf(journal)
        isInProgress(journal)
      })
      await known(() => readHealthState(file, 'e'))
      await known(() => readSavedPlan(file))
      await known(() => readPlan(file, 'reconfig'))
      for (const one of await listBundles(folder)) {
        await bundleState(one)
        await staleOutsideTarget(one)
        await findChangedSibling(one)
      }
    },
  },
}
