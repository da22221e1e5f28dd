import { findCommand } from '../support/words/find-command.ts'
import { type CommandModules, programOf } from './program.ts'
import { helpLine, translate } from './words/translate.ts'

/**
 * Runs one command line, and returns the command's result. Only that command's modules are evaluated. A line that asks
 * for the first screen ends in start.ts, before this script is loaded.
 */
export async function main(argv: readonly string[], root: string, modules: CommandModules): Promise<unknown> {
  try {
    // Without HOME, oclif and the AWS SDK look the user up, which fails for a container's arbitrary user id.
    if (!process.env.HOME) {
      const { homeDirectory } = await import('../support/user.ts')
      process.env.HOME = homeDirectory()
    }

    const program = programOf(root, modules)
    const match = findCommand(program.ids, argv)
    const line = match.isHelp ? helpLine(match) : await translate(match, program)
    const command = await program.create(line)
    return await command.runAlone()
  } catch (error) {
    const { reportError } = await import('./report-error.ts')
    return reportError(error, argv)
  }
}
