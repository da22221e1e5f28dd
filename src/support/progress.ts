/**
 * Progress reporting for long operations. Operations call it, and cli/terminal/progress.ts draws it on stderr.
 * Call `start` again for each phase. `unit` names what is counted, such as bytes or items (servers, files).
 */
export interface Progress {
  start(label: string, total?: number, unit?: 'bytes' | 'items'): void
  /** `done` is the total so far, in the unit passed to `start`. */
  update(done: number): void
  /** Reports a step. It is printed on a separate line if progress is shown. */
  step(text: string): void
  finish(): void
}

/** How a long operation reports its progress, and how it is cancelled. */
export interface TaskContext {
  readonly progress: Progress
  readonly signal: AbortSignal
}

export const noProgress: Progress = {
  start() {},
  update() {},
  step() {},
  finish() {},
}

/** Starts a phase that ends with the scope of `using`. */
export function startPhase(progress: Progress, ...phase: Parameters<Progress['start']>): Disposable {
  progress.start(...phase)
  return { [Symbol.dispose]: () => progress.finish() }
}
