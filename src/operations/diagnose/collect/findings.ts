import { type FindingCatalogue, findingFactory } from '../../../support/finding.ts'
import type { CollectionProblem } from './problems.ts'

export const COLLECT_FINDINGS = {
  'diagnose.client-port': {
    summary: 'The server process is running, but its client port does not answer.',
    cause: 'A firewall blocks the port, the server listens on another address, is still loading its data, or hangs.',
    evidence: 'The process list of the host, and no answer to the health check.',
    remedy:
      'On the host, run "ss -ltnp" and "zkops status". If the server answers there, allow the client port in the firewall or network policy.',
    source: 'zkops help collect',
  },
  'diagnose.clock-offset': {
    summary: "A member's clock differs from the others, and its log times were corrected.",
    cause: 'The host does not synchronize its clock. ZooKeeper does not depend on it, but logs and znode times do.',
    evidence:
      'The output of date on the member, compared with the clock that most hosts agree on. The clock of this machine counts as one of them. An offset is corrected if it exceeds 250 ms plus the time that exec takes to connect.',
    remedy: 'Synchronize the clock with NTP.',
    source: 'zkops help collect',
  },
  'diagnose.host-dark': {
    summary: 'The host of a member does not answer at all.',
    cause: 'The host is down, or its network drops all packets.',
    evidence: 'Neither exec nor the health check reaches the host.',
    remedy:
      'Check the power and the network of the host on its console. The member rejoins by itself when it can be reached.',
    source: 'zkops help collect',
  },
  'diagnose.not-collected': {
    summary: 'The logs or files of a member could not be collected.',
    cause: 'The host is unreachable, exec fails or lacks permission, or the logs are in an unusual location.',
    evidence: 'The error of exec, or the file that could not be read.',
    remedy: 'Check that the host is up and that a login works without a prompt, as a user who can read the logs.',
    source: 'zkops help collect',
  },
  'diagnose.not-running': {
    summary: 'The server process does not exist, or is suspended.',
    cause: 'The server was stopped, killed or suspended by a signal, or it failed. A killed server logs nothing.',
    evidence: 'The process list of the host, and no answer to the health check.',
    remedy:
      'Find out what ended the process. For example, a full heap usually leaves java_pid*.hprof in its working directory, and the out-of-memory killer a line in "journalctl -k". Start the server with zkops data repair, which checks its files first.',
    source: 'proc(5)',
  },
} satisfies FindingCatalogue

export const collectFinding = findingFactory(COLLECT_FINDINGS)

/** The problem that a bundle stores for a peer whose host the command was not asked to reach. */
export const ON_ANOTHER_HOST: CollectionProblem = { kind: 'other-host', message: 'it is on another host' }
