/*
 * Recovers the variables with which a start script was called from those of the server that it has started. The launchers
 * extend several variables, so passing them on unchanged would repeat flags, and keep those that were removed. Pure.
 */

export type Environment = Readonly<Record<string, string>>

/** The shell and the launcher set these again. */
const DERIVED_VARIABLES = ['_', 'SHLVL', 'PWD', 'OLDPWD', 'ZOOCFG', 'ZOOBINDIR', 'ZOOMAIN']
/** The launchers of ZooKeeper and Kafka find their libraries relative to bin/. */
const RELATIVE_TO_BIN = /(^|\/)bin\/\.\.\//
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
  const callerEnv = withoutLauncherFlags(withoutDerived(serverEnv, confDir))
  for (const [name, added] of Object.entries(exported)) {
    const value = callerEnv[name]
    if (value === undefined || name === 'PATH') continue
    const rest = withoutWords(value, added)
    if (rest === '') delete callerEnv[name]
    else callerEnv[name] = rest
  }
  return callerEnv
}

/** Removes the variables that a launcher derives, and the entries that it adds to the class path. */
export function withoutDerived(serverEnv: Environment, confDir: string | undefined): Environment {
  const { CLASSPATH: classPath = '', ...variables } = serverEnv
  const callerEnv = Object.fromEntries(Object.entries(variables).filter(([name]) => !DERIVED_VARIABLES.includes(name)))
  const entries = classPath
    .split(':')
    .filter((entry) => entry !== '' && entry !== confDir && !RELATIVE_TO_BIN.test(entry))
  return entries.length === 0 ? callerEnv : { ...callerEnv, CLASSPATH: entries.join(':') }
}

function withoutLauncherFlags(serverEnv: Environment): Record<string, string> {
  const callerEnv = { ...serverEnv }
  const { SERVER_JVMFLAGS: serverFlags, CLIENT_JVMFLAGS: clientFlags, JVMFLAGS: flags } = serverEnv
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
