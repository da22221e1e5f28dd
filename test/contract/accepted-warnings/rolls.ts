import type { AcceptedWarnings } from './sites.ts'

const accepted = (risk: string): string => `The change is refused unless the user passes --accept ${risk}.`
const STOPS_ROLL = 'A member that then fails to start or rejoin stops the roll with exit code 6.'

/** The warnings of `roll` and `reconfig`, and their preflight. */
export const ROLL_WARNINGS: AcceptedWarnings = {
  'change/ensemble/runner.ts#warnUnfinished': 'It follows an interruption, which does not exit with 0.',
  'config/upgrade/changes.ts#changesBetween':
    'Only some releases of the named line have the fault, and zkops cannot know which one will be installed.',
  'hosts/survey/locate-directories.ts#locateDirectories':
    'A read uses the paths that the user has written down. A change is refused.',
  'joiner.log-device': 'A shared device costs latency, and loses nothing.',
  'operations/reconfig/apply/stop-plan.ts#stopsOf':
    'There is no evidence against the stop command, and its effect is verified afterwards.',
  'operations/reconfig/checks/check-result.ts#warningOf':
    'It prints the pre-checks listed here, a fault in a member that is not restarted, or a disk that still has space.',
  'operations/roll/checks/client-ports.ts#judgeClosing': accepted('client-port'),
  'operations/roll/checks/client-ports.ts#judgeClosing:2':
    'The user has asked to close the port, and its connections cannot be listed.',
  'operations/roll/checks/preflight-report.ts#preflightFindings':
    'The fault is accepted, is a flag that the user has edited, or exists with and without the restart.',
  'operations/roll/checks/preflight-report.ts#preflightFindings:2':
    'The directory of a member that is down cannot be read, so there is no evidence to act on.',
  'reconfig.accepted': accepted('with the name of the fault'),
  'reconfig.autocreate': "It is ZooKeeper's default, which matters only after a later loss of the disk.",
  'reconfig.degraded': accepted('degraded'),
  'reconfig.downtime': 'An only server cannot get reconfig without a restart. Other outages need --accept downtime.',
  'reconfig.loopback': 'It works while all members share a host. A path that is found blocked is refused.',
  'reconfig.mixed': accepted('mixed'),
  'reconfig.not-quiet': 'A membership change is atomic under load too, and is verified afterwards.',
  'reconfig.secret-readable': accepted('secret-readable'),
  'roll.blocked-path': accepted('blocked-path'),
  'roll.config-generated': 'Only a preview has it. The roll itself is refused.',
  'roll.data-loss': 'The member syncs again. The preflight refuses the stop if no other voter has its data.',
  'roll.data-not-seen': `The remote files cannot be read. ${STOPS_ROLL}`,
  'roll.heap': 'The requested heap fits, with little margin. One that does not fit needs --accept heap.',
  'roll.heap-not-applied': accepted('heap'),
  'roll.old-release-file': 'Nothing is at stake until the user deletes the old release.',
  'roll.port-stays-open': accepted('client-port'),
  'roll.preflight': 'It is the code of the warnings of preflightFindings.',
  'roll.same-container':
    'It is accepted, the member is only started, or the difference may be a default of the shell and no edit.',
  'roll.secret-readable': accepted('secret-readable'),
  'roll.unfinished': 'That roll has already reported its failure, and a new roll is how it is corrected or undone.',
  'roll.unknown-release': `zkops has no facts about the release. ${STOPS_ROLL}`,
  'roll.upgrade-admin': 'It is the default of the requested release, and zkops cannot know who uses the AdminServer.',
  'roll.upgrade-bug': 'The user has named the release, and the bug needs a further failure. 3.9.3 is refused.',
  'roll.upgrade-defaults': 'It is the documented behavior of the requested release, which zkops cannot weigh.',
  'roll.upgrade-java': accepted('java-version'),
  'roll.upgrade-metrics': STOPS_ROLL,
  'roll.upgrade-multi': 'An upgrade avoids it by restarting the leader last. A downgrade needs --accept downgrade.',
  'roll.upgrade-no-snapshot': `A directory that is seen to lack a snapshot is refused. ${STOPS_ROLL}`,
  'roll.upgrade-patch': 'The patch release is unknown, and the newest one starts without loss.',
  'roll.upgrade-purge': 'An upgrade is refused because of it, so only a report of the changes has it.',
  'roll.upgrade-sasl': 'It needs --accept login if the JAAS file has such users. Otherwise that file is unknown.',
  'roll.upgrade-words': 'zkops cannot know which commands the monitoring uses, and a refused command is visible.',
}
