import { memberRule } from './rule.ts'

export const rule = memberRule(
  {
    id: 'L-M11',
    code: 'config.out-of-memory',
    level: 'LOW',
    summary: 'A server that runs out of memory leaves no heap dump or keeps running.',
    cause: 'zkServer.sh dumps the heap and kills the process on OutOfMemoryError. A flag in java.env disables that.',
    evidence: 'The flag.',
    remedy: 'Remove the flag.',
    source: "Administrator's Guide; zkServer.sh",
  },
  function* (member) {
    for (const flag of member.jvm?.others ?? []) {
      if (/^-XX:-(HeapDumpOn|ExitOn|CrashOn)OutOfMemoryError$/.test(flag))
        yield { key: flag, message: `${member.jvm!.file} sets ${flag}` }
    }
  },
)
