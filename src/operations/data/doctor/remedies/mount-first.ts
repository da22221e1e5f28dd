/* Puts the check of the mount before the remedies that would let a supervisor start a server without its data. */

import { type EmptyDirectory, emptyStartWarning, mountStep } from '../../../../datadir/access/empty-start.ts'
import { commandProposal } from './proposals.ts'
import { NOTHING, type Proposal } from './remedy.ts'

/** No gate of zkops stands between such a command and the next start. */
const removesObstacle = ({ kind, prerequisite }: Proposal): boolean =>
  prerequisite === true || kind === 'shell' || kind === 'root' || kind === 'redirection'

/** While a mount is known to be missing, it is the only remedy, because all others were chosen for the wrong files. */
export function withMountFirst(
  proposals: readonly Proposal[],
  directory: EmptyDirectory | undefined,
): readonly Proposal[] {
  if (directory === undefined) return proposals
  const { command, why } = mountStep(directory)
  if (directory.unmounted !== undefined)
    return [{ ...commandProposal('root', command, NOTHING, why), prerequisite: true }]
  if (!proposals.some(removesObstacle)) return proposals

  const next = 'if the data is lost, see: zkops help replace-a-dead-disk'
  const mountCheck = { ...commandProposal('shell', command, NOTHING, `${why}; ${next}`), prerequisite: true }
  const withWarning = (proposal: Proposal): Proposal => ({
    ...proposal,
    loses: proposal.loses === NOTHING ? 'the data of a volume that is not mounted' : proposal.loses,
    why: `${proposal.why}. Run it only if the directory is meant to be empty: ${emptyStartWarning(directory)}`,
  })
  return [mountCheck, ...proposals.map((proposal) => (removesObstacle(proposal) ? withWarning(proposal) : proposal))]
}
