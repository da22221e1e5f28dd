import * as Flags from '@oclif/core/flags'
import { ZkopsError } from '../../support/errors.ts'
import type { Resolver } from '../../target/resolver.ts'
import { ACCEPT_LOSS } from './accept-loss.ts'
import { configFlag, directoryFlag, type FlagValues, juteMaxbuffer, zookeeperRelease } from './common.ts'
import { MEMBERS, MULTI_DATA_DIR_FLAGS, membersOf } from './input.ts'
import { INSTALL, missingFlag } from './install.ts'
import { CREDENTIAL_FILES } from './live.ts'
import { output } from './log.ts'
import { ACCEPTED_EPOCH, KEEP_SESSIONS } from './snapshot.ts'

/** The inputs of a recovery plan. */
export const RECOVER = {
  ...MULTI_DATA_DIR_FLAGS,
  ...MEMBERS,
  inventory: {
    ...MEMBERS.inventory,
    summary: 'Inventory of the survivors. Without --server, its servers are the new members.',
  },
  truth: directoryFlag({
    summary: 'Surviving data directory or member id to recover from (default: chosen by comparing them).',
  }),
  server: Flags.string({
    summary: 'Server specification of each member: ID=HOST[:QUORUM:ELECTION[:ROLE]][;CLIENT], as in a server.N entry.',
    multiple: true,
  }),
  from: configFlag({
    summary: 'Configuration file of a survivor, whose settings the new members get (default: --config).',
  }),
  zookeeper: zookeeperRelease({
    summary: 'ZooKeeper release or release line of the new servers (default: 3.9, or 3.4 for 3.4 data).',
  }),
  output: directoryFlag({ summary: `${output.summary} Optional with --install.` }),
  ...INSTALL,
  ...CREDENTIAL_FILES,
  epoch: ACCEPTED_EPOCH,
  sessions: KEEP_SESSIONS,
  'conf-dir': Flags.string({
    summary: 'Configuration directory of the members (default: that of --from or a survivor, or /etc/zookeeper).',
  }),
  'zookeeper-home': Flags.string({
    summary: "ZooKeeper installation directory for a new unit (default: a survivor's, or /opt/zookeeper).",
  }),
  'data-dir': directoryFlag({ summary: "Data directory (dataDir) of the new members (default: the survivor's)." }),
  'data-log-dir': directoryFlag({
    summary: "Transaction log directory (dataLogDir) of the new members (default: the survivor's).",
  }),
  'accept-loss': ACCEPT_LOSS['accept-loss'],
  'jute-maxbuffer': juteMaxbuffer,
}

/** Converts the flags to options for recovery operations. Throws `usage`. */
export function recoverOptions(flags: FlagValues<typeof RECOVER>, targets: Resolver) {
  const { config, truth, inventory, ensemble, zookeeper, output, epoch, sessions } = flags
  const isRemote = flags.install || flags.member !== undefined
  if (output === undefined && !flags.install) throw missingFlag('--output')
  const hasBothOrNeither = (flags.server === undefined) === (inventory === undefined)
  const hasUnusedEnsemble = flags.server !== undefined && Boolean(ensemble)
  if (!isRemote && (hasBothOrNeither || hasUnusedEnsemble)) {
    throw new ZkopsError('usage', 'specify the new members with either --server or --inventory', {
      hint: 'For example: --server 11=zk11 12=zk12 13=zk13.',
    })
  }
  return {
    members: flags.member === undefined ? undefined : membersOf(flags, targets),
    zookeeperHome: flags['zookeeper-home'],
    config,
    truth,
    inventory,
    ensemble,
    zookeeper,
    output,
    epoch,
    sessions,
    logDirs: flags['log-dir'],
    servers: flags.server ?? [],
    from: flags.from ?? config,
    confDir: flags['conf-dir'],
    dataDir: flags['data-dir'],
    dataLogDir: flags['data-log-dir'],
    acceptLoss: flags['accept-loss'],
    juteMaxbuffer: flags['jute-maxbuffer'],
  }
}
