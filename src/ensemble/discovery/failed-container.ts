/* Explains a container that ends before its entry point has written a configuration. */

import { REDACTED } from '../../config/disclosure.ts'
import type { Run } from '../../net/platform/ask.ts'
import type { Container } from '../../net/platform/container.ts'
import { logsCommand, readLogsCommand } from '../../net/platform/container-logs.ts'
import { type InspectedContainer, judgeContainer } from '../../net/platform/container-state.ts'
import { utf8 } from '../../net/remote/frame.ts'
import { ServerDownError, type ZkopsError } from '../../support/errors.ts'
import { SECRET_STEM } from '../../support/secrets.ts'

const SHOWN_LINES = 5
const MAX_LINE_LENGTH = 300
const MAY_HAVE_SECRET = new RegExp(`${SECRET_STEM}|auth|://`, 'i')

/** Undefined if the container runs steadily, so that its lack of a server is no failure. */
export async function failedContainerError(
  inspected: InspectedContainer,
  container: Container,
  run: Run,
): Promise<ZkopsError | undefined> {
  const { state, isCrashLoop, reason } = judgeContainer(inspected, container)
  if (state !== 'down' && !isCrashLoop) return undefined

  const { text, problem } = await run(readLogsCommand(container, `--tail=${SHOWN_LINES}`))
  // Each start of a crash loop repeats the same lines.
  const lines = new Set(utf8(text).match(/\S.*/g))
  const shownLines = [...lines].map((line) => (MAY_HAVE_SECRET.test(line) ? REDACTED : line.slice(0, MAX_LINE_LENGTH)))
  const logText = problem === undefined && lines.size > 0 ? `; its log ends with: ${shownLines.join('; ')}` : ''
  return new ServerDownError('server.refused', `${reason}, and has no ZooKeeper configuration${logText}`, {
    hint: `If it should run a server, its entry point has failed before it wrote zoo.cfg. For the whole log, run: ${logsCommand(container).text}`,
  })
}
