import { printable } from '../../render/common/style.ts'

/** Prompts for "y" or "yes", or for exactly `expectedText` if that is set. An empty answer or end of input means no. */
export async function askConfirmation(expectedText: string | null, signal: AbortSignal): Promise<boolean> {
  const question =
    expectedText === null ? 'Apply this plan? [y/N] ' : `To apply this plan, type ${printable(expectedText)}: `
  const { createInterface } = await import('node:readline/promises')
  const terminal = createInterface({ input: process.stdin, output: process.stderr })
  try {
    const closed = new Promise<string>((resolve) => terminal.once('close', () => resolve('')))
    const answer = await Promise.race([terminal.question(question, { signal }), closed])
    return expectedText === null ? /^y(es)?$/i.test(answer.trim()) : answer.trim() === expectedText
  } finally {
    terminal.close()
  }
}
