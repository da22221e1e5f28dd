/* Synthetic preflight evidence for a healthy member, which a test can modify. No server runs. */
import { releaseOf } from '../../../src/config/release.ts'
import { membershipOf } from '../../../src/net/observe/membership.ts'

export const entries = (ids) => ids.map((id) => `server.${id}=zk${id}:2888:3888`)
export const list = (ids, from = 'conf', version = '0') => membershipOf([...entries(ids), `version=${version}`], from)

const ALLOWED = { answer: 'yes' }
export const DENIED = { answer: 'no', why: 'it belongs to root' }
export const UNKNOWN_ACCESS = { answer: 'unknown' }
export const BASE = 'dataDir=/data\ndataLogDir=/logs\nclientPort=2181\ninitLimit=10\nsyncLimit=5\n'
export const listing = (...ids) => `${BASE}${entries(ids).join('\n')}\n`
const JAAS_FLAG = '-Djava.security.auth.login.config=/conf/jaas'
const STARTED_MS = 100_000
const LATER_MS = 200_000

export const file = (path, content, status = 'read') => ({ path, content, status, modifiedMs: 0 })
export const names = (...all) =>
  all.map((name) => ({ name, bytes: 0, modifiedMs: 0, readable: ALLOWED, writable: ALLOWED }))

function directory(path, dataFiles, myid?) {
  const store = { path: `${path}/version-2`, writable: ALLOWED }
  return { path, myid, writable: ALLOWED, store, dataFiles, mountRoot: '/', disk: { freeBytes: 2 ** 30 } }
}

export function surveyedMember(id = 1, config = listing(1, 2, 3)) {
  const dataDir = directory('/data', names('snapshot.0', 'snapshot.100000003', 'currentEpoch'), id)
  const dataLogDir = directory('/logs', names('log.100000001', 'log.100000005'))
  const files = {
    config: file('/conf/zoo.cfg', config),
    myid: file('/data/myid', `${id}\n`),
    currentEpoch: file('/data/version-2/currentEpoch', '1'),
    acceptedEpoch: file('/data/version-2/acceptedEpoch', '1'),
  }
  const paths = [
    '/conf/zoo.cfg',
    '/conf/dyn',
    '/conf/java.env',
    '/conf/jaas',
    '/data/myid',
    '/key.pem',
    '/trust.pem',
    '/logs/version-2',
    '/data/version-2',
  ]
  return {
    id,
    votes: true,
    release: releaseOf('3.9'),
    expected: list([1, 2, 3]),
    storesMembership: false,
    nextCommand: { kind: 'zookeeper', flags: [JAAS_FLAG], environment: {}, unpredictedNames: [] },
    answer: {
      state: 'following',
      version: '3.9.5',
      zxid: 0x1_0000_0009n,
      membership: list([1, 2, 3]),
      settings: new Map([
        ['dataDir', '/data/version-2'],
        ['dataLogDir', '/logs/version-2'],
      ]),
      metrics: new Map([['approximate_data_size', 2 ** 24]]),
    },
    survey: {
      configSource: 'inventory',
      state: 'running',
      process: { startedAtMs: STARTED_MS, logDirectory: '/logs', openLogs: [], sharesMounts: true },
      flags: [JAAS_FLAG],
      flagsComplete: true,
      launcherFlags: [],
      units: [{ name: 'zookeeper.service', boot: 'enabled' }],
      memoryBytes: 2 ** 32,
      files,
      dataDir,
      dataLogDir,
      launchers: [file('/conf/java.env', 'SERVER_JVMFLAGS=-Xmx1g\n')],
      directories: [dataDir, dataLogDir],
      configDir: { path: '/conf', writable: ALLOWED },
      absent: [],
      inputs: { changed: [], hidden: [] },
      paths: new Map(paths.map((path) => [path, { readable: ALLOWED, changedMs: 0 }])),
    },
  }
}

/* These functions modify a member as an operator would after its start. */

export function deploy({ survey }, content) {
  Object.assign(survey.files.config, { content, modifiedMs: LATER_MS })
}

export function edit(member, from, to) {
  deploy(member, member.survey.files.config.content.replace(from, to))
}

export const append = (member, line) => edit(member, /$/, `${line}\n`)

function touch({ survey }, path) {
  survey.paths.get(path).changedMs = LATER_MS
}

export function setFlags(member, flags) {
  member.survey.launchers[0].content = `SERVER_JVMFLAGS=${flags}\n`
  member.nextCommand.flags.push(flags)
  touch(member, '/conf/java.env')
}

export function move(member, key, ...files) {
  const { survey } = member
  survey[key] = directory('/new', names(...files), survey[key].myid)
  survey.directories.push(survey[key])
  edit(member, new RegExp(`${key}=.*`), `${key}=/new`)
}

/** The ensemble has a dynamic membership, and the member's dynamic file lists `ids`. */
export function storeDynamic(member, ...ids) {
  deploy(member, `${BASE}reconfigEnabled=true\nstandaloneEnabled=false\ndynamicConfigFile=/conf/dyn\n`)
  member.survey.files.dynamic = file('/conf/dyn', entries(ids).join('\n'))
  member.expected = list([1, 2, 3], 'conf', '100')
}

export function stop(member) {
  member.answer = null
  Object.assign(member.survey, { state: 'absent', process: undefined })
}
