/*
 * Refines a start that was simulated from the data alone, first with the configuration and then with the permissions.
 * Each stage can add a refusal, which is a reason why the server exits. The one that the server meets first is
 * reported.
 */

import { heapRefusal, treeSizeOf } from '../../../../datadir/startup/heap.ts'
import { lossesOf } from '../../../../datadir/startup/loss.ts'
import { predictStart, type Start } from '../../../../datadir/startup/predict.ts'
import { withPeers } from '../checks/peers.ts'
import type { DoctorOptions, DoctorResult } from '../doctor.ts'
import type { Access } from '../host/access.ts'
import type { RemedyContext } from '../remedies/proposals.ts'
import { configRefusal } from './config-refusal.ts'
import { chainOf, predictionOf } from './prediction.ts'
import type { Trial } from './trials.ts'

/** Applies the configuration and the heap limit to a start that was simulated from the data alone. */
export async function startWithConfig(trial: Trial, options: DoctorOptions, judgeOptions: RemedyContext['options']) {
  const { serverPaths, settings } = trial
  const treeSize = treeSizeOf(trial.start.tree)
  const refusalByConfig = await configRefusal(serverPaths, settings.release, options)
  const firstRefusal = refusalByConfig ?? trial.start.refusal ?? heapRefusal(treeSize, serverPaths.heapBytes)
  const start = withRefusal(trial.start, firstRefusal)

  // A server that does not start discards nothing.
  const discarded = start.refusal === null ? trial.losses : []
  const { loss: losses, findings: lossFindings } = await withPeers(discarded, options.peers, judgeOptions)
  return { start, refusalByConfig, treeSize, losses, lossFindings }
}

/**
 * Predicts the start as the server's user, who skips or fails on unreadable files even if the user of zkops can read
 * them. `refusalByConfig` stops the server before it opens any data.
 */
export async function startWithAccess(
  { start, losses, serverPaths, options }: RemedyContext,
  { denied, refusals }: Access,
  refusalByConfig: Start['refusal'],
): Promise<Pick<DoctorResult, 'prediction' | 'loss' | 'chain'>> {
  const restrictedOptions = { ...options, denied }
  const meetsDenial = denied.size > 0 && refusalByConfig === null
  const userStart = meetsDenial ? await predictStart(serverPaths, restrictedOptions) : start
  const firstRefusal = refusalByConfig ?? refusals.before ?? userStart.refusal ?? refusals.after
  return {
    prediction: predictionOf(withRefusal(userStart, firstRefusal), options.settings),
    loss: meetsDenial ? await lossesOf(userStart, restrictedOptions) : losses,
    chain: chainOf(userStart),
  }
}

export const withRefusal = (start: Start, refusal: Start['refusal']): Start =>
  refusal === null ? start : { ...start, refusal, lastZxid: null }
