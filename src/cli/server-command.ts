import * as Args from '@oclif/core/args'
import { sandboxText } from '../render/sandbox/sandbox.ts'
import type { TaskContext } from '../support/progress.ts'
import { ZkopsCommand } from './base-command.ts'
import { defaultDuration, duration } from './flags/common.ts'

type Status = Parameters<typeof sandboxText>[0]
type ActOptions = TaskContext & { words: readonly string[]; timeoutMs: number; zookeeper: string | undefined }

/** A command that acts on the servers of a sandbox. Its arguments are the sandbox name, then server ids. */
export abstract class ServerCommand extends ZkopsCommand {
  static override completion = { server: 'sandbox-server' } as const
  static override strict = false
  static override args = {
    name: Args.string({ description: 'sandbox name (default: the only sandbox)' }),
    server: Args.string({ description: 'server ids, such as 2 or server.2 (default: all)' }),
  }
  static override flags = {
    timeout: duration({ summary: 'Maximum time to wait for the servers.', ...defaultDuration('120s') }),
  }

  /** Passes the parsed arguments to `act`, and prints and returns the resulting status. */
  protected async apply(act: (options: ActOptions) => Promise<Status>): Promise<Status> {
    const { argv, flags } = await this.parse<{ timeout: number; zookeeper?: string }, object, object>()
    const options = { words: argv as string[], timeoutMs: flags.timeout, zookeeper: flags.zookeeper, ...this.context }
    return this.present(await act(options), sandboxText)
  }
}
