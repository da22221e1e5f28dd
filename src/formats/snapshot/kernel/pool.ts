import { createSnapshotKernel } from './create.ts'
import type { SnapshotKernel } from './kernel.ts'

/** A pool of unused kernels. Creating one takes longer than reading a small snapshot. */
const idle: SnapshotKernel[] = []
const MAX_IDLE = 3

/** A pooled kernel keeps its old state until `begin` is called. */
export function acquireKernel(): SnapshotKernel {
  return idle.pop() ?? createSnapshotKernel()
}

export function releaseKernel(kernel: SnapshotKernel): void {
  if (idle.length < MAX_IDLE) idle.push(kernel)
}
