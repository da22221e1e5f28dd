import * as Flags from '@oclif/core/flags'
import { ZkopsError } from '../../support/errors.ts'
import { isHostAddress } from '../../support/host-address.ts'
import { call } from '../../support/shell-words.ts'
import {
  directoryFlag,
  duration,
  fileFlag,
  INVENTORY_MEMBERS,
  inGroup,
  juteMaxbuffer,
  REPEATABLE,
  size,
  textFlag,
} from './common.ts'
import { ADDRESS } from './input.ts'

export const MEMBER_DIRECTORIES = {
  'data-dir': Flags.string({ summary: 'Data directory (dataDir) on the members.', default: '/var/lib/zookeeper' }),
  'log-dir': directoryFlag({ summary: 'Transaction log directory (dataLogDir) on the members.' }),
  'conf-dir': Flags.string({ summary: 'Configuration directory on the members.', default: '/etc/zookeeper' }),
  'zookeeper-home': Flags.string({
    summary: "ZooKeeper installation directory on the members; /usr/share/zookeeper for Debian's package.",
    default: '/opt/zookeeper',
  }),
}

/** The expected load on the servers that are being configured. */
export const LOAD = {
  'data-size': size({ summary: 'Total size of znode paths and data (zk_approximate_data_size).', helpGroup: 'LOAD' }),
  'write-rate': Flags.integer({ summary: 'Writes per second.', min: 0, helpGroup: 'LOAD' }),
  sessions: Flags.integer({ summary: 'Number of concurrent sessions.', min: 0, helpGroup: 'LOAD' }),
  watches: Flags.integer({ summary: 'Number of watches per server.', min: 0, helpGroup: 'LOAD' }),
  'round-trip': duration({ summary: 'Longest round-trip time between two voters.', helpGroup: 'LOAD' }),
  'from-data': directoryFlag({
    summary: 'Data directory from which to measure tree size, sessions and write rate. Explicit flags take precedence.',
    helpGroup: 'LOAD',
  }),
  'from-logs': directoryFlag({
    summary: 'Transaction log directory of --from-data, if separate.',
    dependsOn: ['from-data'],
    helpGroup: 'LOAD',
  }),
  'jute-maxbuffer': juteMaxbuffer,
}

/** The members, either listed with --server or read from an inventory or a host. */
export const MEMBERS = {
  server: Flags.string({
    summary: 'Members, as [ID=]HOST[:QUORUM:ELECTION[:ROLE]][;CLIENT]. Hosts without ids are numbered from 1.',
    multiple: true,
    exclusive: ['inventory', 'ensemble', 'connect'],
  }),
  ...INVENTORY_MEMBERS,
  ...ADDRESS,
  connect: {
    ...ADDRESS.connect,
    async parse(input: string): Promise<string> {
      if (isHostAddress(input)) return input
      const { hostAddressHint } = await import('../../target/selection.ts')
      throw new ZkopsError('usage', "a client port gives no access to a member's files", {
        hint: `${hostAddressHint(input)} For the health checks alone, save the ensemble with "${call('zkops', 'init', input)}" and its TLS flags, and omit --connect.`,
      })
    },
  },
}

export const RECONFIG = inGroup('RECONFIG', {
  reconfig: Flags.boolean({
    summary: 'Enable reconfig for a superuser, whose password comes from --password-file, ZKOPS_PASSWORD or a prompt.',
  }),
  'auth-user': textFlag('Name of the superuser; implies --reconfig (default: super).', '<user>'),
  'password-file': fileFlag({ summary: "File whose first line is the superuser's password; implies --reconfig." }),
})

export const MACHINE = {
  ram: size({
    summary: 'Memory of each machine, shared by its members, or the container limit (default: from the profile).',
  }),
  cores: Flags.integer({ summary: 'CPU cores of each machine.', min: 1 }),
  'log-device-size': size({ summary: 'Capacity of the transaction log device.' }),
  detect: Flags.boolean({
    summary: 'Size for the smallest member, or with --server for this machine. Explicit flags take precedence.',
  }),
}

export const OUTPUT = {
  output: directoryFlag({
    summary: 'Output directory, with a subdirectory per member. Optional with --install.',
    atLeastOne: ['output', 'install'],
  }),
  accept: Flags.option({
    summary: 'Risk to accept, overriding the refusal of the same name.',
    options: ['unsafe', 'wrong-ensemble'] as const,
    helpGroup: 'CHANGE',
  })(),
  explain: Flags.boolean({ summary: 'Show every value with its rule and inputs.' }),
  name: Flags.string({ summary: 'Ensemble name used in the generated files.', default: 'zookeeper' }),
  'mail-to': textFlag('Recipients of the alerts of cron jobs (default: root).', '<address>'),
  set: Flags.string({
    summary: 'Setting for every member, as key=value. One that must be a system property is written to java.env.',
    multiple: true,
  }),
  heap: textFlag('Maximum heap size, such as 3g (default: from the profile and the memory).', '<size>'),
  'jvm-flag': Flags.string({ summary: 'JVM flag to add or replace. Repeatable.', helpValue: '<flag>', ...REPEATABLE }),
}

/** The flags that describe the servers' own files. */
const PROFILE_FLAGS = [
  ...Object.keys({ ...MEMBER_DIRECTORIES, ...MACHINE, ...LOAD, ...RECONFIG }),
  ...['server', 'log-device', 'set', 'heap', 'jvm-flag', 'explain', 'accept', 'install'],
]

/** Without a profile, only jobs and monitoring files can be generated. Throws `usage` if the flags ask for more. */
export function rejectProfileFlags(extras: readonly string[], typedFlags: readonly string[]): void {
  const hint = 'For the jobs of an existing ensemble, pass only --with cron, timer, prometheus or nagios.'
  const container = extras.find((extra) => extra === 'compose' || extra === 'kubernetes')
  const flag = container === undefined ? typedFlags.find((name) => PROFILE_FLAGS.includes(name)) : `with ${container}`
  if (flag !== undefined) throw new ZkopsError('usage', `--${flag} requires --profile`, { hint })
}
