/** A sandbox has a small heap and no optimizing compiler by default. A server under load needs both, as in production. */
export const SERVER_JVM_FLAGS: readonly string[] = ['-Xmx2g', '-XX:TieredStopAtLevel=4']
