/**
 * The reasons why a check cannot run in a given setup, however healthy the ensemble is. Plans and verifications only
 * name the checks that give such a reason, and print those that give any other.
 */
export const SETUP_GAPS = {
  noHost: 'no access to the host',
  noExec: 'no way to its host',
  noFiles: 'no access to the files of',
  noConfig: 'zoo.cfg was not found',
  noRecovery: 'to compare, pass the recovery directory',
  noLeader: 'leader not reported: add mntr and conf to 4lw.commands.whitelist',
  noMembership: 'no member reports its membership (allow conf in 4lw.commands.whitelist)',
  noListInUse: 'the membership in use is not reported',
  noUptime: 'the leader uptime requires mntr and 3.6 or later',
  noAdmin: 'only the AdminServer reports it, and none was found',
  noVotes: 'only the AdminServer reports this, and none answered',
  noUser: 'the permissions of the server are unknown',
  noProcess: 'its process was not found',
  noEnvironment: 'the environment of a server, which can add JVM flags, was not read',
  noUnit: 'no systemd unit shows how it is started',
  noMemory: 'its memory limit was not read',
  noMounts: 'the mounts of its directories were not read',
  noInputs: 'the files of a container are not compared with those of its start',
  hiddenInputs: 'some files of its start are hidden from this user',
  noLauncher: 'no launcher shows the next command line',
  hiddenFlags: 'a wrapper script, a file or a variable that zkops cannot evaluate may add JVM flags',
  ownRestart: 'the restart command can change the JVM flags',
  noProbe: 'the member has neither bash nor an nc that supports -z',
  noListener:
    'the remote command sees no listener on the election port, so it may not run in the network of the server',
  oldRelease: 'the setting requires 3.6 or later',
  noPlan: 'there is no plan',
  unreported: 'servers do not report the value in effect',
  closedPorts:
    'the ports open only after the change, so a firewall that rejects connections to them cannot be detected',
} as const

export type SetupGap = keyof typeof SETUP_GAPS

const GAP_BY_REASON: ReadonlyMap<string, SetupGap> = new Map(
  Object.entries(SETUP_GAPS).map(([gap, reason]) => [reason, gap as SetupGap]),
)

/** The `gap` field of a check that was skipped for these reasons. It is set only if each is one of `SETUP_GAPS`. */
export function gapField(reasons: readonly string[]): { readonly gap?: SetupGap } {
  const gaps = reasons.map((reason) => GAP_BY_REASON.get(reason))
  const [gap] = gaps
  return gap === undefined || gaps.includes(undefined) ? {} : { gap }
}

/** A whitelist is extended, never replaced: probes and monitoring depend on the commands that it has. */
export function settingAdvice(setting: string): string {
  const commands = /^4lw\.commands\.whitelist=srvr,(.*)/.exec(setting)?.[1]
  return commands === undefined ? `Set ${setting}` : `Add ${commands} to the commands in 4lw.commands.whitelist`
}

export const SLOW_ADMIN_ADVICE =
  'Raise --timeout. If the AdminServer never answers, check whether a firewall drops the packets to its port.'
