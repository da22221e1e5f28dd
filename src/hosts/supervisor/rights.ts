/* Asks sudo, before a stop, whether it will allow the starts that follow. */
import type { ServerCommand } from '../../config/inventory/inventory.ts'
import { type Refusal, refusal } from '../../support/change.ts'
import { nullUnlessFatal } from '../../support/errors.ts'
import { commandAction } from './command.ts'
import type { Subject } from './subject.ts'
import { sudoQuestion } from './written.ts'

/** Some policies answer no question, so a start counts as denied only if the stop is allowed. */
export async function sudoObstacle(
  subject: Subject,
  starts: readonly (ServerCommand | null)[],
  signal: AbortSignal,
): Promise<Refusal | undefined> {
  const { commands, executor } = subject
  async function isAllowed(command: ServerCommand | null): Promise<boolean | undefined> {
    const question = sudoQuestion(command)
    if (question === undefined) return undefined
    const result = await commandAction('start', question, subject).run(signal).catch(nullUnlessFatal)
    return result !== null
  }

  const answers = await Promise.all(starts.map(isAllowed))
  const denied = starts.filter((_, i) => answers[i] === false).map((start) => start!.command)
  if (denied.length === 0 || (await isAllowed(commands.stop)) !== true) return undefined
  const why = `sudo allows the stop of server ${executor.id}, but not its start. Allow: ${denied.join(', and ')}`
  return refusal('service', why, { server: executor.id })
}
