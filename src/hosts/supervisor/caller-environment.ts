/*
 * Recovers the variables with which a start script was called from those of the server that it has started. The launchers
 * extend several variables, so passing them on unchanged would repeat flags, and keep those that were removed. Pure.
 */

export type Environment = Readonly<Record<string, string>>

/** The shell and the launcher set these again. */
const DERIVED_VARIABLES = ['_', 'SHLVL', 'PWD', 'OLDPWD', 'ZOOCFG']
const DEFAULT_HEAP = /^-Xmx\d+m ?/

/** Parses /proc/PID/environ, or the output of `env -0`. */
export function parseEnvironment(text: string): Environment {
  const assignments = text.split('\0').filter((entry) => /^[A-Za-z_]\w*=/.test(entry))
  return Object.fromEntries(assignments.map((entry) => entry.split(/=(.*)/s, 2)))
}

export function environmentText(environment: Environment): string {
  return Object.entries(environment)
    .map(([name, value]) => `${name}=${value}\0`)
    .join('')
}

/**
 * Removes from the server's variables what the launcher and the environment files have added. `exported` has what
 * java.env and zookeeper-env.sh export on their own.
 */
export function callerEnvironment(serverEnv: Environment, exported: Environment, confDir?: string): Environment {
  const callerEnv = withoutLauncherAdditions(serverEnv, confDir)
  for (const [name, added] of Object.entries(exported)) {
    const value = callerEnv[name]
    if (value === undefined || name === 'PATH') continue
    const rest = withoutWords(value, added)
    if (rest === '') delete callerEnv[name]
    else callerEnv[name] = rest
  }
  for (const name of DERIVED_VARIABLES) delete callerEnv[name]
  return callerEnv
}

function withoutLauncherAdditions(serverEnv: Environment, confDir: string | undefined): Record<string, string> {
  const callerEnv = { ...serverEnv }
  const {
    SERVER_JVMFLAGS: serverFlags,
    CLIENT_JVMFLAGS: clientFlags,
    JVMFLAGS: flags,
    CLASSPATH: classPath,
  } = serverEnv
  const setOrDelete = (name: string, value: string): void => {
    if (value.trim() === '') delete callerEnv[name]
    else callerEnv[name] = value.trim()
  }

  // zkServer.sh puts SERVER_JVMFLAGS in front of JVMFLAGS.
  if (serverFlags && flags?.startsWith(serverFlags)) setOrDelete('JVMFLAGS', flags.slice(serverFlags.length))
  // Since 3.5, zkEnv.sh puts a heap size in front of SERVER_JVMFLAGS and CLIENT_JVMFLAGS.
  if (serverFlags !== undefined && clientFlags !== undefined && DEFAULT_HEAP.test(clientFlags)) {
    setOrDelete('SERVER_JVMFLAGS', serverFlags.replace(DEFAULT_HEAP, ''))
    setOrDelete('CLIENT_JVMFLAGS', clientFlags.replace(DEFAULT_HEAP, ''))
  }
  // Kafka's launcher puts its log directory in front of KAFKA_LOG4J_OPTS.
  if (serverEnv.KAFKA_LOG4J_OPTS) {
    setOrDelete('KAFKA_LOG4J_OPTS', serverEnv.KAFKA_LOG4J_OPTS.replace(/^-Dkafka\.logs\.dir=\S*/, ''))
  }

  // The launchers of ZooKeeper and Kafka find their libraries relative to bin/, so their entries contain /bin/../.
  const isLauncherEntry = (entry: string): boolean => entry === confDir || entry.includes('/bin/../')
  if (classPath) {
    const callerEntries = classPath.split(':').filter((entry) => !isLauncherEntry(entry))
    setOrDelete('CLASSPATH', callerEntries.join(':'))
  }
  return callerEnv
}

/** Removes each word of `removed` once. If none occurs, the text keeps its original spacing. */
function withoutWords(text: string, removed: string): string {
  const words = text.split(/\s+/).filter(Boolean)
  const { length: originalCount } = words
  for (const word of removed.split(/\s+/)) {
    if (words.includes(word)) words.splice(words.indexOf(word), 1)
  }
  return words.length === originalCount ? text : words.join(' ')
}
