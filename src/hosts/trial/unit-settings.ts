/* The settings of a unit for which a passed trial start is a proof. Pure. */

/** A trial applies these. */
const TRIED = [
  'User|Group|SupplementaryGroups|Environment|EnvironmentFile|WorkingDirectory|ExecStart|ExecStartPre|RemainAfterExit',
  'ProtectSystem|ProtectHome|(ReadWrite|ReadOnly|Inaccessible|NoExec|Exec)Paths|PrivateTmp|NoNewPrivileges',
  '(Runtime|State|Logs|Cache)Directory',
]
/** These cannot prevent a start, or have a check of their own. */
const HARMLESS = [
  'Description|Documentation|After|Before|Wants|Requires|WantedBy|RequiredBy|Alias|SyslogIdentifier|UMask',
  'ExecStop|ExecReload|Restart|RestartSec|StartLimit\\w+|SuccessExitStatus|Kill(Mode|Signal)|TimeoutStopSec',
  'MemoryMax|OOMScoreAdjust|LimitCORE',
]
/** Only with these values. */
const USUAL = [
  'Type=(simple|exec|forking|oneshot)',
  'LimitNOFILE=(\\d{4,}|infinity)',
  'Timeout(Start)?Sec=(\\d{2,}s?|\\d+min|0|infinity)',
  'Standard(Output|Error)=(journal|syslog|null)',
]
const COVERED = new RegExp(`^((${[...TRIED, ...HARMLESS].join('|')})\\s*=.*|${USUAL.join('|')})$`)

/** The names of the other settings in the text of a unit file or drop-in, such as `LimitAS`. */
export function untriedSettings(text: string): readonly string[] {
  const lines = text.replaceAll('\\\n', ' ').split('\n')
  const settings = lines.map((line) => line.trim()).filter((line) => /^\w+\s*=/.test(line))
  return settings.filter((line) => !COVERED.test(line)).map((line) => /^\w+/.exec(line)![0])
}
