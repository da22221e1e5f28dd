/* Shows a stream of updates on the full screen until the user quits. */

import type { FrameSize, TopFrame } from '../../render/ensemble/top.ts'
import { Screen } from './screen.ts'

export type ScrollExtent = Omit<TopFrame, 'lines'>

export interface LiveScreenOptions<Update> {
  readonly updates: AsyncIterable<Update>
  /** `update` is undefined until the first update arrives. */
  readonly frame: (update: Update | undefined, size: FrameSize) => TopFrame
  /** Handles a key press. Returns false to quit. */
  readonly key: (name: string, extent: ScrollExtent) => boolean
  /** While paused, new updates are discarded. */
  readonly isPaused: () => boolean
  /** Must end the `updates` stream. */
  readonly quit: () => void
}

export async function showLive<Update>({
  updates,
  frame,
  key,
  isPaused,
  quit,
}: LiveScreenOptions<Update>): Promise<void> {
  let currentUpdate: Update | undefined
  let extent: ScrollExtent = { page: 0, hiddenLines: 0 }
  let isDone = false
  const draw = () => {
    const next = frame(currentUpdate, screen.size)
    extent = next
    screen.draw(next.lines)
  }
  const onKey = (name: string) => {
    if (isDone) return
    isDone = !key(name, extent)
    if (isDone) quit()
    else draw()
  }
  const screen = new Screen({ key: onKey, redraw: draw })
  screen.open()
  try {
    draw()
    for await (const update of updates) {
      if (currentUpdate === undefined || !isPaused()) currentUpdate = update
      draw()
    }
  } catch (error) {
    if (!isDone) throw error
  } finally {
    screen.close()
  }
}
