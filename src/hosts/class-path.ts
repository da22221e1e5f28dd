/* The jars that a running server uses, and the release that they are. */

import { basename } from 'node:path'
import type { Executor } from '../net/remote/command.ts'
import { packagedScript } from '../net/remote/script.ts'
import { queryHost } from './run-script.ts'
import type { Survey } from './survey/model.ts'

/** Matches zookeeper-3.9.5.jar, and also Bitnami's and Confluent's names, such as org.apache.zookeeper-zookeeper-3.9.5.jar. */
const SERVER_JAR = /zookeeper-(\d+\.\d+\.\d+)(?!.*-tests)[\w.-]*\.jar$/

/** The paths on its host of the jars that still exist. Empty for a stopped server. Throws the failures of `exec`. */
export async function serverJars(executor: Executor, { process }: Survey, signal: AbortSignal): Promise<string[]> {
  if (process === undefined) return []
  const output = await queryHost(executor, packagedScript('class-path'), { args: [String(process.pid)], signal })
  return [...new Set(output.lines('jars'))]
}

/** Java loads the first of several. */
export function releaseOfJars(jars: readonly string[]): string | undefined {
  return jars.map((jar) => SERVER_JAR.exec(basename(jar))?.[1]).find(Boolean)
}

/** The release that runs, or else that of the next start. The survey of a container shows neither. */
export function surveyedRelease({ openJars = [], installedVersion }: Survey): string | undefined {
  return releaseOfJars(openJars) ?? installedVersion
}
