/*
 * For each refusal code, the test that runs its advice, or the reason why none does. The codes lack their prefix
 * "refused.". Those of the znode and backup commands need no entry.
 */

type Test = readonly [file: string, partOfTitle: string]

const provoked = (...codes: string[]): Record<string, Test> =>
  Object.fromEntries(codes.map((code) => [code, ['e2e/hosts/refusals.hosts.test.ts', `refused.${code}`]]))

/** Such a test fails unless a command of that refusal has run. */
export const RUN_BY: Readonly<Record<string, Test>> = {
  'blocked-path': ['e2e/hosts/paths.hosts.test.ts', 'the leader is not restarted if the followers cannot reach'],
  config: ['e2e/roll/digest-upgrade.server.test.ts', 'is linted as itself'],
  damaged: ['e2e/data/repair-locations.server.test.ts', 'a full disk: changes nothing'],
  'data-differs': ['e2e/reconfig/other-data.server.test.ts', 'a roll is refused until a resync'],
  degraded: ['e2e/roll/roll-live.server.test.ts', 'a member that is down causes a refusal'],
  forgetful: ['e2e/roll/roll-live.server.test.ts', 'a member that is down causes a refusal'],
  'joiner-down': ['e2e/reconfig/reconfig-live.server.test.ts', 'refuses a joiner that is down'],
  keeper: ['e2e/keeper-mock.server.test.ts', 'commands that do not apply are refused'],
  loss: ['e2e/data/data-live.server.test.ts', 'is wiped without consent only while the others have its writes'],
  'not-authorised': ['e2e/reconfig/reconfig-live.server.test.ts', 'refuses a wrong password'],
  output: ['e2e/data/repair-locations.server.test.ts', 'a full disk: changes nothing'],
  'secret-readable': ['e2e/hosts/rewritten-config.hosts.test.ts', 'is not shown by the AdminServer'],
  unfinished: ['e2e/reconfig/reconfig-live.server.test.ts', 'a failed stop is retried'],
  ...provoked('directories', 'disk', 'downgrade', 'leader', 'membership', 'no-executor', 'no-help', 'no-successor'),
  ...provoked('not-kept', 'not-writable', 'other-command', 'reconfig-disabled', 'standalone', 'start-order', 'tls'),
}

const list = (text: string): string[] => text.trim().split(/\s+/)

/** These refusals print no zkops command. A test fails if it meets one that does. */
export const WITHOUT_COMMAND: readonly string[] = list(`
  acls-lost address-taken bad-arguments base-changed before-first boot busy config-read-only digest diverged epoch
  foreign-inventory fuzzy heap hold hole id id-taken inventory-alias java-version joiner-behind joiner-differs
  joiner-unreachable journal jvm-flag jvm-flags link lint locked maintenance-over member members-differ no-client-part
  no-election-port no-match no-quorum not-a-boundary not-in-line not-listed not-reached not-synced nothing-to-do
  other-device other-ensemble other-place other-volume out-of-order pending releases-differ reused-id same-name server-directory
  settings-differ shared-address shared-directory static-differs superuser-exists target-exists
  two-leaders two-participants two-voters undo-bundle unknown-id unknown-release upgrade-path upgrade-release
`)

/** The codes whose advice no test is required to run, by reason. A test that meets one runs it all the same. */
export const NOT_REQUIRED: Readonly<Record<string, readonly string[]>> = {
  'Only other commands than the main jobs have it.': list(`
    exists has-snapshot incomplete name-taken no-ensemble no-logs no-such-znode no-truth not-deleted not-empty not-proved
    nothing-valid overlap own-line-unknown rejected root-lost secret unproven
  `),
  'Its only command shows a page of help.': ['client-port', 'groups', 'loopback-host', 'release'],
  'Its only commands show help, or repeat the run with more access, as those of no-executor and not-writable do.':
    list(`
    executor not-seen other-user service superuser-unknown unknown-fact unverified-executor
  `),
  'Its only command is the "zkops init" that saves an inventory for an edit, if there is none.': list(`
    host members-unknown myid root-start unreachable wrong-id wrong-member
  `),
  'It repeats the warning of a pre-check, and has no advice of its own.': ['strict'],
  'Its command follows an edit that the user makes by hand.': list(`
    launcher no-reconfig regenerated same-container wildcard-host
  `),
  'Its command has a value that the user must fill in.': ['running', 'unsafe'],
  'Its command needs a change by someone else between the plan and a later step.': ['blocked', 'moved'],
  'No test on servers provokes the form that has a command.': list(`
    changed data no-leader no-spare other-target quorum-tls running-server stores
  `),
}
