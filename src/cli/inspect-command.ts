import type { View } from '../render/inspect/common.ts'
import { inspectionText } from '../render/inspect/inspection.ts'
import type { TaskContext } from '../support/progress.ts'
import { ZkopsCommand } from './base-command.ts'
import { exitCodeOfFindings, exitCodeOfWalk } from './exit-codes.ts'
import { HISTORY, INSPECT, INSPECT_INPUT_ARG, type InspectFlags, inspectInput } from './flags/inspect.ts'

interface Options extends TaskContext {
  readonly input: Awaited<ReturnType<typeof inspectInput>>
  readonly root: string | undefined
}

/** A command that reads applications from a live or an offline tree. */
export abstract class InspectCommand extends ZkopsCommand {
  static override completion = { dir: 'snapshot', '--root': 'znode' } as const
  static override archiveInputs = ['dir', '--config', '--log-dir']
  static override args = { dir: INSPECT_INPUT_ARG }
  static override flags: typeof INSPECT = { ...HISTORY, ...INSPECT }

  protected async parseOptions(): Promise<Options> {
    const { args, flags } = await this.parse<InspectFlags, object, { dir?: string }>()
    return { input: await inspectInput(args.dir, flags, this.targets, this.signal), root: flags.root, ...this.context }
  }

  /** Prints the result as text, sets the exit code and returns the result. */
  protected show<Entry>(result: Parameters<typeof inspectionText<Entry>>[0], view: View<Entry>): typeof result {
    this.present(result, (completed, style) => inspectionText(completed, view, style))
    process.exitCode = exitCodeOfWalk(result.findings) || exitCodeOfFindings(result.findings)
    return result
  }
}
