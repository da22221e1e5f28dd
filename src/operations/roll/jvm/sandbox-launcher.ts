/* A sandbox has no launcher script. Its servers take further flags from a file with one on each line. */

import type { FlagLauncher, JavaCommand } from '../../../hosts/launcher/launcher.ts'
import { serverFiles } from '../../../sandbox/files.ts'
import { ownJvmFlags, sharedJvmFlags } from '../../../sandbox/jvm-flags.ts'
import type { SandboxSpec, ServerSpec } from '../../../sandbox/state.ts'

export function sandboxLauncher(spec: SandboxSpec, server: ServerSpec, text: string | null): FlagLauncher {
  const path = serverFiles(spec, server).jvmFlags
  const commandOf = (content: string): JavaCommand => ({
    java: 'java',
    flags: [...sharedJvmFlags(spec), ...ownJvmFlags(content)],
  })
  return {
    name: `sandbox ${spec.name}`,
    unit: undefined,
    files: [{ path, syntax: 'shell', text, isOwn: true }],
    command: commandOf(text ?? ''),
    environment: {},
    carriers: () => [
      (edits, flags) => {
        const lines = [...ownJvmFlags(edits.get(path) ?? text ?? ''), ...flags]
        return new Map([[path, `${lines.join('\n')}\n`]])
      },
    ],
    ask: async (edits) => commandOf(edits.get(path) ?? text ?? ''),
    tryJava: async () => undefined,
  }
}
