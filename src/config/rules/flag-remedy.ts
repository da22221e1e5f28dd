import { basename } from 'node:path'
import { flagAssignment } from '../jvm-env.ts'
import type { Member } from '../member.ts'

/** Returns the instruction for passing JVM flags through the member's launcher. It ends with the line to add. */
export function flagRemedy({ jvm, isGenerated }: Member, flags: string): string {
  if (isGenerated) return `Add this to the JVM flags in the deployment, such as the container's environment: ${flags}`
  const line = flagAssignment(jvm, flags)
  if (jvm?.files.length) return `Append this line to ${basename(jvm.file)}: ${line}`
  return `Pass ${flags} to the server's JVM (Debian's init script: JAVA_OPTS, Kafka: KAFKA_OPTS). For Apache's zkServer.sh, add this line to java.env: ${line}`
}
