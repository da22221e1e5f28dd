/* For each difference between patch releases, a way to observe it on the jars of a release, without asking zkops. */
import { chmodSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { findJava } from '../../../src/sandbox/programs.ts'
import { create, record } from '../../helpers/builders/log.ts'
import { BASE, node, snapshot } from '../../helpers/builders/snapshot.ts'
import { run } from '../../helpers/cli/run.ts'
import { damagedCopy, ENTRIES } from '../../helpers/damage/catalogue.ts'
import { entry } from '../../helpers/damage/catalogue-entry.ts'
import { MEMBER_ENTRIES } from '../../helpers/damage/catalogue-members.ts'
import { recorded } from '../../helpers/fixtures/fixtures.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'
import { SOUND } from '../../helpers/models/security/combination.ts'
import { CombinationFiles } from '../../helpers/models/security/files.ts'
import { startAll, UNPRIVILEGED } from '../../helpers/oracles/server-start.ts'
import { installationOf, runJava } from '../../helpers/oracles/zookeeper.ts'

export interface Witness {
  /** The first release on which the observation can be made. */
  readonly from?: string
  observe(version: string): Promise<boolean>
}

const CATALOGUE = [
  ...ENTRIES,
  ...MEMBER_ENTRIES,
  entry('V3', 'a record of 1.5 MB', (files) => {
    files.log().append(record(create(files.log().zxidOf(-1) + 1n, '/large', new Uint8Array(1.5e6))))
  }),
]

function damaged(version, what) {
  const damage = CATALOGUE.find((one) => one.what === what)
  const fixture = `${recorded(version)}/${damage.role ? 'ensemble/server.3' : 'standalone'}`
  return damagedCopy(fixture, damage, scratchDirectory())
}

async function outcomeOf(version, files, properties = [], wrapper = []) {
  const jvmFlags = properties.map((property) => `-D${property}`)
  const [{ serves, lastZxid, nodes, message }] = await startAll(version, [files], jvmFlags, wrapper)
  return serves ? `serves ${lastZxid}, ${nodes} znodes` : message
}

/** Starts a server on files with a damage of the catalogue. */
const start = (what, outcome, { from = undefined, properties = [], filesOf = undefined } = {}): Witness => ({
  from,
  observe: async (version) => outcome.test(await outcomeOf(version, damaged(filesOf ?? version, what), properties)),
})

const refusesReadOnlyDirectory: Witness = {
  async observe(version) {
    const files = damaged(version, 'nothing')
    chmodSync(join(files.dataDir, 'version-2'), 0o500)
    const outcome = await outcomeOf(version, files, [], UNPRIVILEGED)
    chmodSync(join(files.dataDir, 'version-2'), 0o700)
    return outcome.includes('Cannot write to')
  },
}

const servesWithRootQuota: Witness = {
  from: '3.6.0',
  async observe(version) {
    const dir = scratchDirectory()
    mkdirSync(join(dir, 'version-2'))
    writeFileSync(join(dir, 'version-2/snapshot.1'), snapshot([...BASE, node('/zookeeper/quota/zookeeper_limits')]))
    const outcome = await outcomeOf(version, { role: 'standalone', dataDir: dir, logDir: dir, flags: [] })
    return outcome.startsWith('serves')
  },
}

/** Makes a handshake or login in fips-mode that differs from a sound one by `variant`. */
const connection = (variant, expected: 'works' | 'fails'): Witness => ({
  from: '3.8.2',
  async observe(version) {
    const files = new CombinationFiles(scratchDirectory())
    const control = { ...SOUND, kind: variant.kind ?? SOUND.kind, fips: 'false' }
    const attempts = [control, { ...SOUND, fips: 'true', ...variant }].map(
      (given) => `${given.kind}\t${files.write(given)}\t${given.host}`,
    )
    const output = await runJava(version, 'SecurityOracle', [], `${[...files.conversions, ...attempts].join('\n')}\n`)
    const [controlResult, result] = output.match(/(?<=^result ).*/gm)
    if (controlResult !== 'works') throw new Error(`the sound connection fails on ${version}: ${controlResult}`)
    return (result === 'works') === (expected === 'works')
  },
})

/** For a race, which no test can provoke at will: looks for the fix in the disassembled class. */
const code = (className, fix, from = undefined): Witness => ({
  from,
  async observe(version) {
    const { location } = await installationOf(version)
    const jar = readdirSync(join(location, 'lib')).find((name) => /^zookeeper-\d/.test(name))
    const javap = ['-m', 'jdk.jdeps/com.sun.tools.javap.Main', '-p', '-c', '-cp', join(location, 'lib', jar)]
    const { exitCode, stdout, stderr } = await run(findJava(), [...javap, `org.apache.zookeeper.server.${className}`])
    if (exitCode !== 0) throw new Error(stderr)
    return fix.test(stdout)
  },
})

const TRUSTED = 'no snapshots, trusted'
const appliesMultiCreate2 = start('create2 in a multi', /62 znodes/, { from: '3.6.0' })
const replacesAclOfExistingZnode = code(
  'DataTree',
  /nodes:.*\n(.*\n){1,9}.*putfield.*DataNode\.acl:.*\n.*NodeExistsException/,
)

/** The entries of config/patch-releases.ts. */
export const BEHAVIOR_WITNESSES: Readonly<Record<string, Witness>> = {
  acceptedEpochMessage: start('currentEpoch above acceptedEpoch', /The accepted epoch, 2/),
  checksWritable: refusesReadOnlyDirectory,
  checksMixed: start('logs in the directory of snapshots', /has log files/),
  missingAclsMessage: start('ACL vector null', /missing acls/),
  requiresSnapshot: start('no snapshots', /No snapshot found/),
  reconfiguresSafely: code('quorum.QuorumPeer', /AddressTuple/),
  readsTrustEmpty: start(TRUSTED, /^serves/, { from: '3.5.5' }),
  trustEmptyReplays: start(TRUSTED, /^serves 0x[^0]/, { from: '3.5.5' }),
  readsExtraSize: start('a record of 1.5 MB', /^serves/),
  keepsListPrivate: code('quorum.QuorumPeer', /we don\\?'t store the last seen config/),
  survivesFullLogDisk: code('persistence.FileTxnSnapLog', /Unable to truncate Txn log/),
  discardsPartialSync: code('quorum.Learner', /LearnerZooKeeperServer\.shutdown:\(Z\)V/),
  readsTemporaryEpoch: start('below the data, tmp has it', /^serves/),
  appliesMultiCreate2,
  syncsDiffSafely: code('quorum.Learner', /appendRequest|ZKDatabase\.commit:/),
  // In these files, the log changes a znode of the newest snapshot.
  looksUpAcls: start('access lists of all znodes not there', /Failed to fetch acls/, { from: '3.6.0', filesOf: '3.9' }),
  capsLimit: start('nothing', /^serves/, { from: '3.5.7', properties: [`jute.maxbuffer=${2 ** 30}`] }),
  deletesEmptyLog: start('newest log empty', /^serves/),
  refusesGaps: start('records cut out of the last log', /out of order/),
  fipsSendsNoDigest: connection({ kind: 'quorum login' }, 'fails'),
  fipsRefusesDigest: connection({ kind: 'client login' }, 'fails'),
  trustsEqualSubjects: connection({ trust: 'ca renewed' }, 'works'),
  verifiesHostsInFipsMode: connection({ names: 'DNS:other' }, 'fails'),
  ignoresRootQuota: servesWithRootQuota,
  missingAclsSpelling: start('ACL vector null', /Incorrect/),
}

/** The rules of tree/rules.ts that came with a patch release. */
export const RULE_WITNESSES: Readonly<Record<string, Witness>> = {
  parentFirst: code('DataTree', /serializeNodeData/),
  existsByPath: replacesAclOfExistingZnode,
  aclRepair: replacesAclOfExistingZnode,
  create2InMulti: appliesMultiCreate2,
  containers: code('DataTree', /getContainers/),
}
