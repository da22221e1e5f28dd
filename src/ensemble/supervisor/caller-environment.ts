/*
 * Recovers the variables with which a start script was called from those of the server that it has started. The launchers
 * extend several variables, so passing them on unchanged would repeat flags, and keep those that were removed. Pure.
 */

export type Environment = Readonly<Record<string, string>>

/** The shell and the launcher set these again. */
const DERIVED = ['_', 'SHLVL', 'PWD', 'OLDPWD', 'ZOOCFG']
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

/** `exported` has what java.env and zookeeper-env.sh export on their own. */
export function callerEnvironment(server: Environment, exported: Environment, confDir?: string): Environment {
  const caller = withoutLauncher(server, confDir)
  for (const [name, added] of Object.entries(exported)) {
    const value = caller[name]
    if (value === undefined || name === 'PATH') continue
    const rest = withoutWords(value, added)
    if (rest === '') delete caller[name]
    else caller[name] = rest
  }
  for (const name of DERIVED) delete caller[name]
  return caller
}

function withoutLauncher(server: Environment, confDir: string | undefined): Record<string, string> {
  const caller = { ...server }
  const { SERVER_JVMFLAGS: serverFlags, CLIENT_JVMFLAGS: clientFlags, JVMFLAGS: flags, CLASSPATH: classPath } = server
  const replace = (name: string, value: string): void => {
    if (value.trim() === '') delete caller[name]
    else caller[name] = value.trim()
  }
  if (serverFlags && flags?.startsWith(serverFlags)) replace('JVMFLAGS', flags.slice(serverFlags.length))
  // Since 3.5, zkEnv.sh puts a heap size in front of both.
  if (serverFlags !== undefined && clientFlags !== undefined && DEFAULT_HEAP.test(clientFlags)) {
    replace('SERVER_JVMFLAGS', serverFlags.replace(DEFAULT_HEAP, ''))
    replace('CLIENT_JVMFLAGS', clientFlags.replace(DEFAULT_HEAP, ''))
  }
  if (server.KAFKA_LOG4J_OPTS) {
    replace('KAFKA_LOG4J_OPTS', server.KAFKA_LOG4J_OPTS.replace(/^-Dkafka\.logs\.dir=\S*/, ''))
  }
  // Both launchers find their libraries relative to their own directory.
  const isOwn = (entry: string): boolean => entry === confDir || entry.includes('/bin/../')
  if (classPath) {
    const callerEntries = classPath.split(':').filter((entry) => !isOwn(entry))
    replace('CLASSPATH', callerEntries.join(':'))
  }
  return caller
}

/** Removes each word of `removed` once. */
function withoutWords(text: string, removed: string): string {
  const words = text.split(/\s+/).filter(Boolean)
  const { length } = words
  for (const word of removed.split(/\s+/)) {
    if (words.includes(word)) words.splice(words.indexOf(word), 1)
  }
  return words.length === length ? text : words.join(' ')
}
