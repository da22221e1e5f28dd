import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import { ZkopsError } from '../../support/errors.ts'
import { configFlag, directoryFlag, type FlagValues, SERVER_USER, zookeeperRelease } from './common.ts'

export const DOCTOR_INPUT_ARG = Args.string({
  description:
    'volume, data directory, version-2 directory or zoo.cfg (default: the dataDir of --config, or the server of this host)',
})

/** Flags that describe how the server would be started. */
export const DOCTOR = {
  zookeeper: zookeeperRelease({
    summary: 'ZooKeeper release or release line (default: inferred from the files).',
  }),
  role: Flags.option({
    summary: 'Server role (default: inferred from zoo.cfg, epoch files and zxids).',
    options: ['standalone', 'quorum'] as const,
  })(),
  config: configFlag({ summary: 'Server configuration file; java.env and myid are read with it.' }),
  'log-dir': directoryFlag({ summary: 'Transaction log directory (dataLogDir), if separate.' }),
  user: SERVER_USER,
  'jvm-flag': Flags.string({
    summary: 'JVM system property of the server, such as -Djute.maxbuffer=4194304. Repeatable.',
    helpValue: '<-Dk=v>',
    multiple: true,
  }),
  peer: directoryFlag({
    summary: 'Data directories or zoo.cfg files of other members, to search for transactions that startup would drop.',
    multiple: true,
  }),
}

/** Converts the flags to the doctor's options. Throws `usage` if neither a directory nor --config is passed. */
export function doctorOptions(directoryArg: string | undefined, flags: FlagValues<typeof DOCTOR>) {
  const { zookeeper: server, role, config, user, peer } = flags
  const dir = directoryArg ?? config
  if (dir === undefined) {
    throw new ZkopsError('usage', 'missing data directory: pass it as an argument, or its zoo.cfg with --config', {
      missing: 'files',
      hint: 'Put the argument before --peer and --jvm-flag, which take several values.',
    })
  }
  return {
    dir,
    server,
    role,
    config,
    user,
    logDir: flags['log-dir'],
    jvmFlags: flags['jvm-flag'] ?? [],
    peers: peer ?? [],
  }
}

/** Inserts `--jvm-flag` before each bare `-D…`, as in `--jvm-flag -Da=1 -Db=2`. No zkops flag starts with -D. */
export function expandJvmFlags(argv: readonly string[]): string[] {
  return argv.flatMap((word, i) =>
    word.startsWith('-D') && argv[i - 1] !== '--jvm-flag' ? ['--jvm-flag', word] : [word],
  )
}

/** A value of --peer or --jvm-flag that may have been meant as the argument, so that no default may take its place. */
export function swallowedPath({ peer = [], 'jvm-flag': jvmFlags = [] }: FlagValues<typeof DOCTOR>): string | undefined {
  // The first value of --peer is certainly a peer, but a second one may be the directory.
  return peer[1] ?? jvmFlags.find((flag) => !flag.startsWith('-'))
}
