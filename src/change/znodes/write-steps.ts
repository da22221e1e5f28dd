/*
 * The journaled steps of a change to znodes: one for each phase of its edits, and one that advances sequence counters
 * with pairs of a create and a delete. A change of ACLs may end its last step with a second pass, which covers the
 * znodes that clients have created or changed in the meantime.
 */

import type { Check } from '../../support/change.ts'
import { startPhase } from '../../support/progress.ts'
import type { ChangeStep, Halt } from '../ensemble/runner.ts'
import { CounterAdvancer } from './advance.ts'
import type { ZnodeWork } from './apply.ts'
import { stepsOf } from './edit-list.ts'
import { PHASES, type Phase } from './edits.ts'
import { pathsOf } from './model.ts'
import { tally, tallyCheck, tallyText } from './tally.ts'
import { verifyEdits } from './verify-edits.ts'
import { Writer, type WriterOptions } from './writer.ts'

export interface WriteOutcome {
  readonly halt: Halt | null
  /** The edits, and the create-and-delete pairs, that were or may have been applied. */
  readonly writes: number
  readonly pairs: number
  /** The paths that the first pass left out. */
  readonly skipped: ReadonlySet<string>
  /** The checks of the second pass and of the counters, which run within their steps. */
  readonly checks: readonly Check[]
}

/** The steps of one run, and what they have written so far. */
export class WriteSteps {
  readonly #work: ZnodeWork
  readonly #journalFile: string
  readonly #undo: WriterOptions['undo']
  readonly #writer: Writer
  readonly #secondPassWriter: Writer
  readonly #advancer: CounterAdvancer
  #secondPassChecks: readonly Check[] = []
  #counterChecks: readonly Check[] = []

  constructor(work: ZnodeWork, journalFile: string, undo: WriterOptions['undo']) {
    this.#work = work
    this.#journalFile = journalFile
    this.#undo = undo
    // A second pass plans the conflicting znodes again, so only its own conflicts are reported.
    this.#writer = new Writer({ ...work, undo, conflicts: work.secondPass === undefined ? work.conflicts : tally() })
    this.#secondPassWriter = new Writer({ ...work, undo })
    this.#advancer = new CounterAdvancer(work)
  }

  changeSteps(): ChangeStep[] {
    const { plan, edits } = this.#work
    return stepsOf(edits).map((step, index) => {
      const { n, action, detail } = plan.steps[index]!
      const run = async () => {
        if (step === 'advance') await this.#advanceCounters(action)
        else await this.#writePhase(step, action)
        if (index === plan.steps.length - 1) await this.#runSecondPass()

        // An empty batch syncs the undo file before the journal records its size.
        await this.#undo.begin(Buffer.alloc(0))
        return { undoBytes: this.#undo.bytes }
      }
      return { n, unlocked: true, gate: async () => ({ n, detail, run }) }
    })
  }

  outcome(halt: Halt | null): WriteOutcome {
    return {
      halt,
      writes: this.#writer.written + this.#secondPassWriter.written,
      pairs: this.#advancer.written,
      skipped: this.#writer.skipped,
      checks: [...this.#secondPassChecks, ...this.#counterChecks],
    }
  }

  async #writePhase(phase: Phase, label: string): Promise<void> {
    const { edits, progress } = this.#work
    using _phase = startPhase(progress, label, edits.phases[phase].count, 'items')
    await this.#writer.write(edits.read(phase), (done) => progress.update(done))
  }

  async #advanceCounters(label: string): Promise<void> {
    const { edits, progress } = this.#work
    using _phase = startPhase(progress, label, edits.counters.pairs, 'items')
    await this.#advancer.advance(edits.counters, (done) => progress.update(done))
    this.#counterChecks = await this.#advancer.verify(edits.counters)
  }

  async #runSecondPass(): Promise<void> {
    const { secondPass } = this.#work
    if (secondPass === undefined) return
    const edits = await secondPass(this.#journalFile)
    this.#secondPassChecks = await writeSecondPass({ ...this.#work, edits }, this.#secondPassWriter).finally(
      edits.close,
    )
  }
}

async function writeSecondPass(work: ZnodeWork, writer: Writer): Promise<Check[]> {
  const { grant, restrict } = work.edits.phases
  const secondPassPaths = { count: grant.count + restrict.count, first: pathsOf([...grant.first, ...restrict.first]) }
  for (const phase of PHASES) await writer.write(work.edits.read(phase), () => {})
  const detail = `clients created or changed ${tallyText(secondPassPaths)} in the meantime, which the second pass covered. ACLs are not inherited: run the same command again when all clients use the new ACL`
  return [...(await verifyEdits(work, writer.skipped)), ...tallyCheck('warning')(secondPassPaths, true, detail)]
}
