import { keySpecs } from './types.ts'

const PARSER_KEYS = keySpecs('own', 'QuorumPeerConfig.parseProperties', [
  [
    'tickTime',
    'int ms',
    '3000',
    '3.4.0',
    'The time unit for initLimit, syncLimit and session timeouts.',
    { min: 500, max: 6000 },
  ],
  [
    'initLimit',
    'int ticks',
    null,
    '3.4.0',
    'How long a follower may take to connect and sync. Required in an ensemble.',
    { min: 1 },
  ],
  [
    'syncLimit',
    'int ticks',
    null,
    '3.4.0',
    'How far a follower may fall behind before it is dropped. Required in an ensemble.',
    { min: 1 },
  ],
  [
    'connectToLearnerMasterLimit',
    'int ticks',
    '0',
    '3.6.0',
    'How long connecting to the leader may take; 0: initLimit.',
    { min: 0 },
  ],
  [
    'minSessionTimeout',
    'int ms',
    null,
    '3.4.0',
    'Minimum session timeout; shorter requested timeouts are raised to it (default: 2 ticks).',
  ],
  [
    'maxSessionTimeout',
    'int ms',
    null,
    '3.4.0',
    'Maximum session timeout; longer requested timeouts are reduced to it (default: 20 ticks).',
  ],
])

const PASSED_KEYS = keySpecs('passed', 'QuorumCnxManager, FastLeaderElection, Leader, Learner', [
  ['cnxTimeout', 'int ms', '5000', '3.4.0', 'Connect timeout for election connections.'],
  ['quorumCnxnTimeoutMs', 'int ms', '-1', '3.6.0', 'Read timeout for election connections; -1: syncLimit ticks.'],
  ['fastleader.minNotificationInterval', 'int ms', '200', '3.6.0', 'Initial election notification interval.'],
  ['fastleader.maxNotificationInterval', 'int ms', '60000', '3.6.0', 'Maximum election notification interval.'],
  [
    'leader.maxTimeToWaitForEpoch',
    'int ms',
    '-1',
    '3.6.0',
    'How long a new leader waits for a quorum before it gives up; -1: initLimit ticks.',
    { aliases: ['maxTimeToWaitForEpoch'] },
  ],
  ['leaderConnectDelayDuringRetryMs', 'int ms', '100', '3.6.0', 'Pause between attempts to connect to the leader.'],
  ['observer.reconnectDelayMs', 'int ms', '0', '3.6.0', 'How long an observer waits before it reconnects.'],
  ['observer.election.DelayMs', 'int ms', '200', '3.6.0', 'How long an observer waits before it looks for a leader.'],
  ['electionPortBindRetry', 'int', '3', '3.5.6', 'Number of attempts to bind the election port; 0: unlimited.'],
  [
    'ipReachableTimeout',
    'int ms',
    '0',
    '3.4.11',
    'If a name has several addresses, the first that responds within this time is used.',
    { until: '3.4' },
  ],
])

export const TIME_KEYS = [...PARSER_KEYS, ...PASSED_KEYS]
