import * as Args from '@oclif/core/args'
import type { Command } from '@oclif/core/command'
import { sandboxText } from '../render/sandbox/sandbox.ts'
import type { Progress } from '../support/progress.ts'
import { ZkopsCommand } from './base-command.ts'
import { defaultDuration, duration } from './flags/common.ts'

/** A command that acts on the servers of a sandbox. Its arguments are the sandbox name, then server ids. */
export abstract class ServerCommand extends ZkopsCommand {
  static override completion = { name: 'sandbox', server: 'sandbox-server' } as const
  static override needsServer = true
  static override strict = false
  static override args = {
    name: Args.string({ description: 'sandbox name (default: the only sandbox)' }),
    server: Args.string({ description: 'server ids, such as 2 or server.2 (default: all)' }),
  }
  static override flags = {
    timeout: duration({ summary: 'Maximum time to wait for the servers.', ...defaultDuration('120s') }),
  }

  /** Prints the status of the sandbox and returns it. */
  protected show<Status extends Parameters<typeof sandboxText>[0]>(status: Status): Status {
    return this.present(status, sandboxText)
  }

  protected async options(command: Command.Class): Promise<{
    words: readonly string[]
    timeoutMs: number
    zookeeper: string | undefined
    progress: Progress
    signal: AbortSignal
  }> {
    const { argv, flags } = await this.parse(command)
    const { timeout, zookeeper } = flags as unknown as { timeout: number; zookeeper?: string }
    return { words: argv as string[], timeoutMs: timeout, zookeeper, progress: this.progress, signal: this.signal }
  }
}
