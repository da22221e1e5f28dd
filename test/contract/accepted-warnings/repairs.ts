import type { AcceptedWarnings } from './sites.ts'

/** The warnings of `data`, `epoch` and `recover`. */
export const REPAIR_WARNINGS: AcceptedWarnings = {
  'data.digest-mismatch':
    'The doctor exits with 1 for it. No repair causes it, and a started member is compared with the others.',
  'data.elsewhere': 'The argument is a copy of version-2, which no server uses as it is.',
  'data.empty-start':
    'It is the intended result of a resync. A repair starts an empty member only while the others serve.',
  'data.ensemble': 'A repair that the other members do not prove lossless is refused until its loss is accepted.',
  'data.mixed': 'It is an error if the ignored files hold a transaction that the start would lack.',
  'data.other-id': 'A peer is only read, and a patch verifies that its records are from the same history.',
  'data.owner-mismatch': 'A permission that prevents the start is an error. These files are not needed for it.',
  'data.peer-without-logs': 'The peer is left out, and a repair that then loses data still needs consent.',
  'data.property-ignored':
    'The simulation ignores the property as the server does, and reports the consequences as errors.',
  'data.repeated': 'The doctor exits with 1 for it. The server replays these records again and drops none.',
  'data.resync':
    'The resync is refused unless a quorum has the writes or the loss is accepted, and it keeps the old files.',
  'data.root-owned': 'Nothing shows the user of the server, and the directory has no data yet.',
  'data.save-first': 'It accompanies a loss, for which the doctor exits with 1 and a repair needs consent.',
  'data.snapshot-failed': 'The server loads an older snapshot instead. A gap after that one is an error.',
  'data.undo-unreadable': 'No server reads undo bundles, and the data files are still simulated.',
  'data.unproven-log': 'The doctor exits with 1 for it. Disabled digests look the same as a foreign log.',
  'datadir/access/access-findings.ts#assumptionFindings':
    'Nothing shows the user or the mounts of the server. A wrong guess fails the start, and loses nothing.',
  'datadir/access/access-findings.ts#obstacleFindings':
    'An obstacle that prevents the start is an error. The rest, such as little free space, are risks for later.',
  'datadir/startup/heap.ts#heapFindings':
    'The heap size is unknown, and too small a heap fails the start without changing data.',
  'datadir/startup/heap.ts#heapFindings:2': 'The tree may still fit. One that cannot fit is an error.',
  'datadir/startup/no-logs.ts#missingLogs':
    'A snapshot sync or a restore leaves the same files. Evidence of lost logs makes it an error.',
  'datadir/startup/replaced-damage.ts#judgedInChain':
    'Newer files are verified to have every transaction that the server skips.',
  'datadir/startup/session-sizes.ts#sessionFinding': 'The record still fits the limit. One that does not is an error.',
  'diagnose.admin-port-in-use': 'The member serves clients without its AdminServer.',
  'epoch.accepted-ahead':
    'The doctor exits with 1 for it. The member cannot join, so a repair that starts it fails its verification.',
  'epoch.tmp-too-low': 'The doctor exits with 1 for it. A later start fails visibly, with its data intact.',
  'operations/data/access-check.ts#warningChecks':
    "It repeats those of the doctor's warnings that remain after a repair, and each is listed here.",
  'operations/data/doctor/checks/cut-log.ts#judgeNewestTail':
    'The doctor exits with 1 for it. The files have nothing more to keep, and without a leader the start order treats it as a loss.',
  'operations/data/doctor/checks/log-findings.ts#strayLogFindings':
    'The start does not open that log. One that would is an error.',
  'operations/data/doctor/host/access-findings.ts#mountFindings':
    'The volume is read-only for the inspection, and a repair of it is refused.',
  'operations/data/doctor/member.ts#copyToExamine':
    'The data files are simulated as they are, so a mixture that would lose anything is still reported.',
  'operations/data/epoch/suspicious.ts#currentAheadFindings':
    'Elections without writes look the same. It is an error if another member is known to have newer data.',
  'operations/data/repair/plan-resumption.ts#planResumption':
    'It explains the plan, which finishes the interrupted repair.',
  'operations/data/save-tree/plan.ts#saveTrees': 'It accompanies an interrupt, which does not exit with 0.',
  'operations/data/save-tree/verdicts.ts#stopFindings':
    'It explains the plan, which saves the tree and succeeds only once the files have it.',
  'operations/data/usage.ts#membersUsage': 'The row of that member shows that its usage is unknown.',
  'operations/member/prepared.ts#adjustResyncFinding': 'It is a warning only if the user has to confirm the loss.',
  'operations/member/verify.ts#sameDataCheck':
    'The repaired member has the data of the majority, and the repair has not touched the one that differs.',
  'recover.has-majority': 'The survivors have every acknowledged write, and their files are kept.',
  'recover.left-out':
    'The transactions were never committed, or --truth has dropped them. The files of the survivors are kept.',
  'recover.plain-settings':
    'Without a zoo.cfg nothing shows the former settings. The ACLs are recovered with the tree.',
  'recover.reused-id': 'The user has chosen the id, and --confirm states that the lost member is fenced.',
  'recover.unknown-loss': 'No survivor can show these transactions, and the recovery needs --confirm.',
}
