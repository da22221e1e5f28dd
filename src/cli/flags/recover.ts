import * as Flags from '@oclif/core/flags'
import { ACCEPT_LOSS } from './accept-loss.ts'
import { configFlag, directoryFlag, type FlagValues, juteMaxbuffer } from './common.ts'
import { INVENTORY_MEMBERS, zookeeperRelease } from './config.ts'
import { MULTI_DATA_DIR_FLAGS } from './data.ts'
import { MEMBER_DIRECTORIES } from './generate.ts'
import { output } from './log.ts'
import { ACCEPTED_EPOCH, KEEP_SESSIONS } from './snapshot.ts'

/** The inputs of a recovery plan. */
export const RECOVER = {
  ...MULTI_DATA_DIR_FLAGS,
  truth: directoryFlag({ summary: 'Surviving data directory to recover from (default: chosen by comparing them).' }),
  server: Flags.string({
    summary: 'Server specification of each member: ID=HOST[:QUORUM:ELECTION[:ROLE]][;CLIENT], as in a server.N entry.',
    multiple: true,
    exactlyOne: ['server', 'inventory'],
  }),
  ...INVENTORY_MEMBERS,
  from: configFlag({
    summary: 'Configuration file of a survivor, whose settings the new members get (default: --config).',
  }),
  zookeeper: zookeeperRelease({
    summary: 'ZooKeeper release or release line of the new servers (default: 3.9, or 3.4 for 3.4 data).',
  }),
  output,
  epoch: ACCEPTED_EPOCH,
  sessions: KEEP_SESSIONS,
  'conf-dir': MEMBER_DIRECTORIES['conf-dir'],
  'data-dir': directoryFlag({ summary: "Data directory (dataDir) of the new members (default: the survivor's)." }),
  'data-log-dir': directoryFlag({
    summary: "Transaction log directory (dataLogDir) of the new members (default: the survivor's).",
  }),
  'accept-loss': ACCEPT_LOSS['accept-loss'],
  'jute-maxbuffer': juteMaxbuffer,
}

/** Converts the flags to options for recovery operations. */
export function recoverOptions(flags: FlagValues<typeof RECOVER>) {
  const { config, truth, inventory, ensemble, zookeeper, output, epoch, sessions } = flags
  return {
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
