import * as Args from '@oclif/core/args'
import { configFlag, directoryFlag, REPEATABLE } from './common.ts'

/** Optional, because the configuration file can specify the directory instead. */
export const DATA_DIRECTORY = Args.string({
  description: 'volume, data directory, version-2 directory or zoo.cfg',
})

export const DATA_DIRECTORIES = Args.string({
  description: 'data directory, version-2 directory or zoo.cfg of each member',
})

/** Flags that locate a server's files if dataDir and dataLogDir are separate. */
export const DATA_DIR_FLAGS = {
  config: configFlag({ summary: 'Server configuration file that sets dataDir and dataLogDir.' }),
  'log-dir': directoryFlag({ summary: 'Transaction log directory (dataLogDir), if separate.' }),
}

/** The equivalent flags for commands that take several data directories. */
export const MULTI_DATA_DIR_FLAGS = {
  config: DATA_DIR_FLAGS.config,
  'log-dir': directoryFlag({
    summary: 'Transaction log directory (dataLogDir), if separate. Repeat for each data directory, in the same order.',
    ...REPEATABLE,
  }),
}
