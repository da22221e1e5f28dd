/* Finds Debian's ZooKeeper, whose jars share one directory with those of all other Java packages. */

import { existsSync } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import type { Installation } from './locate.ts'

const DEBIAN_JAR_DIRECTORY = '/usr/share/java'

/** The jars on the class path of Debian's start script, and the others that its server needs. */
const DEBIAN_CLASS_PATH_JARS = [
  /^zookeeper(-jute)?\.jar$/,
  /^slf4j-(api|log4j12|reload4j)\.jar$/,
  /^(reload4j|log4j-1\.2|logback-classic|logback-core)\.jar$/,
  /^netty(-.*)?\.jar$/,
  /^(metrics-core3?|snappy-java|commons-cli|commons-io|jline2?)\.jar$/,
  /^jetty9?-.*\.jar$/,
  /^jackson-(core|databind|annotations)\.jar$/,
  /^(servlet-api(-3\.1)?|jakarta-servlet-api|javax.servlet-api)\.jar$/,
  /^(spotbugs|audience)-annotations\.jar$/,
]

const isOnDebianClassPath = (name: string): boolean => DEBIAN_CLASS_PATH_JARS.some((jar) => jar.test(name))

/** Debian's libzookeeper-java, if it is installed. */
export async function findDebianInstallation(): Promise<Installation | undefined> {
  const names = await readdir(DEBIAN_JAR_DIRECTORY).catch(() => [])
  const version = names.map((name) => /^zookeeper-(\d+\.\d+\.\d+)\.jar$/.exec(name)?.[1]).find(Boolean)
  if (version === undefined || !existsSync(join(DEBIAN_JAR_DIRECTORY, 'zookeeper.jar'))) return undefined
  const classPath = names.filter(isOnDebianClassPath).map((name) => join(DEBIAN_JAR_DIRECTORY, name))
  return { version, source: 'debian', location: DEBIAN_JAR_DIRECTORY, classPath }
}
