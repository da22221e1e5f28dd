/* Identifies JVM flags by name. Pure. */

const ALIASES: Readonly<Record<string, string>> = { '-XX:MaxHeapSize': '-Xmx', '-XX:InitialHeapSize': '-Xms' }
const NAME = /^(?:-D[^=]+|-XX:\w+|-Xm[xsn]|-Xss|-Xloggc|-Xshare|-(?:javaagent|agentlib|agentpath):[^=]+)/

/** Of the flags with one name, Java uses the last. A flag that can be repeated, such as -Xlog, is its own name. */
export function flagName(flag: string): string {
  const name = NAME.exec(flag.replace(/^-XX:[+-]/, '-XX:'))?.[0] ?? flag
  return ALIASES[name] ?? name
}
