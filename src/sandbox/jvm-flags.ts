/* The JVM flags of a sandbox's servers. */
import type { SandboxSpec } from './state.ts'

/** Tuned for low memory use and a fast start, because sandbox servers hold little data. */
const DEFAULT_FLAGS = ['-Xmx192m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1', '-Djava.awt.headless=true']

export const sharedJvmFlags = ({ jvmFlags }: SandboxSpec): readonly string[] => [...DEFAULT_FLAGS, ...jvmFlags]

/** Parses a server's jvm.flags, which overrides the shared flags. */
export const ownJvmFlags = (text: string): readonly string[] => text.match(/\S+/g) ?? []
